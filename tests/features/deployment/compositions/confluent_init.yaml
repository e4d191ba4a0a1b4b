# SPDX-License-Identifier: Apache-2.0
# Written for cp-kafka: a container that waits for the broker and makes the topics, before the application
# (here a shell) starts.
services:
  broker:
    image: ${CAIRN_IMAGE}
    hostname: broker
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker:29093
      KAFKA_LISTENERS: PLAINTEXT://broker:29092,CONTROLLER://broker:29093,PLAINTEXT_HOST://0.0.0.0:9092
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      CLUSTER_ID: ciWo7IWazngRchmPES6q5A==
  init:
    image: ${CAIRN_IMAGE}
    depends_on: [broker]
    command: >
      bash -c "echo Waiting for Kafka...
      && cub kafka-ready -b broker:29092 1 40
      && kafka-topics --create --if-not-exists --bootstrap-server broker:29092 --partitions 1 --replication-factor 1 --topic inventory"
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {init: {condition: service_completed_successfully}}
    command: sh -c "kafka-topics --bootstrap-server broker:29092 --describe --topic inventory | grep inventory"
