<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.example</groupId>
  <artifactId>consumers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <description>Applications that use Kvorum. They inherit nothing from its build but the plugin versions, which the invoker fills in.</description>

  <modules>
    <module>gateway</module>
    <module>plain</module>
    <module>readme</module>
    <module>java-17</module>
    <module>jetcd-first</module>
    <module>jetcd-last</module>
    <module>protobuf-3</module>
    <module>protobuf-4</module>
    <module>kafka-streams</module>
    <module>module-path</module>
    <module>spring-boot-3</module>
    <module>spring-boot-4</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <maven.compiler.release>21</maven.compiler.release>
    <argLine>-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m -Djunit.jupiter.execution.timeout.default=3m</argLine>
    <junit5.version>5.14.5</junit5.version>
    <junit6.version>@junit.version@</junit6.version>
    <jetcd.release>@jetcd.version@</jetcd.release>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.kvorum</groupId>
        <artifactId>kvorum-bom</artifactId>
        <version>${kvorum.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-resources-plugin</artifactId>
          <version>@resources-plugin.version@</version>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>@compiler-plugin.version@</version>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>@surefire.version@</version>
        </plugin>
        <plugin>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>@surefire.version@</version>
        </plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId>
          <version>@jar-plugin.version@</version>
          <configuration>
            <skipIfEmpty>true</skipIfEmpty>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
