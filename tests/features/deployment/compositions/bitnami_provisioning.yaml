# SPDX-License-Identifier: Apache-2.0
# A node that says only what differs, and a container that makes the topics, written for bitnami/kafka.
services:
  kafka:
    image: ${CAIRN_IMAGE}
    ports: ["127.0.0.1:${HOST_PORT}:9094"]
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093
      - KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092,EXTERNAL://127.0.0.1:${HOST_PORT}
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_AUTO_CREATE_TOPICS_ENABLE=false
      - BITNAMI_DEBUG=false
    volumes: ["kafka_data:/bitnami"]
    healthcheck:
      test: kafka-topics.sh --list --bootstrap-server localhost:9092 || exit 1
      interval: 1s
      timeout: 10s
      retries: 30
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {kafka: {condition: service_healthy}}
    entrypoint: ["/bin/bash", "-ec"]
    command:
      - |
        for topic in payments refunds; do
          kafka-topics.sh --create --if-not-exists --bootstrap-server kafka:9092 --topic $$topic --partitions 2
          kafka-topics.sh --create --if-not-exists --bootstrap-server kafka:9092 --topic $$topic --partitions 2
        done
        kafka-topics.sh --list --bootstrap-server kafka:9092 | grep refunds

volumes:
  kafka_data:
