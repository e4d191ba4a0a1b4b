// SPDX-License-Identifier: Apache-2.0
// Run it with `java -cp 'KAFKA/libs/*' FailoverTest.java`, with `cairn` in PATH. In JUnit, LocalCluster can be an @AutoClose field.
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class FailoverTest {
  static class LocalCluster implements AutoCloseable {
    final Path directory = Files.createTempDirectory("cairn-");
    final String bootstrap;

    LocalCluster(int brokers) throws Exception {
      String status = run("start", "--brokers=" + brokers, "--port=0", "--owner=" + ProcessHandle.current().pid());
      bootstrap = status.split("\"bootstrap\":\"")[1].split("\"")[0];
    }

    String run(String... arguments) throws Exception {
      var command = new ArrayList<>(List.of("cairn", "local"));
      command.addAll(List.of(arguments));
      command.addAll(List.of("--directory=" + directory, "--json"));
      Process process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      String output = new String(process.getInputStream().readAllBytes());
      if (process.waitFor() != 0) throw new IllegalStateException(command + " failed");
      return output;
    }

    @Override
    public void close() throws Exception {
      run("kill", "--all");
      new ProcessBuilder("rm", "-rf", directory.toString()).start().waitFor();
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (var cluster = new LocalCluster(3);
        var producer = new KafkaProducer<>(
            Map.of("bootstrap.servers", cluster.bootstrap), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "before")).get();
      int leader = producer.partitionsFor("orders").get(0).leader().id();
      cluster.run("kill", String.valueOf(leader));
      long offset = producer.send(new ProducerRecord<>("orders", "after")).get().offset();
      if (offset != 1) throw new AssertionError("the second record has the offset " + offset);
    }
  }
}
