// SPDX-License-Identifier: Apache-2.0
// The Java client with its default timeouts, as a program for steady_clients.py, which describes its arguments and output.
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class SteadyClient {
  static final Duration ROUND = Duration.ofMillis(50);
  static volatile boolean inputHasEnded;

  public static void main(String[] arguments) throws Exception {
    Thread reader = new Thread(SteadyClient::awaitEndOfInput);
    reader.setDaemon(true);
    reader.start();
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[1]));
    System.getenv().getOrDefault("STEADY_PROPERTIES", "").lines().map(line -> line.split("=", 2))
        .forEach(pair -> settings.put(pair[0], pair[1]));
    int partitions = Integer.parseInt(arguments[3]);
    if (arguments[0].equals("produce")) produce(settings, arguments[2], partitions);
    else consume(settings, arguments[2], partitions);
  }

  static void awaitEndOfInput() {
    try {
      System.in.readAllBytes();
    } catch (IOException error) {
      report(error);
    }
    inputHasEnded = true;
  }

  static void produce(Map<String, Object> settings, String topic, int partitions) throws InterruptedException {
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (long number = 0; !inputHasEnded; number++) {
        double sent = now();
        for (int partition = 0; partition < partitions; partition++) {
          String value = partition + "-" + number;
          producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, error) -> {
            if (error != null) report(error);
            else report(stored.partition(), stored.offset(), value, sent);
          });
        }
        Thread.sleep(ROUND.toMillis());
      }
    }
  }

  static void consume(Map<String, Object> settings, String topic, int partitions) throws InterruptedException {
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(IntStream.range(0, partitions).mapToObj(partition -> new TopicPartition(topic, partition)).toList());
      consumer.seekToBeginning(consumer.assignment());
      double began = now();
      while (!inputHasEnded) {
        try {
          consumer.poll(ROUND).forEach(record -> report(record.partition(), record.offset(), record.value(), began));
        } catch (KafkaException error) {
          report(error);
          Thread.sleep(ROUND.toMillis());
        }
      }
    }
  }

  /** On Linux this is the clock of Python's time.monotonic(). */
  static double now() {
    return System.nanoTime() / 1e9;
  }

  static void report(int partition, long offset, String value, double began) {
    System.out.println("record " + partition + " " + offset + " " + value + " " + began + " " + now());
  }

  static void report(Exception error) {
    System.out.println("error " + error.toString().replace('\n', ' '));
  }
}
