# SPDX-License-Identifier: Apache-2.0
# Three nodes, written for bitnami/kafka: PEM stores with a separate key, a listener for client certificates, and separate
# users for clients, brokers and controllers. SASL mechanisms are left to that image's defaults.
x-node: &node
  image: ${CAIRN_IMAGE}
  volumes: ["${CERTIFICATES}:/bitnami/kafka/config/certs:ro"]

x-settings: &settings
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093
  KAFKA_CFG_LISTENERS: CLIENT://:9092,CONTROLLER://:9093,INTERNAL://:9094,MUTUAL://:9095
  KAFKA_CFG_ADVERTISED_LISTENERS: CLIENT://:9092,INTERNAL://:9094,MUTUAL://:9095
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CLIENT:SASL_SSL,CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_SSL,MUTUAL:SSL
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_TLS_TYPE: PEM
  KAFKA_TLS_CLIENT_AUTH: required
  KAFKA_CLIENT_USERS: app,leaver
  KAFKA_CLIENT_PASSWORDS: app-secret,leaver-secret
  KAFKA_INTER_BROKER_USER: broker
  KAFKA_INTER_BROKER_PASSWORD: broker-secret
  KAFKA_CONTROLLER_USER: controller
  KAFKA_CONTROLLER_PASSWORD: controller-secret

services:
  kafka-0:
    <<: *node
    hostname: kafka-0
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 0}
  kafka-1:
    <<: *node
    hostname: kafka-1
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 1}
  kafka-2:
    <<: *node
    hostname: kafka-2
    environment: {<<: *settings, KAFKA_CFG_NODE_ID: 2}
