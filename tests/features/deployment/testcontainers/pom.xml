<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- SPDX-License-Identifier: Apache-2.0 -->
  <!-- Testcontainers' Kafka module, and the client that its users test with. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>cairn.tests</groupId>
  <artifactId>testcontainers</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-kafka</artifactId><version>2.0.5</version></dependency>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka-clients</artifactId><version>4.4.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version></dependency>
  </dependencies>
</project>
