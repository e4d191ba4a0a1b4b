# SPDX-License-Identifier: Apache-2.0
# A mounted server.properties, written for apache/kafka. Kafka's scripts format the storage and start the
# broker, as in an installation from the archive.
services:
  kafka:
    image: ${CAIRN_IMAGE}
    hostname: kafka
    volumes: ["./apache_mounted_file.properties:/opt/kafka/config/server.properties:ro"]
    command: >
      sh -c '/opt/kafka/bin/kafka-storage.sh format --standalone --ignore-formatted -t MkU3OEVBNTcwNTJENDM2Qk
      -c /opt/kafka/config/server.properties
      && exec /opt/kafka/bin/kafka-server-start.sh /opt/kafka/config/server.properties'
  app:
    image: ${CAIRN_IMAGE}
    depends_on: {kafka: {condition: service_healthy}}
    command: sh -c "kafka-topics.sh --bootstrap-server kafka:9092 --create --topic t
      && kafka-topics.sh --bootstrap-server kafka:9092 --describe --topic t | grep 'PartitionCount. 7'"
