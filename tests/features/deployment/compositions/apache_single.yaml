# SPDX-License-Identifier: Apache-2.0
# One node, written for apache/kafka: a listener for the network, one for the host, no volume, and a
# health check with Kafka's own tool.
services:
  broker:
    image: ${CAIRN_IMAGE}
    hostname: broker
    ports: ["127.0.0.1:${HOST_PORT}:9092"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT_HOST://127.0.0.1:${HOST_PORT},PLAINTEXT://broker:19092
      KAFKA_LISTENERS: CONTROLLER://:29093,PLAINTEXT_HOST://:9092,PLAINTEXT://:19092
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_SHARE_COORDINATOR_STATE_TOPIC_MIN_ISR: 1
      KAFKA_LOG_DIRS: /tmp/kraft-combined-logs
    healthcheck:
      test: /opt/kafka/bin/kafka-topics.sh --bootstrap-server broker:19092 --list
      interval: 1s
      timeout: 10s
      retries: 30
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {broker: {condition: service_healthy}}
    command: >
      sh -c "echo hello | /opt/kafka/bin/kafka-console-producer.sh --bootstrap-server broker:19092 --topic greetings
      && /opt/kafka/bin/kafka-console-consumer.sh --bootstrap-server broker:19092 --topic greetings
      --from-beginning --max-messages 1 | grep hello"
