// SPDX-License-Identifier: Apache-2.0
// Kafka's command-line tools in one process, so that each does not cost the start of a JVM. A line of
// standard input is a main class and its arguments, with tabs between; the answer is what it printed,
// a zero byte, its exit status and a line's end. With the argument `errors` that includes its standard error.
// Before the main class, `<` and hexadecimal digits give the tool a standard input.
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.internals.Exit;

public class Tools {
  private static final class Ended extends RuntimeException {
    final int status;

    Ended(int status) {
      super(null, null, false, false);
      this.status = status;
    }
  }

  private static Integer exitStatus; // as a tool gave it first: some catch what ends them, and end again

  public static void main(String[] options) throws Exception {
    boolean errors = Arrays.asList(options).contains("errors");
    Exit.Procedure end = (status, message) -> {
      if (exitStatus == null) exitStatus = status;
      if (message != null && errors) System.out.println(message);
      throw new Ended(status);
    };
    Exit.setExitProcedure(end);
    Exit.setHaltProcedure(end);
    PrintStream answers = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true));
    if (errors) System.setErr(System.out);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null; ) {
      exitStatus = null;
      String[] words = line.split("\t", -1);
      int status = words[0].startsWith("<") ? runWithInput(words) : run(words);
      if (exitStatus != null) status = exitStatus;
      System.out.flush();
      printed.writeTo(answers);
      printed.reset();
      answers.print("\0" + status + "\n");
      answers.flush();
    }
    Runtime.getRuntime().halt(0);
  }

  /** The console producer sends its last records in a shutdown hook. */
  private static int runWithInput(String[] words) throws Exception {
    List<Runnable> hooks = new ArrayList<>();
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    System.setIn(new ByteArrayInputStream(HexFormat.of().parseHex(words[0].substring(1))));
    int status = run(Arrays.copyOfRange(words, 1, words.length));
    hooks.forEach(Runnable::run);
    Exit.resetShutdownHookAdder();
    return status;
  }

  private static int run(String[] words) throws Exception {
    String[] arguments = Arrays.copyOfRange(words, 1, words.length);
    try {
      Class.forName(words[0]).getMethod("main", String[].class).invoke(null, (Object) arguments);
      return 0;
    } catch (InvocationTargetException failed) {
      if (failed.getCause() instanceof Ended ended) return ended.status;
      failed.getCause().printStackTrace();
      return 1;
    }
  }
}

/** The type of each configuration, which clients act on and no tool prints. Arguments: an option's name, the bootstrap
 * address, kind and name of the resource. */
class ConfigTypes {
  public static void main(String[] arguments) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.valueOf(arguments[2]), arguments[3]);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[1]))) {
      var configs = admin.describeConfigs(List.of(resource)).all().get().get(resource);
      configs.entries().forEach(entry -> System.out.println(entry.name() + " " + entry.type()));
    }
  }
}
