# SPDX-License-Identifier: Apache-2.0
# Written for apache/kafka as it comes, without a variable but the address: a script waits for the broker, then
# makes, changes and reads with Kafka's tools.
services:
  kafka:
    image: ${CAIRN_IMAGE}
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  app:
    image: ${CAIRN_IMAGE}
    depends_on: [kafka]
    working_dir: /opt/kafka/bin
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        until ./kafka-broker-api-versions.sh --bootstrap-server kafka:9092 > /dev/null 2>&1; do sleep 0.5; done
        ./kafka-topics.sh --bootstrap-server kafka:9092 --create --topic clicks --partitions 2 --config retention.ms=1000000
        ./kafka-configs.sh --bootstrap-server kafka:9092 --alter --entity-type topics --entity-name clicks \
          --add-config retention.ms=2000000,cleanup.policy=delete
        ./kafka-configs.sh --bootstrap-server kafka:9092 --describe --entity-type topics --entity-name clicks | grep retention.ms=2000000
        seq 100 | ./kafka-console-producer.sh --bootstrap-server kafka:9092 --topic clicks
        ./kafka-console-consumer.sh --bootstrap-server kafka:9092 --topic clicks --group readers --from-beginning \
          --max-messages 100 | wc -l | grep -x 100
        ./kafka-consumer-groups.sh --bootstrap-server kafka:9092 --describe --group readers | grep clicks
        ./kafka-get-offsets.sh --bootstrap-server kafka:9092 --topic clicks | awk -F: '{sum += $$3} END {print sum}' | grep -x 100
        ./kafka-topics.sh --bootstrap-server kafka:9092 --delete --topic clicks
