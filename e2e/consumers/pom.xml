<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.kvorum</groupId>
    <artifactId>kvorum</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../..</relativePath>
  </parent>
  <artifactId>kvorum-consumers</artifactId>
  <packaging>pom</packaging>
  <name>Kvorum :: consumers</name>
  <description>Builds small applications against the installed artifacts, to check that nothing conflicts with the client or the embedded server.</description>

  <properties>
    <!-- This module is not published. -->
    <maven.install.skip>true</maven.install.skip>
    <!-- With false, the fault test of the example spring-cluster runs too. -->
    <example.faults.skip>true</example.faults.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-bom</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-client-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-spring-boot-starter</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-testcontainers</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-embedded</artifactId>
    </dependency>
    <dependency>
      <groupId>io.kvorum</groupId>
      <artifactId>kvorum-testkit</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-invoker-plugin</artifactId>
        <version>${invoker-plugin.version}</version>
        <configuration>
          <localRepositoryPath>${project.build.directory}/repository</localRepositoryPath>
          <settingsFile>${project.basedir}/settings.xml</settingsFile>
          <mergeUserSettings>true</mergeUserSettings>
          <goals>
            <goal>--fail-at-end</goal>
            <goal>verify</goal>
          </goals>
          <!-- .ci/run sets jdk17.home and jdk21.home. -->
          <javaHome>${jdk21.home}</javaHome>
          <!-- That JDK may not have the CAs that a repository mirror requires. -->
          <mavenOpts>-Djavax.net.ssl.trustStore=${java.home}/lib/security/cacerts</mavenOpts>
          <properties>
            <jdk17.home>${jdk17.home}</jdk17.home>
            <kvorum.version>${project.version}</kvorum.version>
          </properties>
          <streamLogsOnFailures>true</streamLogsOnFailures>
          <timeoutInSeconds>1200</timeoutInSeconds>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>install</goal>
              <goal>run</goal>
            </goals>
            <configuration>
              <projectsDirectory>${project.basedir}</projectsDirectory>
              <pomIncludes>
                <pomInclude>projects/pom.xml</pomInclude>
              </pomIncludes>
              <cloneProjectsTo>${project.build.directory}/build</cloneProjectsTo>
            </configuration>
          </execution>
          <execution>
            <id>example</id>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <projectsDirectory>${project.basedir}/../../spring-boot-starter/examples</projectsDirectory>
              <pomIncludes>
                <pomInclude>spring-cluster/pom.xml</pomInclude>
              </pomIncludes>
              <cloneProjectsTo>${project.build.directory}/examples</cloneProjectsTo>
              <properties>
                <kvorum.version>${project.version}</kvorum.version>
                <skipITs>${example.faults.skip}</skipITs>
              </properties>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>full</id>
      <properties>
        <example.faults.skip>false</example.faults.skip>
      </properties>
    </profile>
  </profiles>
</project>
