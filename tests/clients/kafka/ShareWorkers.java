// SPDX-License-Identifier: Apache-2.0
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * ShareWorkers BOOTSTRAP GROUP TOPIC WORKERS [KEY=VALUE...]: share consumers that run jobs until the process is killed.
 *
 * <p>A value is "NAME MILLISECONDS". The job "crash" halts the process. A worker prints "start NAME DELIVERY" and
 * "done NAME WORKER" for each job.
 */
public class ShareWorkers {
    public static void main(String[] arguments) {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments[0]);
        settings.put("group.id", arguments[1]);
        for (String setting : List.of(arguments).subList(4, arguments.length)) {
            String[] parts = setting.split("=", 2);
            settings.put(parts[0], parts[1]);
        }
        for (int i = 0; i < Integer.parseInt(arguments[3]); i++) {
            int worker = i;
            new Thread(() -> work(settings, arguments[2], worker)).start();
        }
    }

    private static void work(Properties settings, String topic, int worker) {
        try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (true) {
                // Each call of poll() requests a fetch. If one begins just as a job arrives, the client fetches a second job,
                // whose lock runs while it waits in the buffer. A call that lasts until its job arrives cannot do that.
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMinutes(4))) {
                    String[] job = record.value().split(" ");
                    System.out.println("start " + job[0] + " " + record.deliveryCount().orElseThrow());
                    // sleep(0) yields the core. On a busy machine, a large batch would outlast its lock.
                    long milliseconds = Long.parseLong(job[1]);
                    if (milliseconds > 0) Thread.sleep(milliseconds);
                    if (job[0].equals("crash")) Runtime.getRuntime().halt(1);
                    System.out.println("done " + job[0] + " " + worker);
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
