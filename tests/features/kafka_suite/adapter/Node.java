// SPDX-License-Identifier: Apache-2.0
package suite;

import static java.nio.charset.StandardCharsets.*;

import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import kafka.server.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.MetadataRecordSerde;

/**
 * One cairnd process, with the properties and the formatted directories that the test made for a
 * Kafka node.
 */
final class Node {
  final SharedServer shared;
  final KafkaConfig config;
  final Runner.Job job = Runner.JOB.get();
  final Map<String, Integer> ports = new LinkedHashMap<>();
  final List<ServerSocket> relays = new CopyOnWriteArrayList<>();
  volatile Process process;
  private int http;
  private MetadataImage image = MetadataImage.EMPTY;
  private final Object imageLock = new Object();

  Node(SharedServer shared) {
    this.shared = shared;
    config = shared.brokerConfig();
    job.nodes.add(this);
  }

  boolean running() {
    Process p = process;
    return p != null && p.isAlive();
  }

  static String text(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof Collection<?> list)
      return list.stream().map(Node::text).collect(Collectors.joining(","));
    return value.toString();
  }

  private Properties properties() throws Exception {
    Properties p = new Properties();
    config.originals().forEach((key, value) -> {
      if (value != null) p.put(key, text(value));
    });
    for (String listener : p.getProperty("listeners").split(" *, *")) {
      String name = listener.split(":")[0].toUpperCase();
      int asked = Integer.parseInt(listener.substring(listener.lastIndexOf(':') + 1));
      if (ports.containsKey(name)) continue;
      synchronized (Node.class) { // a child that is being forked would hold the socket open
        try (var socket = shared.socketFactory().openServerSocket(
                 name, new InetSocketAddress("127.0.0.1", asked), -1, -1)) {
          ports.put(name, socket.socket().getLocalPort());
        }
      }
    }
    for (String key : List.of("listeners", "advertised.listeners")) {
      p.computeIfPresent(key,
          (k, list)
              -> Stream.of(list.toString().split(" *, *"))
                  .map(l -> l.replaceAll(":0$", ":" + ports.get(l.split(":")[0].toUpperCase())))
                  .collect(Collectors.joining(",")));
    }
    if (p.getProperty("controller.quorum.voters", "").endsWith(":0")) {
      var voter = p.getProperty("process.roles").contains("controller")
          ? null
          : shared.controllerQuorumVotersFuture().get().entrySet().iterator().next();
      p.put("controller.quorum.voters",
          voter == null ? config.nodeId() + "@localhost:" + controllerPort()
                        : voter.getKey() + "@localhost:" + voter.getValue().getPort());
    }
    if (!p.containsKey("log.dir") && p.containsKey("metadata.log.dir"))
      p.putIfAbsent("log.dirs", p.get("metadata.log.dir"));
    if (p.containsKey("principal.builder.class")) replacePrincipalBuilder(p);
    if ("".equals(p.get("group.share.persister.class.name"))) { // Kafka then stores no share
                                                                  // state; Cairn always does
      for (String key : List.of("replication.factor", "min.isr", "num.partitions"))
        p.putIfAbsent("share.coordinator.state.topic." + key, "1");
    }
    p.remove("unstable.api.versions.enable");
    p.remove("unstable.feature.versions.enable");
    if (http == 0) http = Hooks.port();
    p.put("cairn.http.listener", "127.0.0.1:" + http);
    p.put("cairn.data.shards", "3");
    for (String option : job.batch.options()) p.load(new StringReader(option));
    return p;
  }

  int controllerPort() {
    return ports.get(config.controllerListenerNames().get(0).toUpperCase());
  }

  /**
   * A builder that only names a user for each plaintext listener becomes a relay that logs in as
   * that user.
   */
  private void replacePrincipalBuilder(Properties p) throws Exception {
    Map<String, String> users = new HashMap<>();
    String nodes;
    try {
      var builder = (KafkaPrincipalBuilder) Class.forName(p.getProperty("principal.builder.class"))
                        .getConstructor()
                        .newInstance();
      nodes = builder
                  .build(new PlaintextAuthenticationContext(
                      InetAddress.getLoopbackAddress(), "CONTROLLER"))
                  .getName();
      for (String name : ports.keySet()) {
        KafkaPrincipal user = builder.build(
            new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), name));
        if (!user.getPrincipalType().equals("User")
            || !p.getProperty("listener.security.protocol.map").contains(name + ":PLAINTEXT"))
          return;
        if (!user.getName().equals(nodes)) users.put(name, user.getName());
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      return;
    }
    if (!p.getProperty("super.users", "").contains("User:" + nodes)) return;
    p.remove("principal.builder.class");
    p.put("super.users", p.get("super.users") + ";User:ANONYMOUS");
    for (var entry : users.entrySet()) {
      String name = entry.getKey(), prefix = "listener.name." + name.toLowerCase();
      int inner = Hooks.port();
      p.putIfAbsent("advertised.listeners", p.get("listeners"));
      p.put("listeners", p.getProperty("listeners").replace(":" + ports.get(name), ":" + inner));
      p.put("listener.security.protocol.map",
          p.getProperty("listener.security.protocol.map")
              .replace(name + ":PLAINTEXT", name + ":SASL_PLAINTEXT"));
      p.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
      p.put(prefix + ".plain.sasl.jaas.config",
          "org.apache.kafka.common.security.plain.PlainLoginModule required user_"
              + entry.getValue() + "=\"test\";");
      ServerSocket relay = new ServerSocket(ports.get(name), 50, InetAddress.getLoopbackAddress());
      relays.add(relay);
      background(() -> {
        while (!relay.isClosed()) {
          Socket client = relay.accept();
          background(() -> relay(client, inner, entry.getValue()));
        }
        return null;
      });
    }
  }

  private static long relay(Socket client, int port, String user) throws IOException {
    try (client; Socket server = new Socket("127.0.0.1", port)) {
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      ask(server,
          new SaslHandshakeRequest(
              new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
      ask(server,
          new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(
                                          ("\0" + user + "\0test").getBytes(UTF_8)),
              (short) 1));
      background(() -> {
        try (server) {
          return client.getInputStream().transferTo(server.getOutputStream());
        }
      });
      return server.getInputStream().transferTo(client.getOutputStream());
    }
  }

  static <T> Future<T> background(Callable<T> work) {
    var task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }

  static AbstractResponse ask(Socket socket, AbstractRequest request) throws IOException {
    RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "adapter", 1);
    ByteBuffer bytes = request.serializeWithHeader(header);
    socket.getOutputStream().write(
        ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining()).put(bytes).array());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
  }

  synchronized void start() throws Exception {
    if (running()) return;
    if (job.over) throw new IllegalStateException("the test is over");
    Path file = job.folder.resolve(config.nodeId() + ".properties"),
         log = job.folder.resolve(config.nodeId() + ".log");
    Files.createDirectories(job.folder);
    Properties p = properties();
    try (var out = Files.newOutputStream(file)) {
      p.store(out, null);
    }
    ProcessBuilder command = new ProcessBuilder(Agent.CAIRND, "--config", file.toString())
                                 .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
    command.environment().keySet().removeIf(key -> key.startsWith("KAFKA_"));
    String jaas = System.getProperty("java.security.auth.login.config");
    if (jaas != null && p.toString().contains("SASL_") && new File(jaas).exists())
      command.environment().put("KAFKA_OPTS", "-Djava.security.auth.login.config=" + jaas);
    synchronized (Node.class) {
      process = command.start();
    }
    Process started = process;
    if (background(() -> started.inputReader().readLine()).get(60, TimeUnit.SECONDS) != null)
      return;
    process = null;
    List<String> lines = Files.readAllLines(log);
    job.note = "refused(" + started.waitFor() + "): "
        + String.join(" ", lines.subList(Math.max(0, lines.size() - 2), lines.size()))
              .replace(job.folder + "/", "");
    job.nodes.forEach(Node::kill); // the others would wait for this one
    job.refusal.compareAndSet(null, job.note);
    throw new IllegalStateException(job.note);
  }

  void stop() throws Exception {
    Process p = process;
    if (p == null) return;
    p.toHandle().destroy();
    boolean ended = p.waitFor(45, TimeUnit.SECONDS);
    if (process == p && (!ended || p.exitValue() != 0))
      job.oddExit = "node " + config.nodeId()
          + (ended ? " exited with " + p.exitValue() : " ignored SIGTERM for 45 s");
    kill();
  }

  void kill() {
    Process p = process;
    process = null;
    if (p != null) p.destroyForcibly();
    for (ServerSocket relay : relays) try {
        relay.close();
      } catch (IOException e) { /* closed already */
      }
  }

  /** By DescribeLogDirs, because a partition without records has no directory yet. */
  String directoryOf(TopicPartition partition) throws IOException {
    var all = new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData().setTopics(null));
    try (Socket socket =
             new Socket("127.0.0.1", ports.get(config.interBrokerListenerName().value()))) {
      for (var directory : ((DescribeLogDirsResponse) ask(socket, all.build())).data().results()) {
        for (var topic : directory.topics()) {
          boolean isHere = topic.name().equals(partition.topic())
              && topic.partitions().stream().anyMatch(
                  one -> one.partitionIndex() == partition.partition() && !one.isFutureKey());
          if (isHere) return directory.logDir();
        }
      }
    }
    return null;
  }

  /** Some harnesses leave them until the JVM exits, and each has reserved space. */
  void deleteDirectories() throws IOException {
    for (String directory : config.logDirs()) Utils.delete(new File(directory));
    Utils.delete(new File(config.metadataLogDir()));
  }

  /** The first sample with this name and these labels, or -1. */
  long metric(String name, String... labels) {
    try (Socket socket = new Socket("127.0.0.1", http)) {
      socket.setSoTimeout(20000);
      socket.getOutputStream().write(
          "GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n".getBytes(
              UTF_8));
      String page = new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
      for (int at = page.indexOf("\n" + name); at >= 0; at = page.indexOf("\n" + name, at + 1)) {
        String line = page.substring(at + 1, page.indexOf('\n', at + 1));
        if (Stream.of(labels).allMatch(line::contains))
          return (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
      }
    } catch (IOException e) { /* the node is down */
    }
    return -1;
  }

  long applied() {
    return metric("kafka_server_broker_metadata_metrics_last_applied_record_offset");
  }

  /**
   * What this node knows: its own metadata log, replayed by Kafka's code as far as the node says
   * it has applied it.
   */
  MetadataImage image() throws IOException {
    synchronized (imageLock) {
      File[] segments = new File(config.metadataLogDir(), "__cluster_metadata-0")
                            .listFiles((d, n) -> n.endsWith(".log"));
      if (segments == null || !running()) return image;
      Arrays.sort(segments);
      MetadataDelta delta = null;
      long last = image.offset(), applied = -1;
      for (File segment : segments) {
        try (var in = new DataInputStream(new BufferedInputStream(new FileInputStream(segment)))) {
          for (long base = in.readLong(), size; (size = in.readInt()) > 0; base = in.readLong()) {
            byte[] body = in.readNBytes((int) size);
            if (base <= last) continue;
            if (delta == null) {
              applied = applied();
              delta = new MetadataDelta.Builder().setImage(image).build();
            }
            if (base > applied || body.length < size) break;
            var batch = MemoryRecords
                            .readableRecords(ByteBuffer.allocate(12 + body.length)
                                    .putLong(base)
                                    .putInt(body.length)
                                    .put(body)
                                    .flip())
                            .firstBatch();
            if (!batch.isValid()) break;
            if (!batch.isControlBatch())
              for (var record : batch) {
                ApiMessage message =
                    MetadataRecordSerde.INSTANCE
                        .read(new ByteBufferAccessor(record.value()), record.valueSize())
                        .message();
                if (!message.getClass().getSimpleName().endsWith("TransactionRecord"))
                  delta.replay(message);
              }
            last = batch.lastOffset();
          }
        } catch (EOFException e) { /* the next segment follows */
        }
      }
      if (last > image.offset()) image = delta.apply(new MetadataProvenance(last, 0, 0, true));
      return image;
    }
  }
}
