<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.mirach</groupId>
    <artifactId>mirach</artifactId>
    <version>0.7.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>
  <artifactId>mirach-system-tests</artifactId>
  <name>Mirach: tests of processes</name>

  <properties>
    <mirach.home>${maven.multiModuleProjectDirectory}/ops/target/mirach</mirach.home>
    <!-- These tests start processes, and two keep two cores busy. -->
    <mirach.it.forks>2</mirach.it.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-chaos</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- Drives Chromium, by the machine's own Node.js: the bundle has one for every platform. -->
    <dependency>
      <groupId>com.microsoft.playwright</groupId>
      <artifactId>playwright</artifactId>
      <version>1.64.0</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>com.microsoft.playwright</groupId>
          <artifactId>driver-bundle</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- For the axe.min.js in it. -->
    <dependency>
      <groupId>com.deque.html.axe-core</groupId>
      <artifactId>playwright</artifactId>
      <version>4.10.1</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <!-- The tests start hundreds of processes; the mark spares bin/mirach a build of its own. -->
          <execution>
            <id>prepare-quick-starts</id>
            <phase>pre-integration-test</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <skip>${mirach.quick}</skip>
              <target unless="skipTests">
                <exec executable="${mirach.home}/bin/mirach" failonerror="false">
                  <env key="JAVA_HOME" file="${java.home}"/>
                  <arg value="prepare"/>
                </exec>
                <touch file="${mirach.home}/.built" datetime="${maven.build.timestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- ChaosIT is the longest. -->
          <runOrder>alphabetical</runOrder>
          <systemPropertyVariables>
            <mirach.home>${mirach.home}</mirach.home>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
