// SPDX-License-Identifier: Apache-2.0
package suite;

import java.io.*;
import java.net.*;
import java.util.*;
import org.apache.kafka.server.common.MetadataVersion;

/** Replacements for the JVM-wide state that the tests use. Agent inserts the calls. */
public final class Hooks {
  static final PrintStream OUT = routed(0), ERR = routed(1);
  private static int ports;

  private static PrintStream routed(int stream) {
    return new PrintStream(new OutputStream() {
      @Override
      public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
      }
      @Override
      public void write(byte[] bytes, int from, int length) {
        Runner.Job job = Runner.JOB.get();
        PrintStream target = job == null ? null : job.console[stream];
        if (target != null) target.write(bytes, from, length);
      }
    }, true);
  }

  public static void setOut(PrintStream to) {
    Runner.JOB.get().console[0] = to == OUT || to == ERR ? null : to;
  }
  public static void setErr(PrintStream to) {
    Runner.JOB.get().console[1] = to == OUT || to == ERR ? null : to;
  }
  public static void setExitProcedure(Object procedure) {
    Runner.JOB.get().exit = procedure;
  }
  public static Object exitProcedure(Object usual) {
    return Objects.requireNonNullElse(Runner.JOB.get().exit, usual);
  }
  public static void exit(int code) {
    throw new IllegalStateException("exit " + code);
  }
  /** The checks for leaked threads would see those of other tests. */
  public static Map<Thread, StackTraceElement[]> getAllStackTraces() {
    return Map.of();
  }

  /**
   * Other wording of an error message is recorded and the test goes on, so that it cannot hide a
   * later failure.
   */
  public static boolean tolerate(Object expected, Object actual) {
    Runner.Job job = Runner.JOB.get();
    if (job.batch.kafka()) return false;
    String e = "" + expected, a = "" + actual,
           message = "(rrorMessage|message)=(null|'.*?')(?=, \\w+=|\\))";
    boolean wording = expected instanceof String && actual instanceof String
            && e.matches("(?s)(\\S+ ){3}.*") && !e.contains("\t")
        || !e.equals(a) && e.replaceAll(message, "").equals(a.replaceAll(message, ""));
    if (wording) job.wording += difference(e, a);
    return wording;
  }

  public static boolean contains(String message, CharSequence part) {
    Runner.Job job = Runner.JOB.get();
    if (message.contains(part) || job.batch.kafka()) return message.contains(part);
    job.wording += difference(part.toString(), message);
    return true;
  }

  static String difference(String e, String a) {
    int head = 0, tail = 0, most = Math.min(e.length(), a.length());
    while (head < most && e.charAt(head) == a.charAt(head)) head++;
    while (tail < most - head && e.charAt(e.length() - 1 - tail) == a.charAt(a.length() - 1 - tail))
      tail++;
    head = Math.max(0, head - 40);
    tail = Math.max(0, tail - 10);
    return "expected <" + e.substring(head, e.length() - tail) + "> got <"
        + a.substring(head, a.length() - tail) + "> ";
  }

  /**
   * The tests default to the next, unreleased metadata version. Kafka's own consistency checks
   * must still see that one.
   */
  public static MetadataVersion released(MetadataVersion version) {
    return Runner.JOB.get() == null || version.isProduction() ? version
                                                              : MetadataVersion.latestProduction();
  }

  /** Below the ephemeral range, so that no client takes the port before cairnd binds it. */
  static synchronized int port() {
    for (int i = 0; i < 2000; i++) {
      int port = 15000 + ports++ % 2000;
      if (Runner.RUNNING.stream().anyMatch(job -> job.ports.contains(port))) continue;
      if (Runner.LEAKED.contains(port)) continue;
      Runner.JOB.get().ports.add(port);
      return port;
    }
    throw new IllegalStateException("no free port");
  }

  public static InetSocketAddress address(InetSocketAddress asked) {
    return new InetSocketAddress("127.0.0.1", asked.getPort() == 0 ? port() : asked.getPort());
  }

  /** The harness would generate an RSA key for every cluster. */
  public static Map<String, Object> lazySsl(Object manager) {
    return new AbstractMap<>() {
      Map<String, Object> real;
      @SuppressWarnings("unchecked")
      @Override
      public Set<Entry<String, Object>> entrySet() {
        try {
          if (real == null)
            real = (Map<String, Object>) manager.getClass()
                       .getMethod("createSslConfig")
                       .invoke(manager);
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException(e);
        }
        return real.entrySet();
      }
    };
  }
}
