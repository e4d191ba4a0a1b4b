// SPDX-License-Identifier: Apache-2.0
package suite;

import static org.junit.platform.engine.discovery.DiscoverySelectors.*;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.*;
import org.junit.jupiter.api.extension.*;
import org.junit.platform.engine.*;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Runner cairn|kafka LIST OUTPUT WIDTH [KEY=VALUE for cairnd]...: runs WIDTH tests at a time.
 *
 * <p>Each line of LIST is a CLASS, a CLASS#REGEX or a JUnit unique ID. The results go to
 * OUTPUT.tsv, and the logs of failed tests to the folder OUTPUT.
 */
public final class Runner implements ExecutionCondition {
  static final InheritableThreadLocal<Job> JOB = new InheritableThreadLocal<>();
  static final Set<Job> RUNNING = ConcurrentHashMap.newKeySet();
  static final Set<Integer> LEAKED = ConcurrentHashMap.newKeySet();
  static final long LIMIT_MS = 1000L * Integer.getInteger("suite.limit", 180);

  record Batch(boolean kafka, Path output, PrintStream results, List<String> options) {}

  static String lines(Throwable at) {
    return Stream.of(at.getStackTrace())
        .filter(f -> ("" + f.getFileName()).contains("Test."))
        .limit(2)
        .map(f -> "@" + f.getLineNumber() + " ")
        .collect(Collectors.joining());
  }

