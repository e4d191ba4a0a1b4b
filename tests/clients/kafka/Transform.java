// SPDX-License-Identifier: Apache-2.0
// Transform BOOTSTRAP FROM TO GROUP ID: copies records from one topic to another exactly once with Kafka's own clients,
// until it is killed. After an error that an abort does not mend it ends, and is to be started again.
import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class Transform {
    public static void main(String[] words) {
        Map<String, Object> reading = Map.of("bootstrap.servers", words[0], "group.id", words[3], "auto.offset.reset", "earliest",
                "enable.auto.commit", false, "isolation.level", "read_committed", "session.timeout.ms", 6000,
                "heartbeat.interval.ms", 1000);
        Map<String, Object> writing = Map.of("bootstrap.servers", words[0], "transactional.id", words[4],
                "transaction.timeout.ms", 10000);
        try (var consumer = new KafkaConsumer<>(reading, new ByteArrayDeserializer(), new ByteArrayDeserializer());
             var producer = new KafkaProducer<>(writing, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(words[1]));
            while (true) copySome(consumer, producer, words[2]);
        }
    }

    static void copySome(KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer, String target) {
        var records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) return;
        producer.beginTransaction();
        try {
            for (var record : records) producer.send(new ProducerRecord<>(target, record.partition(), record.key(), record.value()));
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            producer.commitTransaction();
        } catch (KafkaException failure) {
            producer.abortTransaction();
            for (var partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
        }
    }
}
