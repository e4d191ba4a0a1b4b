// SPDX-License-Identifier: Apache-2.0
// Reads committed records, commits, and prints what python/read_to_end.py prints. It has the same arguments.
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ReadToEnd {
  public static void main(String[] arguments) {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[2],
        "isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", false);
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      Set<TopicPartition> partitions = new HashSet<>();
      for (String topic : Arrays.copyOfRange(arguments, 3, arguments.length))
        consumer.partitionsFor(topic).forEach(one -> partitions.add(new TopicPartition(topic, one.partition())));
      consumer.assign(partitions);
      var starts = consumer.beginningOffsets(partitions);
      var ends = consumer.endOffsets(partitions);
      Instant deadline = Instant.now().plusSeconds(Long.parseLong(arguments[1]));
      while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one)) && Instant.now().isBefore(deadline)) {
        for (var one : consumer.poll(Duration.ofMillis(100))) {
          System.out.printf("record %s %d %d %d %s %s %s %s%n", one.topic(), one.partition(), one.offset(),
              one.timestamp(), one.timestampType(), one.key(), one.value(), one.headers());
        }
      }
      consumer.commitSync();
      var commits = consumer.committed(partitions);
      for (TopicPartition one : partitions) {
        System.out.printf("offsets %s %d %d %d %d %d%n", one.topic(), one.partition(), starts.get(one),
            consumer.position(one), commits.get(one).offset(), ends.get(one));
      }
    }
  }
}
