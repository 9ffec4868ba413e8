<?xml version="1.0" encoding="UTF-8"?>
<!-- Commands say what they do themselves; a library speaks up only when something is wrong. -->
<configuration>
  <conversionRule conversionWord="printable" class="io.mirach.ops.logging.PrintableLine"/>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%-5level %logger{0}: %printable(%msg){}%n%nopex</pattern>
    </encoder>
  </appender>
  <root level="${MIRACH_LOG_LEVEL:-ERROR}">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
