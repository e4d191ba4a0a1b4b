# SPDX-License-Identifier: Apache-2.0
# Written for cp-kafka before it could do without ZooKeeper by itself: consoles and harnesses change its
# start scripts first, then run them.
services:
  kafka:
    image: ${CAIRN_IMAGE}
    hostname: kafka
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_NODE_ID: 1
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,PLAINTEXT_HOST://0.0.0.0:9092
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
    command: >
      bash -c "sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
      && sed -i 's/cub zk-ready/echo ignore zk-ready/' /etc/confluent/docker/ensure
      && echo 'kafka-storage format --ignore-formatted -t NqnEdODVKkiLTfJvqd1uqQ== -c /etc/kafka/kafka.properties' >> /etc/confluent/docker/ensure
      && /etc/confluent/docker/run"
    healthcheck:
      test: kafka-broker-api-versions --bootstrap-server localhost:9092
      interval: 1s
      timeout: 10s
      retries: 30
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {kafka: {condition: service_healthy}}
    command: kafka-topics --bootstrap-server kafka:29092 --list
