// SPDX-License-Identifier: Apache-2.0
// The clients of a migration, in one JVM: an idempotent producer, a transactional copier, and a group of each type.
// Each partition holds the values 0, 1, 2 and so on. Arguments: a properties file, a state directory, and "classic" if the
// cluster has no other group types. The input line "sync" waits until all clients have processed new records, and "finish"
// also stops them and reads everything again. Each prints the number of acknowledged records. Any fault ends the JVM,
// except the one that restartsAfter describes.
import java.io.BufferedReader;
import java.io.FileReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.Stores;

public class MigrationLoad {
  static final Duration POLL = Duration.ofMillis(200);
  static final Properties common = new Properties();
  static final List<Thread> threads = new ArrayList<>();
  static volatile boolean produces = true, runs = true;

  /** How many values of each partition have been seen. */
  static class Counts extends ConcurrentHashMap<String, Long> {
    final Map<String, Long> offsets = new HashMap<>();

    /** A consumer may read an offset again, but each new offset must hold the next value. */
    void see(ConsumerRecord<String, String> record) {
      if (record.offset() <= offsets.getOrDefault(record.key(), -1L)) return;
      offsets.put(record.key(), record.offset());
      long expected = getOrDefault(record.key(), 0L);
      if (Long.parseLong(record.value()) != expected) throw new AssertionError("expected " + expected + " in " + record);
      put(record.key(), expected + 1);
    }

    boolean reach(Map<String, Long> goal, String topic) {
      return goal.entrySet().stream().allMatch(e -> !e.getKey().startsWith(topic) || getOrDefault(e.getKey(), 0L) >= e.getValue());
    }
  }

  static final Counts acknowledged = new Counts();
  static final Map<String, Counts> readers = new HashMap<>(); // by the name of the group
  static final Map<String, String> sources = new HashMap<>();

  static Counts reader(String group, String source) {
    sources.put(group, source);
    return readers.computeIfAbsent(group, name -> new Counts());
  }

  static Properties with(String... pairs) {
    Properties settings = new Properties();
    settings.putAll(common);
    for (int i = 0; i < pairs.length; i += 2) settings.put(pairs[i], pairs[i + 1]);
    return settings;
  }

  static KafkaProducer<String, String> producer(String... pairs) {
    return new KafkaProducer<>(with(pairs), new StringSerializer(), new StringSerializer());
  }

