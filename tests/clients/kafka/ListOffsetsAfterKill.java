// SPDX-License-Identifier: Apache-2.0
// Arguments: bootstrap servers, topic, the process id of the topic's leader. Kills that process, and prints the
// milliseconds that an AdminClient which knew the leader needs for listOffsets.
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

public class ListOffsetsAfterKill {
  public static void main(String[] arguments) throws Exception {
    var wanted = Map.of(new TopicPartition(arguments[1], 0), OffsetSpec.latest());
    try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", arguments[0]))) {
      admin.listOffsets(wanted).all().get();
      ProcessHandle.of(Long.parseLong(arguments[2])).orElseThrow().destroyForcibly();
      Thread.sleep(20);
      long began = System.nanoTime();
      admin.listOffsets(wanted).all().get();
      System.out.println((System.nanoTime() - began) / 1_000_000);
    }
  }
}
