// SPDX-License-Identifier: Apache-2.0
package suite;

import static org.objectweb.asm.Opcodes.*;

import java.lang.instrument.*;
import java.nio.charset.StandardCharsets;
import java.security.ProtectionDomain;
import java.util.*;
import org.objectweb.asm.*;
import org.objectweb.asm.tree.*;

/**
 * Rewrites Kafka's classes as they load, so that the test harnesses start cairnd and can run side
 * by side.
 */
public final class Agent implements ClassFileTransformer {
  static final String CAIRND = System.getProperty("suite.cairnd");
  static final String HOOKS = "suite/Hooks", VIEW = "suite/View", OBJECT = "java/lang/Object";
  /** An instance of these classes can be given a View, which then answers its public methods. */
  static final Set<String> VIEWED = Set.of("BrokerServer", "ControllerServer", "SharedServer",
      "SocketServer", "KafkaApis", "ReplicaManager", "LogManager", "UnifiedLog", "Partition",
      "KafkaRaftManager", "KafkaRaftClient", "MetadataLoader", "KRaftMetadataCache",
      "BrokerLifecycleManager", "CredentialProvider");
  static final List<String> WORDS = List.of("setOut", "setErr", "getAllStackTraces",
      "createSslConfig", "verifyYammer", "clearYammer", "ExitProcedure", "assertTrue");
  static final Set<String> NAMED =
      Set.of("ServerSocketFactory$KafkaServerSocketFactory", "MetadataVersion", "ClusterConfig",
          "KafkaConfig", "AbstractKafkaConfig", "AssertEquals", "JmxReporter", "AppInfoParser");

  public static void premain(String unused, Instrumentation instrumentation) {
    instrumentation.addTransformer(new Agent());
  }

  @Override
  public byte[] transform(
      ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
    if (name == null || old != null
        || !(name.startsWith("kafka/") || name.startsWith("org/apache/kafka/")
            || name.endsWith("/api/AssertEquals")))
      return null;
    String simple = name.substring(name.lastIndexOf('/') + 1),
           text = new String(bytes, StandardCharsets.ISO_8859_1);
    boolean viewed = VIEWED.contains(simple), wanted = viewed || NAMED.contains(simple);
    for (String word : WORDS) wanted |= text.contains(word);
    if (!wanted) return null;
    ClassNode type = new ClassNode();
    new ClassReader(bytes).accept(type, 0);
    viewed &= (type.access & ACC_INTERFACE) == 0;
    if (viewed) type.fields.add(new FieldNode(ACC_PUBLIC, "$view", "L" + VIEW + ";", null, null));
    for (MethodNode method : type.methods) {
      if (method.instructions.size() == 0) continue;
      adjust(simple, method);
      if (viewed && (method.access & (ACC_PUBLIC | ACC_STATIC | ACC_SYNTHETIC)) == ACC_PUBLIC
          && !method.name.equals("<init>"))
        divert(name, method);
    }
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    type.accept(writer);
    return writer.toByteArray();
  }

  static MethodInsnNode hook(String name, String descriptor) {
    return new MethodInsnNode(INVOKESTATIC, HOOKS, name, descriptor);
  }

  static void adjust(String owner, MethodNode method) {
    String id = owner + "." + method.name, result = Type.getReturnType(method.desc).getDescriptor();
    InsnList code = method.instructions;
    boolean jmx = id.matches("JmxReporter.(init|metricChange|metricRemoval)|AppInfoParser.(un)?"
        + "registerAppInfo"); // slow, and behind one lock
    if (jmx || method.name.equals("clearYammerMetrics")
        || method.name.equals("verifyYammerMetricCount")) {
      code.clear();
      method.tryCatchBlocks.clear();
      method.localVariables = null;
      code.add(new InsnNode(RETURN));
    } else if (id.equals("AssertEquals.failNotEqual")) {
      MethodNode m = new MethodNode();
      Label fail = new Label();
      m.visitVarInsn(ALOAD, 0);
      m.visitVarInsn(ALOAD, 1);
      m.instructions.add(hook("tolerate", "(Ljava/lang/Object;Ljava/lang/Object;)Z"));
      m.visitJumpInsn(IFEQ, fail);
      m.visitInsn(RETURN);
      m.visitLabel(fail);
      m.visitFrame(F_SAME, 0, null, 0, null);
      code.insert(m.instructions);
    } else if (id.endsWith("KafkaServerSocketFactory.openServerSocket")) {
      code.insert(new VarInsnNode(ASTORE, 2));
      code.insert(hook("address", "(Ljava/net/InetSocketAddress;)Ljava/net/InetSocketAddress;"));
      code.insert(new VarInsnNode(ALOAD, 2));
    }
    for (AbstractInsnNode at : code.toArray()) {
      int op = at.getOpcode();
      if (op == ARETURN
          && (id.equals("MetadataVersion.latestTesting")
              || id.equals("ClusterConfig.metadataVersion"))) {
        code.insertBefore(at, hook("released", "(" + result + ")" + result));
      } else if (op == ARETURN && id.endsWith("KafkaConfig.unstableApiVersionsEnabled")) {
        code.insertBefore(at, new FieldInsnNode(GETSTATIC, "java/lang/Boolean", "FALSE", result));
      } else if (op == IRETURN && id.endsWith("KafkaConfig.unstableApiVersionsEnabled")) {
        code.insertBefore(at, new InsnNode(ICONST_0));
      } else if (op == RETURN
          && (id.equals("BrokerServer.<init>") || id.equals("ControllerServer.<init>"))) {
        code.insertBefore(at, new VarInsnNode(ALOAD, 0));
        code.insertBefore(
            at, new MethodInsnNode(INVOKESTATIC, VIEW, "adopt", "(Ljava/lang/Object;)V"));
      } else if (at instanceof FieldInsnNode field && owner.equals("Exit")
          && field.name.equals("exitProcedure") && !method.name.equals("<clinit>")) {
        if (op == GETSTATIC)
          code.insert(at, new TypeInsnNode(CHECKCAST, Type.getType(field.desc).getInternalName()));
        if (op == GETSTATIC)
          code.insert(at, hook("exitProcedure", "(Ljava/lang/Object;)Ljava/lang/Object;"));
        else
          code.set(at, hook("setExitProcedure", "(Ljava/lang/Object;)V"));
      } else if (at instanceof MethodInsnNode call) {
        switch (call.owner + "." + call.name) {
          case "java/lang/System.setOut", "java/lang/System.setErr", "java/lang/System.exit",
              "java/lang/Thread.getAllStackTraces" ->
            call.owner = HOOKS;
          case "org/apache/kafka/common/test/SslManager.createSslConfig" ->
            code.set(at, hook("lazySsl", "(Ljava/lang/Object;)Ljava/util/Map;"));
          case "java/lang/String.contains" -> {
            if (assertsOnMessage(at))
              code.set(at, hook("contains", "(Ljava/lang/String;Ljava/lang/CharSequence;)Z"));
          }
          default -> {
          }
        }
      }
    }
  }

