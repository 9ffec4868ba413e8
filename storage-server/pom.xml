<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.mirach</groupId>
    <artifactId>mirach</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>mirach-storage-server</artifactId>
  <name>Mirach: storage node</name>

  <dependencies>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-client-common</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.rocksdb</groupId>
      <artifactId>rocksdbjni</artifactId>
    </dependency>
    <dependency>
      <groupId>net.java.dev.jna</groupId>
      <artifactId>jna</artifactId>
    </dependency>
    <dependency>
      <groupId>org.pcollections</groupId>
      <artifactId>pcollections</artifactId>
    </dependency>
    <dependency>
      <groupId>io.javalin</groupId>
      <artifactId>javalin</artifactId>
    </dependency>
    <dependency>
      <groupId>org.eclipse.jetty</groupId>
      <artifactId>jetty-unixdomain-server</artifactId>
    </dependency>
    <!-- The console's libraries, which browsers load from the node. -->
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>preact</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>org.webjars.npm</groupId>
      <artifactId>uplot</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- To issue certificates, for which the JDK has no API. -->
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <!-- OpenID Connect, for single sign-on. -->
    <dependency>
      <groupId>com.nimbusds</groupId>
      <artifactId>oauth2-oidc-sdk</artifactId>
    </dependency>
    <!-- SMTP for alerts. -->
    <dependency>
      <groupId>org.eclipse.angus</groupId>
      <artifactId>angus-mail</artifactId>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- Tests of clusters also run backups, transfers and commands. -->
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-storage-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <version>1.5.1</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The Javadoc of the API's records is the text of /v1/openapi.json. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.1.0</version>
        <executions>
          <execution>
            <id>collect-api-comments</id>
            <phase>process-classes</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <exec executable="${java.home}/bin/java" failonerror="true">
                  <arg value="-XX:TieredStopAtLevel=1"/>
                  <arg file="${project.basedir}/src/main/build/ApiComments.java"/>
                  <arg file="${project.build.outputDirectory}/io/mirach/server/admin/openapi/comments.txt"/>
                  <arg file="${project.basedir}/../storage-client/library/src/main/java/io/mirach/admin"/>
                  <arg file="${project.basedir}/../storage-client/common/src/main/java/io/mirach/load"/>
                  <arg file="${project.basedir}/../storage-client/library/src/main/java/io/mirach/model"/>
                  <arg file="${project.basedir}/src/main/java/io/mirach/server/admin"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <!-- For ops/testing/simulate. -->
          <execution>
            <id>write-class-path</id>
            <phase>generate-test-resources</phase>
            <goals>
              <goal>build-classpath</goal>
            </goals>
            <configuration>
              <outputFile>${project.build.directory}/simulation.classpath</outputFile>
            </configuration>
          </execution>
          <!-- For a slow test. It is no dependency, because it holds its own Jackson and Logback. -->
          <execution>
            <id>fetch-openapi-generator</id>
            <phase>generate-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <skip>${mirach.quick}</skip>
              <artifact>org.openapitools:openapi-generator-cli:7.27.0</artifact>
              <outputDirectory>${project.basedir}/target</outputDirectory>
              <stripVersion>true</stripVersion>
            </configuration>
          </execution>
          <!-- For JavaClientIT. -->
          <execution>
            <id>fetch-oldest-jackson</id>
            <phase>generate-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <skip>${mirach.quick}</skip>
              <artifactItems>
                <artifactItem>
                  <groupId>com.fasterxml.jackson.core</groupId>
                  <artifactId>jackson-annotations</artifactId>
                  <version>${jackson.oldest.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.fasterxml.jackson.core</groupId>
                  <artifactId>jackson-core</artifactId>
                  <version>${jackson.oldest.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.fasterxml.jackson.core</groupId>
                  <artifactId>jackson-databind</artifactId>
                  <version>${jackson.oldest.version}</version>
                </artifactItem>
                <artifactItem>
                  <groupId>com.fasterxml.jackson.datatype</groupId>
                  <artifactId>jackson-datatype-jdk8</artifactId>
                  <version>${jackson.oldest.version}</version>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.basedir}/target/oldest-jackson</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
