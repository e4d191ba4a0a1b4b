# SPDX-License-Identifier: Apache-2.0
# Three nodes, written for soldevelo/kafka. The settings give the quorum's bootstrap servers, and the initial
# controllers for the format command.
x-settings: &settings
  KAFKA_KRAFT_CLUSTER_ID: abcdefghijklmnopqrstuv
  KAFKA_INITIAL_CONTROLLERS: 0@kafka-0:9093:bcdefghijklmnopqrstuvw,1@kafka-1:9093:cdefghijklmnopqrstuvwx,2@kafka-2:9093:defghijklmnopqrstuvwxy
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: kafka-0:9093,kafka-1:9093,kafka-2:9093
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://:9092
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR: 3

services:
  kafka-0:
    image: ${CAIRN_IMAGE}
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 0}
    volumes: ["kafka_0_data:/bitnami/kafka"]
  kafka-1:
    image: ${CAIRN_IMAGE}
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 1}
    volumes: ["kafka_1_data:/bitnami/kafka"]
  kafka-2:
    image: ${CAIRN_IMAGE}
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 2}
    volumes: ["kafka_2_data:/bitnami/kafka"]
  app:
    image: ${CAIRN_IMAGE}
    depends_on:
      kafka-0: {condition: service_healthy}
      kafka-1: {condition: service_healthy}
      kafka-2: {condition: service_healthy}
    command: cub kafka-ready -b kafka-1:9092 3 30

volumes:
  kafka_0_data:
  kafka_1_data:
  kafka_2_data:
