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
  <artifactId>mirach-ops</artifactId>
  <name>Mirach: dev cluster, CSI driver, distribution</name>

  <properties>
    <mirach.home>${project.basedir}/target/mirach</mirach.home>
    <protoc.input>${project.basedir}/src/main/proto</protoc.input>
    <protoc.file>${project.build.directory}/protoc-${protobuf.version}-${native.os}-${native.arch}.exe</protoc.file>
    <protoc.output>${project.build.directory}/generated-sources/protobuf</protoc.output>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-storage-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-storage-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.mirach</groupId>
      <artifactId>mirach-bench</artifactId>
    </dependency>
    <!-- What libraries log by java.util.logging goes where all else goes: see conf/logging.properties. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>jul-to-slf4j</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf-lite</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-javalite</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration>
              <compileSourceRoots>
                <root>${project.build.sourceDirectory}</root>
                <root>${protoc.output}</root>
              </compileSourceRoots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- target/mirach is the distribution: bin, conf, docs, lib, systemd and the SBOM. The launcher of the checkout runs from it too. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>fetch-protoc</id>
            <phase>initialize</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>com.google.protobuf</groupId>
                  <artifactId>protoc</artifactId>
                  <version>${protobuf.version}</version>
                  <classifier>${native.os}-${native.arch}</classifier>
                  <type>exe</type>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>assemble-lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${mirach.home}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <overWriteSnapshots>true</overWriteSnapshots>
              <useBaseVersion>true</useBaseVersion>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <id>assemble-sbom</id>
            <phase>package</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <projectType>application</projectType>
              <outputDirectory>${mirach.home}</outputDirectory>
              <outputName>sbom.cdx</outputName>
              <outputFormat>json</outputFormat>
              <includeProvidedScope>false</includeProvidedScope>
              <skipAttach>true</skipAttach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <version>3.3.1</version>
        <executions>
          <execution>
            <id>assemble-bin-and-conf</id>
            <phase>package</phase>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <configuration>
              <outputDirectory>${mirach.home}</outputDirectory>
              <resources>
                <resource>
                  <directory>${project.basedir}</directory>
                  <includes>
                    <include>bin/**</include>
                    <include>conf/**</include>
                  </includes>
                </resource>
                <resource>
                  <directory>${project.basedir}/packaging</directory>
                  <includes>
                    <include>systemd/**</include>
                  </includes>
                </resource>
                <resource>
                  <directory>${project.basedir}/testing</directory>
                  <includes>
                    <include>chaos/*.c</include>
                  </includes>
                </resource>
                <resource>
                  <directory>${project.basedir}/testing/guest</directory>
                  <targetPath>chaos/guest</targetPath>
                </resource>
                <resource>
                  <directory>${project.basedir}/testing</directory>
                  <targetPath>chaos/testing</targetPath>
                  <includes>
                    <include>debian</include>
                    <include>newest</include>
                  </includes>
                </resource>
                <resource>
                  <directory>${project.basedir}/../docs</directory>
                  <targetPath>docs</targetPath>
                  <includes>
                    <include>*.md</include>
                  </includes>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Without a C compiler there are no libraries: RocksDB goes on with its own, slower checksum, and a gateway warns. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>generate-csi-messages</id>
            <phase>generate-sources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="fresh" location="${project.build.directory}/protoc-output"/>
                <delete dir="${fresh}"/>
                <mkdir dir="${fresh}"/>
                <chmod file="${protoc.file}" perm="+x"/>
                <exec executable="${protoc.file}" dir="${protoc.input}" failonerror="true">
                  <arg value="--java_out=lite:${fresh}"/>
                  <arg value="csi.proto"/>
                </exec>
                <!-- Files that stay the same keep their time, or each build would compile the module. -->
                <copy todir="${protoc.output}" overwrite="true">
                  <fileset dir="${fresh}">
                    <different targetdir="${protoc.output}"/>
                  </fileset>
                </copy>
                <delete>
                  <fileset dir="${protoc.output}">
                    <present present="srconly" targetdir="${fresh}"/>
                  </fileset>
                </delete>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>check-jars</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="sums" location="${project.build.directory}/jar-sums"/>
                <delete dir="${sums}"/>
                <checksum algorithm="SHA-256" pattern="{0}  {1}" todir="${sums}">
                  <fileset dir="${mirach.home}/lib" includes="*.jar" excludes="mirach-*-${project.version}.jar"/>
                </checksum>
                <concat destfile="${project.build.directory}/jars.sha256" fixlastline="true">
                  <sort>
                    <fileset dir="${sums}"/>
                  </sort>
                </concat>
                <fail message="The jars are not those of ops/packaging/jars.sha256. Compare it with ${project.build.directory}/jars.sha256; see CONTRIBUTING.md.">
                  <condition>
                    <not>
                      <filesmatch file1="${project.basedir}/packaging/jars.sha256" file2="${project.build.directory}/jars.sha256" textfile="true"/>
                    </not>
                  </condition>
                </fail>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>compile-preloaded-libraries</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target xmlns:if="ant:if">
                <condition property="x86-64-linux">
                  <os name="Linux" arch="amd64"/>
                </condition>
                <mkdir dir="${mirach.home}/lib"/>
                <exec if:set="x86-64-linux" executable="cc" failifexecutionfails="false" failonerror="false">
                  <arg line="-O2 -Wall -Wextra -shared -fPIC -nostdlib -o"/>
                  <arg file="${mirach.home}/lib/rocksdb-crc32c.so"/>
                  <arg file="${project.basedir}/packaging/native/rocksdb-crc32c.c"/>
                </exec>
                <exec os="Linux" executable="cc" failifexecutionfails="false" failonerror="false">
                  <arg line="-O2 -Wall -Wextra -shared -fPIC -nostdlib -fno-stack-protector -o"/>
                  <arg file="${mirach.home}/lib/io-flusher.so"/>
                  <arg file="${project.basedir}/packaging/native/io-flusher.c"/>
                </exec>
              </target>
            </configuration>
          </execution>
          <!-- Else each process would unpack its own into /tmp, which may be full, or mounted noexec. -->
          <execution>
            <id>unpack-native-libraries</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <unzip dest="${mirach.home}/lib/native">
                  <fileset dir="${mirach.home}/lib" includes="rocksdbjni-*.jar,netty-*.jar"/>
                  <patternset>
                    <include name="librocksdbjni-linux64.so"/>
                    <include name="librocksdbjni-linux-aarch64.so"/>
                    <include name="META-INF/native/*.so"/>
                  </patternset>
                  <mapper type="flatten"/>
                </unzip>
                <unzip dest="${mirach.home}/lib/native">
                  <fileset dir="${mirach.home}/lib" includes="jna-*.jar"/>
                  <patternset>
                    <include name="com/sun/jna/linux-x86-64/*.so"/>
                    <include name="com/sun/jna/linux-aarch64/*.so"/>
                  </patternset>
                  <cutdirsmapper dirs="3"/>
                </unzip>
                <unzip dest="${mirach.home}/lib/native">
                  <fileset dir="${mirach.home}/lib" includes="zstd-jni-*.jar"/>
                  <patternset includes="linux/*/*.so"/>
                  <regexpmapper from="^linux/([^/]+)/" to="libzstd-jni-\1.so"/>
                </unzip>
                <unzip dest="${mirach.home}/lib/native">
                  <fileset dir="${mirach.home}/lib" includes="AmazonCorrettoCryptoProvider-*-linux-${native.arch}.jar"/>
                  <patternset includes="**/*.so"/>
                  <mapper type="flatten"/>
                </unzip>
              </target>
            </configuration>
          </execution>
          <!-- Jars of dependencies that were replaced would stay. Processes that run from them keep them. -->
          <execution>
            <id>remove-old-jars</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <delete dir="${mirach.home}/lib"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${mirach.home}/lib</outputDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
