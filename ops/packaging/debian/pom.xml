<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <!-- The last step of ops/package, which prepares the files: jdeb makes Debian packages of them. No module of the build,
       which has no use for packages and shall not wait for them. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.mirach</groupId>
  <artifactId>mirach-packages</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <name>Mirach: packages</name>

  <build>
    <directory>${work}/target</directory>
    <plugins>
      <plugin>
        <groupId>org.vafer</groupId>
        <artifactId>jdeb</artifactId>
        <version>1.14</version>
        <!-- Each execution makes the package that it is named for. -->
        <configuration>
          <controlDir>${work}/control/${mojo.executionId}</controlDir>
          <deb>${to}/${mojo.executionId}_${deb.version}_${arch}.deb</deb>
          <dataSet>
            <data>
              <type>archive</type>
              <src>${work}/${mojo.executionId}.tar</src>
            </data>
          </dataSet>
          <skipPOMs>false</skipPOMs>
          <attach>false</attach>
          <changesEnabled>false</changesEnabled>
          <encoding>UTF-8</encoding>
        </configuration>
        <executions>
          <execution>
            <id>mirach-common</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
          </execution>
          <execution>
            <id>mirach-client</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
          </execution>
          <execution>
            <id>mirach-node</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
          </execution>
          <execution>
            <id>mirach-gateway</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
          </execution>
          <execution>
            <id>mirach-cinder</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
            <configuration>
              <deb>${to}/mirach-cinder_${deb.version}_all.deb</deb>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
