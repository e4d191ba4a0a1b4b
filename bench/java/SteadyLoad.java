// SPDX-License-Identifier: Apache-2.0
// Java producers on a fixed schedule, and a consumer group that commits. Each record carries the time at which it was due.
//
//   SteadyLoad BOOTSTRAP TOPIC PAYLOAD_FILE PRODUCERS CONSUMERS RECORDS_PER_SECOND WARM_UP_SECONDS SECONDS [PRODUCER_KEY=VALUE...]
//
// It prints "measuring" after the warm-up, and a JSON object with the end-to-end latencies at the end.
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class SteadyLoad {
    private static final long SECOND = 1_000_000_000L;
    private static final long COMMIT_INTERVAL = SECOND / 10;
    private static final long DRAIN_SECONDS = 60;

    private final String bootstrap;
    private final String topic;
    private final long[] latencies;
    private final AtomicInteger received = new AtomicInteger();
    private final CountDownLatch outstanding;
    private volatile long measuredFrom = Long.MAX_VALUE;

    private SteadyLoad(String bootstrap, String topic, int measuredRecords) {
        this.bootstrap = bootstrap;
        this.topic = topic;
        latencies = new long[measuredRecords];
        outstanding = new CountDownLatch(measuredRecords);
    }

    public static void main(String[] words) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
        int rate = Integer.parseInt(words[5]);
        int warmUpRecords = (int) (rate * Double.parseDouble(words[6]));
        SteadyLoad load = new SteadyLoad(words[0], words[1], (int) (rate * Double.parseDouble(words[7])));
        List<byte[]> payloads = Files.readAllLines(Path.of(words[2])).stream().map(line -> line.getBytes(StandardCharsets.UTF_8)).toList();
        for (int i = 0; i < Integer.parseInt(words[4]); i++) {
            new Thread(load::consume).start();
        }
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        for (int i = 0; i < Integer.parseInt(words[3]); i++) {
            producers.add(load.connect(Arrays.copyOfRange(words, 8, words.length)));
        }
        load.produce(producers, payloads, rate, warmUpRecords);
        load.report();
        Runtime.getRuntime().halt(0);
    }

    private static void fail(Throwable error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
    }

    private KafkaProducer<byte[], byte[]> connect(String[] settings) {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", bootstrap);
        for (String setting : settings) {
            properties.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
        }
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
        return producer;
    }

    private void produce(List<KafkaProducer<byte[], byte[]>> producers, List<byte[]> payloads, int rate, int warmUpRecords) {
        Random keys = new Random(1);
        long began = System.nanoTime();
        for (int i = 0; i < warmUpRecords + latencies.length; i++) {
            long due = began + i * SECOND / rate;
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            if (i == warmUpRecords) {
                measuredFrom = due;
                System.out.println("measuring");
            }
            byte[] value = ByteBuffer.wrap(payloads.get(i % payloads.size()).clone()).putLong(due).array();
            byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(keys.nextLong()).array();
            producers.get(i % producers.size()).send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
                if (error != null) {
                    fail(error);
                }
            });
        }
    }

    private void consume() {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", bootstrap);
        properties.put("group.id", topic);
        properties.put("auto.offset.reset", "earliest");
        properties.put("enable.auto.commit", "false");
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            long nextCommit = System.nanoTime();
            while (outstanding.getCount() > 0) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(100))) {
                    note(ByteBuffer.wrap(record.value()).getLong());
                }
                if (System.nanoTime() >= nextCommit) {
                    consumer.commitAsync();
                    nextCommit = System.nanoTime() + COMMIT_INTERVAL;
                }
            }
        }
    }

    private void note(long due) {
        if (due < measuredFrom) {
            return;
        }
        int index = received.getAndIncrement();
        if (index < latencies.length) {
            latencies[index] = System.nanoTime() - due;
            outstanding.countDown();
        }
    }

    private void report() throws InterruptedException {
        if (!outstanding.await(DRAIN_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(outstanding.getCount() + " records did not arrive");
        }
        Arrays.sort(latencies);
        System.out.printf(Locale.ROOT, "{\"p50_us\": %d, \"p99_us\": %d, \"p999_us\": %d}%n",
                percentile(0.5), percentile(0.99), percentile(0.999));
    }

    private long percentile(double fraction) {
        return latencies[(int) (fraction * (latencies.length - 1))] / 1000;
    }
}
