<?xml version="1.0" encoding="UTF-8"?>
<!-- Nodes and gateways: one line per event on standard error; whoever starts them redirects it. -->
<configuration>
  <conversionRule conversionWord="printable" class="io.mirach.ops.logging.PrintableLine"/>
  <conversionRule conversionWord="printableTrace" class="io.mirach.ops.logging.PrintableTrace"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <filter class="io.mirach.ops.logging.EverydayRaftFailures"/>
    <encoder>
      <pattern>%d{yyyy-MM-dd HH:mm:ss.SSSXXX} %-5level %printable([%.20thread] %logger{0}: %msg){}%n%printableTrace{8}</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- It warns of each change of leader, per group. Mirach's ClusterWatch says it once; to see it all, set it to
       WARN. -->
  <logger name="org.apache.ratis.server.RaftServer$Division" level="ERROR"/>
  <!-- Its warnings of a long sleep repeat JvmPauseMonitor's, per group. -->
  <logger name="org.apache.ratis.server.impl.FollowerState" level="ERROR"/>
  <!-- The archive of the audit log, whatever the level of the rest. -->
  <logger name="audit" level="INFO"/>
  <logger name="io.javalin" level="WARN"/>
  <logger name="org.eclipse.jetty" level="WARN"/>
  <root level="${MIRACH_LOG_LEVEL:-INFO}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
