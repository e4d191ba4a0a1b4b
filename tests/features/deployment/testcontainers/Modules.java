// SPDX-License-Identifier: Apache-2.0
// Testcontainers for Java: each class that it has for Kafka, with the image as a substitute for the one that the
// class is for. ../harnesses.py describes the arguments and the output.
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

class Modules {
  public static void main(String[] arguments) throws Exception {
    var image = DockerImageName.parse(arguments[0]);
    for (String name : List.of(arguments).subList(1, arguments.length)) {
      try (var container = define(name, image)) {
        long began = System.nanoTime();
        container.start();
        long reached = name.equals("empty") ? System.nanoTime() : passRecord(bootstrapOf(container));
        System.out.printf(Locale.ROOT, "%s %.3f%n", name, (reached - began) / 1e9);
      }
    }
  }

  static GenericContainer<?> define(String name, DockerImageName image) {
    var confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    return switch (name) {
      case "empty" -> new GenericContainer<>(image).withCommand("sh", "-c", "echo up; exec sleep 600")
          .withExposedPorts(9092).waitingFor(Wait.forLogMessage("up\n", 1));
      case "default" -> new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
      case "confluent" -> new ConfluentKafkaContainer(confluent);
      case "deprecated" -> new org.testcontainers.containers.KafkaContainer(confluent);
      case "deprecated-kraft" -> new org.testcontainers.containers.KafkaContainer(confluent).withKraft();
      default -> throw new IllegalArgumentException(name);
    };
  }

  static String bootstrapOf(GenericContainer<?> container) {
    if (container instanceof KafkaContainer kafka) return kafka.getBootstrapServers();
    if (container instanceof ConfluentKafkaContainer kafka) return kafka.getBootstrapServers();
    return ((org.testcontainers.containers.KafkaContainer) container).getBootstrapServers();
  }

  /** Returns the time at which the record was read. */
  static long passRecord(String bootstrap) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", "test",
        "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("greetings", "key", "hello")).get();
      consumer.subscribe(List.of("greetings"));
      for (long until = System.nanoTime() + Long.getLong("wait.seconds", 180) * 1_000_000_000L; System.nanoTime() < until;) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          if (record.value().equals("hello")) return System.nanoTime();
        }
      }
      throw new AssertionError("no record came");
    }
  }
}