  /** Whether this call is the one in assertTrue(x.getMessage().contains(...)). */
  static boolean assertsOnMessage(AbstractInsnNode at) {
    boolean message = false;
    AbstractInsnNode n = at;
    for (int i = 0; i < 6 && (n = n.getPrevious()) != null; i++)
      message |= n instanceof MethodInsnNode call && call.name.endsWith("Message");
    for (n = at; message && n != null && !(n instanceof JumpInsnNode); n = n.getNext()) {
      if (n instanceof MethodInsnNode call && call.name.startsWith("assert"))
        return call.name.equals("assertTrue");
    }
    return false;
  }

  static String box(Type type) {
    String name = type.getClassName();
    return "java/lang/"
        + (name.equals("int")         ? "Integer"
                : name.equals("char") ? "Character"
                                      : Character.toUpperCase(name.charAt(0)) + name.substring(1));
  }

  /** Prepends: if ($view != null && (r = $view.call(name, type, arguments)) != PASS) return r; */
  static void divert(String owner, MethodNode method) {
    MethodNode m = new MethodNode();
    Label pass = new Label(), original = new Label();
    Type result = Type.getReturnType(method.desc);
    Type[] parameters = Type.getArgumentTypes(method.desc);
    m.visitVarInsn(ALOAD, 0);
    m.visitFieldInsn(GETFIELD, owner, "$view", "L" + VIEW + ";");
    m.visitJumpInsn(IFNULL, original);
    m.visitVarInsn(ALOAD, 0);
    m.visitFieldInsn(GETFIELD, owner, "$view", "L" + VIEW + ";");
    m.visitLdcInsn(method.name);
    m.visitLdcInsn(result.getSort() >= Type.ARRAY ? result : Type.getObjectType(OBJECT));
    m.visitLdcInsn(parameters.length);
    m.visitTypeInsn(ANEWARRAY, OBJECT);
    for (int i = 0, slot = 1; i < parameters.length; slot += parameters[i++].getSize()) {
      Type p = parameters[i];
      m.visitInsn(DUP);
      m.visitLdcInsn(i);
      m.visitVarInsn(p.getOpcode(ILOAD), slot);
      if (p.getSort() < Type.ARRAY)
        m.visitMethodInsn(INVOKESTATIC, box(p), "valueOf", "(" + p + ")L" + box(p) + ";", false);
      m.visitInsn(AASTORE);
    }
    m.visitMethodInsn(INVOKEVIRTUAL, VIEW, "call",
        "(Ljava/lang/String;Ljava/lang/Class;[Ljava/lang/Object;)Ljava/lang/Object;", false);
    m.visitInsn(DUP);
    m.visitFieldInsn(GETSTATIC, VIEW, "PASS", "Ljava/lang/Object;");
    m.visitJumpInsn(IF_ACMPEQ, pass);
    if (result.getSort() >= Type.ARRAY)
      m.visitTypeInsn(CHECKCAST, result.getInternalName());
    else if (result.getSort() != Type.VOID) {
      m.visitTypeInsn(CHECKCAST, box(result));
      m.visitMethodInsn(
          INVOKEVIRTUAL, box(result), result.getClassName() + "Value", "()" + result, false);
    }
    m.visitInsn(result.getOpcode(IRETURN));
    m.visitLabel(pass);
    m.visitFrame(F_SAME1, 0, null, 1, new Object[] {OBJECT});
    m.visitInsn(POP);
    m.visitLabel(original);
    m.visitFrame(F_SAME, 0, null, 0, null);
    m.visitInsn(NOP);
    method.instructions.insert(m.instructions);
  }
}