  /**
   * A test that is declared for both separate and combined controllers runs only with the first of
   * them.
   */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    String[] parts = context.getDisplayName().split("Type=Raft-");
    Job job = JOB.get();
    if (parts.length == 2 && job.layout == null) job.layout = parts[1].substring(0, 8);
    return parts.length == 2 && !parts[1].startsWith(job.layout)
        ? ConditionEvaluationResult.disabled("layout")
        : ConditionEvaluationResult.enabled("");
  }

  static String name(String id) {
    return id.replaceAll("\\[engine:.*?/\\[class[^:]*:(org.apache.kafka.)?", "")
        .replaceAll("]/\\[[a-z-]*invocation:#", "/")
        .replaceAll("]/\\[[a-z-]*:", "#")
        .replaceAll("\\(.*\\)|]$", "");
  }

  static final class Job implements TestExecutionListener {
    final Batch batch;
    final List<String> ids;
    final List<Node> nodes = new CopyOnWriteArrayList<>();
    final Set<Integer> ports = ConcurrentHashMap.newKeySet();
    final PrintStream[] console = new PrintStream[2];
    final AtomicReference<String> refusal = new AtomicReference<>();
    final Path folder;
    volatile Object exit;
    volatile String note, oddExit, layout, current, wording = "";
    volatile long since;
    volatile boolean over, keep;

    Job(Batch batch, List<String> ids) {
      this.batch = batch;
      this.ids = ids;
      current = ids.get(0);
      folder = batch.output.resolve(name(current).replace('/', '-'));
    }

    @Override
    public void executionStarted(TestIdentifier test) {
      if (!test.isTest()) return;
      since = System.currentTimeMillis();
      current = test.getUniqueId();
      note = oddExit = null;
      refusal.set(null);
      wording = "";
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      if (result.getStatus() == TestExecutionResult.Status.FAILED)
        report(test.getUniqueId(), result.getThrowable().get());
      else if (test.isTest() && !ports.isEmpty()
          && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL)
        report(test.getUniqueId(), null);
    }

    void report(String id, Throwable failure) {
      if (over) return;
      String text = (oddExit == null ? "" : "EXIT " + oddExit + "; ");
      String verdict = failure != null || !text.isEmpty() ? "fail"
          : wording.isEmpty()                             ? "pass"
                                                          : "wording";
      if (verdict.equals("wording")) text = wording;
      keep |= verdict.equals("fail");
      if (failure != null) {
        Throwable root = failure;
        while (root.getCause() != null) root = root.getCause();
        text += refusal.get() != null ? refusal.get()
            : note != null            ? note
                           : lines(failure) + failure + (root == failure ? "" : " <- " + root);
        try (var trace = new PrintStream(new FileOutputStream(
                 Files.createDirectories(folder).resolve("trace").toFile(), true))) {
          trace.println(name(id));
          failure.printStackTrace(trace);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      text = text.replaceAll("\\s+", " ")
                 .replaceAll("\\b(org|java)(\\.[a-z0-9]+)+\\.(?=\\w+(Error|Exception))", "");
      batch.results.println(
          String.join("\t", verdict, name(id), "" + (System.currentTimeMillis() - since) / 1000,
              text.substring(0, Math.min(text.length(), 4000)), id));
    }

    @SuppressWarnings({"deprecation", "removal"})
    Void run() throws Exception {
      ThreadGroup group = new ThreadGroup("test");
      Thread thread = new Thread(group, () -> {
        JOB.set(this);
        LauncherFactory.create().execute(
            request(ids.stream().map(id -> selectUniqueId(id)).toList()), this);
      });
      RUNNING.add(this);
      since = System.currentTimeMillis();
      thread.start();
      while (thread.isAlive() && System.currentTimeMillis() - since < LIMIT_MS) thread.join(1000);
      if (thread.isAlive()) {
        Throwable late = new TimeoutException("the runner's time limit");
        late.setStackTrace(thread.getStackTrace());
        report(current, late);
        if (batch.kafka) LEAKED.addAll(ports);
      }
      over = true;
      nodes.forEach(Node::kill);
      Thread[] left =
          new Thread[500]; // clients that a failed test left open would reach a later test's ports
      for (Thread t : Arrays.copyOf(left, group.enumerate(left))) {
        if (t.getClass().getSimpleName().equals("ConsumerNetworkThread")) { // it survives stop()
          var running = t.getClass().getDeclaredField("running");
          running.setAccessible(true);
          running.set(t, false);
        } else if (t == thread
            || t.getName().matches(
                "kafka-(producer|admin|coordinator).*|.*StreamThread.*|daemon-.*"))
          t.stop();
      }
      for (Node node : nodes) node.deleteDirectories();
      nodes.clear();
      RUNNING.remove(this);
      if (!keep) org.apache.kafka.common.utils.Utils.delete(folder.toFile());
      return null;
    }
  }

  static LauncherDiscoveryRequest request(List<? extends DiscoverySelector> selectors) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(selectors)
        .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
        .configurationParameter(
            "junit.jupiter.params.displayname.default", "{displayName}.{argumentsWithNames}")
        .build();
  }

  static java.lang.reflect.Method method(TestIdentifier test) {
    return ((MethodSource) test.getSource().get()).getJavaMethod();
  }

  static List<Job> jobs(Batch batch, String line) {
    if (line.startsWith("[")) return List.of(new Job(batch, List.of(line)));
    String[] parts = (line + "#.*").split("#");
    TestPlan plan = LauncherFactory.create().discover(request(List.of(selectClass(parts[0]))));
    var all = plan.getRoots()
                  .stream()
                  .flatMap(root -> plan.getDescendants(root).stream())
                  .filter(t -> t.getSource().orElse(null) instanceof MethodSource)
                  .toList();
    var annotated =
        all.stream()
            .filter(t
                -> Stream.of(method(t).getAnnotations())
                    .anyMatch(a -> a.annotationType().getSimpleName().startsWith("ClusterTe")))
            .toList();
    List<String> ids = (annotated.isEmpty() || !parts[0].contains(".tools.") ? all : annotated)
                           .stream()
                           .filter(t -> method(t).getName().matches(parts[1]))
                           .map(TestIdentifier::getUniqueId)
                           .toList();
    boolean oneCluster = annotated.isEmpty() && parts[0].contains(".streams.")
        && !ids.isEmpty(); // in a static field
    return oneCluster ? List.of(new Job(batch, ids))
                      : ids.stream().map(id -> new Job(batch, List.of(id))).toList();
  }

  static boolean run(String[] words) throws Exception {
    Batch batch = new Batch(words[0].equals("kafka"), Path.of(words[2]),
        new PrintStream(new FileOutputStream(words[2] + ".tsv", true), true),
        List.of(words).subList(4, words.length));
    ExecutorService pool = Executors.newFixedThreadPool(Integer.parseInt(words[3]));
    for (String line : Files.readAllLines(Path.of(words[1]))) {
      try {
        for (Job job : jobs(batch, line)) pool.submit(job::run);
      } catch (RuntimeException | LinkageError e) {
        batch.results.println(String.join("\t", "fail", line, "0",
            ("cannot load: " + e + " " + e.getCause()).replaceAll("\\s+", " "), line));
      }
    }
    pool.shutdown();
    return pool.awaitTermination(3, TimeUnit.HOURS);
  }

  public static void main(String[] arguments) throws Exception {
    Class.forName("org.apache.kafka.server.common.Feature");
    System.setOut(Hooks.OUT);
    System.setErr(Hooks.ERR);
    Runtime.getRuntime().halt(run(arguments) ? 0 : 1); // failed tests leave threads behind
  }
}
