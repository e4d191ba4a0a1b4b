// SPDX-License-Identifier: Apache-2.0
// java Modules.java IMAGE: starts IMAGE by each class that Testcontainers has for Kafka, as a substitute for
// the image that the class is for, and sends a record through it.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

class Modules {
  public static void main(String[] arguments) throws Exception {
    var image = DockerImageName.parse(arguments[0]);
    var confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    try (var apache = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
      check("KafkaContainer", apache, apache::getBootstrapServers);
    }
    try (var kafka = new ConfluentKafkaContainer(confluent)) {
      check("ConfluentKafkaContainer", kafka, kafka::getBootstrapServers);
    }
    try (var kafka = new org.testcontainers.containers.KafkaContainer(confluent).withKraft()) {
      check("containers.KafkaContainer with KRaft", kafka, kafka::getBootstrapServers);
    }
    try (var kafka = new org.testcontainers.containers.KafkaContainer(confluent)) {
      check("containers.KafkaContainer", kafka, kafka::getBootstrapServers);
    }
  }

  interface Address { String get(); }

  static void check(String name, GenericContainer<?> container, Address address) throws Exception {
    long began = System.nanoTime();
    container.start();
    System.out.printf("%s: started in %.1f s%n", name, (System.nanoTime() - began) / 1e9);
    Map<String, Object> settings = Map.of("bootstrap.servers", address.get(), "group.id", "test",
        "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.send(new ProducerRecord<>("greetings", "key", "hello")).get();
      consumer.subscribe(List.of("greetings"));
      for (long until = System.nanoTime() + 30_000_000_000L; System.nanoTime() < until;) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          if (record.value().equals("hello")) return;
        }
      }
      throw new AssertionError(name + ": no record came");
    }
  }
}
