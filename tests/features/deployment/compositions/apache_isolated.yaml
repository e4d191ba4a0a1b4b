# SPDX-License-Identifier: Apache-2.0
# A controller and two brokers apart, written for apache/kafka: brokers listen where they are advertised.
x-all: &all
  CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0

x-broker: &broker
  <<: *all
  KAFKA_PROCESS_ROLES: broker
  KAFKA_LISTENERS: ''
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 2
  KAFKA_DEFAULT_REPLICATION_FACTOR: 2

services:
  controller:
    image: ${CAIRN_IMAGE}
    environment:
      <<: *all
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
  broker-1:
    image: ${CAIRN_IMAGE}
    depends_on: [controller]
    environment: {<<: *broker, KAFKA_NODE_ID: 2, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker-1:9092'}
  broker-2:
    image: ${CAIRN_IMAGE}
    depends_on: [controller]
    environment: {<<: *broker, KAFKA_NODE_ID: 3, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://broker-2:9092'}
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {broker-1: {condition: service_healthy}, broker-2: {condition: service_healthy}}
    command: >
      bash -c "kafka-topics.sh --bootstrap-server broker-1:9092,broker-2:9092 --create --topic orders --replication-factor 2
      && kafka-topics.sh --bootstrap-server broker-2:9092 --describe --topic orders | grep 'ReplicationFactor: 2'"