  static KafkaConsumer<String, String> consumer(String... pairs) {
    Properties settings = with(pairs);
    settings.putAll(Map.of("auto.offset.reset", "earliest", "isolation.level", "read_committed"));
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  static void start(Runnable work) {
    threads.add(new Thread(work));
    threads.get(threads.size() - 1).start();
  }

  static void fail(Throwable cause) {
    System.err.print("FATAL in " + Thread.currentThread().getName() + ": ");
    cause.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  static void sleep(long ms) {
    java.util.concurrent.locks.LockSupport.parkNanos(ms * 1_000_000);
  }

  static void produce() {
    Map<String, Long> sent = new HashMap<>();
    try (var producer = producer()) {
      Map<String, Integer> sizes = Map.of("input", producer.partitionsFor("input").size(), "wide", producer.partitionsFor("wide").size());
      for (int i = 0; produces; i++, sleep(10)) {
        for (String topic : sizes.keySet()) {
          int partition = i % sizes.get(topic);
          String key = topic + partition;
          long value = sent.merge(key, 1L, Long::sum) - 1;
          producer.send(new ProducerRecord<>(topic, partition, key, "" + value), (metadata, error) -> {
            if (error != null) fail(error);
            acknowledged.merge(key, 1L, Long::sum);
          });
        }
      }
    }
  }

  /** A commit or an abort that timed out must be repeated. */
  static void insist(Runnable call) {
    while (true) {
      try {
        call.run();
        return;
      } catch (TimeoutException again) {
        System.err.println("repeating after " + again);
      }
    }
  }

  /**
   * A Kafka coordinator that has not yet learned of its successor can reject a valid commit with INVALID_TXN_STATE. The test
   * checks that Kafka has logged such a rejection for each line that this method prints.
   */
  static boolean restartsAfter(Throwable error) {
    if (!(error instanceof InvalidTxnStateException)) return error != null && restartsAfter(error.getCause());
    System.err.println("restarting after INVALID_TXN_STATE");
    return true;
  }

  static void copyWithRestarts() {
    while (runs) {
      try {
        copy();
      } catch (KafkaException error) {
        if (!restartsAfter(error)) throw error;
      }
    }
  }

  static void copy() {
    try (var consumer = consumer("group.id", "copier", "enable.auto.commit", "false"); var producer = producer("transactional.id", "copier")) {
      consumer.subscribe(List.of("input"));
      insist(producer::initTransactions);
      for (int round = 0; runs; round++, sleep(100)) {
        var records = consumer.poll(POLL);
        if (records.isEmpty()) continue;
        producer.beginTransaction();
        try {
          for (var one : records) producer.send(new ProducerRecord<>("output", one.partition(), one.key(), one.value()));
          insist(() -> producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata()));
          producer.flush();
          if (round % 5 != 0) {
            insist(producer::commitTransaction);
            continue;
          }
        } catch (KafkaException abortable) { // the abort fails if it was fatal
          System.err.println("aborting after " + abortable);
        }
        insist(producer::abortTransaction);
        for (TopicPartition partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
      }
    }
  }

  static void verify(String group, String protocol, String source, String... topics) {
    Counts counts = reader(group, source);
    start(() -> {
      try (var consumer = consumer("group.id", group, "group.protocol", protocol)) {
        consumer.subscribe(List.of(topics));
        while (runs) consumer.poll(POLL).forEach(counts::see);
      }
    });
  }

  static void share() {
    Counts counts = reader("share", "input");
    start(() -> {
      Set<String> seen = new java.util.HashSet<>();
      try (var consumer = new KafkaShareConsumer<>(with("group.id", "share"), new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of("input"));
        while (runs) {
          for (var record : consumer.poll(POLL)) {
            seen.add(record.key() + ":" + record.value());
            while (seen.contains(record.key() + ":" + counts.getOrDefault(record.key(), 0L))) counts.merge(record.key(), 1L, Long::sum);
          }
        }
      }
    });
  }

  /** The count of each key, less one, is the record's value again, unless a record was processed twice. */
  static KafkaStreams count(String directory, String protocol) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream("input", Consumed.with(Serdes.String(), Serdes.String())).groupByKey()
        .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")).withCachingDisabled())
        .toStream().mapValues(count -> "" + (count - 1)).to("counts", Produced.with(Serdes.String(), Serdes.String()));
    var streams = new KafkaStreams(builder.build(), with("application.id", "streams", "group.protocol", protocol, "state.dir", directory,
        "processing.guarantee", "exactly_once_v2", "replication.factor", "3", "commit.interval.ms", "500", "transaction.timeout.ms", "60000"));
    streams.setUncaughtExceptionHandler(error -> {
      if (!restartsAfter(error)) fail(error);
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    return streams;
  }

  static void await(BooleanSupplier condition, String what) {
    for (long end = System.nanoTime() + Long.getLong("wait.seconds", 180) * 1_000_000_000L; !condition.getAsBoolean(); sleep(50)) {
      if (System.nanoTime() > end) throw new AssertionError(what + " made no progress");
    }
  }

  static long total(Map<String, Long> counts) {
    return counts.values().stream().mapToLong(Long::longValue).sum();
  }

  static void awaitReaders() {
    Map<String, Long> goal = new HashMap<>(acknowledged);
    readers.forEach((group, counts) -> await(() -> counts.reach(goal, sources.get(group)), "group " + group));
  }

  static void readAgain(String topic, String source) {
    Counts counts = new Counts();
    try (var consumer = consumer()) {
      var partitions = consumer.partitionsFor(topic).stream().map(one -> new TopicPartition(topic, one.partition())).toList();
      consumer.assign(partitions);
      var ends = consumer.endOffsets(partitions);
      await(() -> {
        consumer.poll(POLL).forEach(counts::see);
        return partitions.stream().allMatch(one -> consumer.position(one) >= ends.get(one));
      }, "reading " + topic);
    }
    if (!counts.reach(acknowledged, source) || !acknowledged.reach(counts, source)) throw new AssertionError(topic + " has " + counts);
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    common.load(new FileReader(arguments[0]));
    boolean classic = arguments[2].equals("classic");
    start(MigrationLoad::produce);
    start(MigrationLoad::copyWithRestarts);
    verify("classic", "classic", "input", "output");
    verify("counted", "classic", "input", "counts");
    verify("consumer", classic ? "classic" : "consumer", "", "input", "wide");
    if (!classic) share();
    KafkaStreams streams = count(arguments[1], classic ? "classic" : "streams");
    var lines = new BufferedReader(new InputStreamReader(System.in));
    while ("sync".equals(lines.readLine())) {
      long goal = total(acknowledged) + 200;
      await(() -> total(acknowledged) >= goal, "the producer");
      awaitReaders();
      System.out.println(total(acknowledged));
    }
    produces = false;
    threads.get(0).join();
    awaitReaders();
    runs = false;
    for (Thread thread : threads) thread.join();
    streams.close();
    Map.of("input", "input", "wide", "wide", "output", "input", "counts", "input").forEach(MigrationLoad::readAgain);
    System.out.println(total(acknowledged));
  }
}
