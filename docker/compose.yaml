# SPDX-License-Identifier: Apache-2.0
# Three nodes, each a broker and controller with its own volume. In the repository's root, compose.yaml includes this file:
#
#   docker compose up --build --wait
#   docker compose exec broker-1 cairn topic create orders --partitions 3
#
# Clients on the host connect to 127.0.0.1:9092, 127.0.0.1:9094 and 127.0.0.1:9096 (listener EXTERNAL).
# Metrics are on ports 9404, 9405 and 9406, and so is the web console: http://127.0.0.1:9404/console/
# Containers in the same network connect to broker-1:19092, broker-2:19092 and broker-3:19092 (listener INTERNAL,
# which is also the inter-broker listener).

x-node: &node
  image: ${CAIRN_IMAGE:-cairn}
  pull_policy: never  # only broker-1 builds the image: concurrent builds of one tag fail
  restart: unless-stopped
  stop_grace_period: 30s

x-settings: &settings
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: INTERNAL://:19092,EXTERNAL://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  # Three replicas; an acks=all write is acknowledged once at least two have it on disk.
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_LOG_DIRS: /var/lib/cairn
  KAFKA_CAIRN_HTTP_LISTENER: 0.0.0.0:9404
  KAFKA_CAIRN_CONSOLE_ENABLE: ${CAIRN_CONSOLE:-true}
  KAFKA_CAIRN_CONSOLE_CHANGES_ENABLE: ${CAIRN_CONSOLE_CHANGES:-false}
  CAIRN_BOOTSTRAP: broker-1:19092,broker-2:19092,broker-3:19092  # for the cairn command in the container

services:
  broker-1:
    <<: *node
    build: {context: .., dockerfile: docker/Dockerfile, args: [CAIRN_COMMIT]}
    hostname: broker-1
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-1:19092,EXTERNAL://127.0.0.1:${CAIRN_PORT_1:-9092}
    ports: ["127.0.0.1:${CAIRN_PORT_1:-9092}:9092", "127.0.0.1:${CAIRN_HTTP_PORT_1:-9404}:9404"]
    volumes: ["data-1:/var/lib/cairn"]

  broker-2:
    <<: *node
    hostname: broker-2
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-2:19092,EXTERNAL://127.0.0.1:${CAIRN_PORT_2:-9094}
    ports: ["127.0.0.1:${CAIRN_PORT_2:-9094}:9092", "127.0.0.1:${CAIRN_HTTP_PORT_2:-9405}:9404"]
    volumes: ["data-2:/var/lib/cairn"]

  broker-3:
    <<: *node
    hostname: broker-3
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker-3:19092,EXTERNAL://127.0.0.1:${CAIRN_PORT_3:-9096}
    ports: ["127.0.0.1:${CAIRN_PORT_3:-9096}:9092", "127.0.0.1:${CAIRN_HTTP_PORT_3:-9406}:9404"]
    volumes: ["data-3:/var/lib/cairn"]

  # Optional: `docker compose --profile backup up --detach`. It writes to a volume unless CAIRN_BACKUP_URL names a bucket.
  backup:
    <<: *node
    profiles: [backup]
    command: [cairn, backup, run, "${CAIRN_BACKUP_URL:-/var/lib/cairn/backup}"]
    environment:
      CAIRN_BOOTSTRAP: broker-1:19092,broker-2:19092,broker-3:19092
      AWS_ACCESS_KEY_ID:
      AWS_SECRET_ACCESS_KEY:
      AWS_SESSION_TOKEN:
      AWS_REGION:
    healthcheck: {disable: true}
    depends_on: {broker-1: {condition: service_healthy}}  # the writer exits if it cannot write its first point
    volumes: ["backup:/var/lib/cairn"]

volumes:
  backup:
  data-1:
  data-2:
  data-3:
