# SPDX-License-Identifier: Apache-2.0
# Three nodes with separate users for clients, brokers and controllers, in a form that release 5b542d8 starts with too.
x-settings: &settings
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093
  KAFKA_CFG_LISTENERS: CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094
  KAFKA_CFG_ADVERTISED_LISTENERS: CLIENT://:9092,INTERNAL://:9094
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CFG_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-512
  KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-512
  KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
  KAFKA_CLIENT_USERS: app
  KAFKA_CLIENT_PASSWORDS: app-secret
  KAFKA_INTER_BROKER_USER: broker
  KAFKA_INTER_BROKER_PASSWORD: broker-secret
  KAFKA_CONTROLLER_USER: controller
  KAFKA_CONTROLLER_PASSWORD: controller-secret
  CAIRN_CONTROLLER_ACCEPTS_INTER_BROKER_USER: ${UPGRADING:-false}

services:
  kafka-0:
    image: ${CAIRN_IMAGE}
    hostname: kafka-0
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 0}
    volumes: ["kafka_0_data:/bitnami/kafka"]
  kafka-1:
    image: ${CAIRN_IMAGE}
    hostname: kafka-1
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 1}
    volumes: ["kafka_1_data:/bitnami/kafka"]
  kafka-2:
    image: ${CAIRN_IMAGE}
    hostname: kafka-2
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 2}
    volumes: ["kafka_2_data:/bitnami/kafka"]

volumes:
  kafka_0_data:
  kafka_1_data:
  kafka_2_data:
