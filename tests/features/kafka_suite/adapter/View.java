// SPDX-License-Identifier: Apache-2.0
package suite;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.File;
import java.lang.reflect.*;
import java.net.Socket;
import java.util.*;
import kafka.server.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.*;
import org.apache.kafka.raft.*;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.objenesis.ObjenesisHelper;
import scala.Option;

/**
 * Stands in for a broker's objects, with what cairnd shows outside. A test that needs more is
 * reported as "internals".
 */
public final class View {
  public static final Object PASS = new Object();
  private static final Object UNKNOWN = new Object();
  private static final Set<String> HARMLESS =
      Set.of("config", "clusterId", "sharedServer", "time", "toString", "logger", "logIdent",
          "loggerName", "socketServerFirstBoundPortFuture", "metaPropsEnsemble", "brokerConfig",
          "controllerConfig", "socketFactory", "controllerQuorumVotersFuture", "stopForBroker",
          "stopForController", "nodeId", "bootstrapMetadata");
  private final Node node;
  private final String kind;
  private final TopicPartition partition;
  private Object self;

  private View(Node node, Class<?> type, TopicPartition partition) {
    this.node = node;
    kind = type.getSimpleName();
    this.partition = partition;
  }

  private Object on(Object object) throws Exception {
    object.getClass().getField("$view").set(object, this);
    return self = object;
  }

  public static void adopt(Object server) throws Exception {
    if (Runner.JOB.get().batch.kafka()) return;
    SharedServer shared = server instanceof BrokerServer broker
        ? broker.sharedServer()
        : ((ControllerServer) server).sharedServer();
    View view = (View) SharedServer.class.getField("$view").get(shared);
    if (view == null) (view = new View(new Node(shared), SharedServer.class, null)).on(shared);
    new View(view.node, server.getClass(), null).on(server);
  }

  private Object view(Class<?> type, TopicPartition of) throws Exception {
    View view = new View(node, type, of);
    if (!type.isInterface()) return view.on(ObjenesisHelper.newInstance(type));
    return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
        (p, method, a) -> view.call(method.getName(), method.getReturnType(), a));
  }

  private static Object maybe(Class<?> type, Object value) {
    return type == Optional.class ? Optional.ofNullable(value)
        : type == Option.class    ? Option.apply(value)
                                  : value;
  }

  private long offset(String which, TopicPartition of) {
    return node.metric("kafka_log_log_" + which, "topic=\"" + of.topic() + "\"",
        "partition=\"" + of.partition() + "\"");
  }

  private PartitionRegistration replica(TopicPartition of) throws Exception {
    var topic = node.image().topics().getTopic(of.topic());
    var state = topic == null ? null : topic.partitions().get(of.partition());
    return state != null && node.running()
            && Replicas.contains(state.replicas, node.config.nodeId())
        ? state
        : null;
  }

  private void change(AbstractRequest request) throws Exception {
    try (Socket socket = new Socket("127.0.0.1", node.controllerPort())) {
      for (Errors error : Node.ask(socket, request).errorCounts().keySet()) error.maybeThrow();
    }
  }

  public Object call(String name, Class<?> type, Object[] a) throws Exception {
    if (self instanceof KRaftMetadataCache cache) {
      if (!name.equals("setImage")) cache.setImage(node.image());
      return PASS;
    }
    boolean server = self instanceof BrokerServer || self instanceof ControllerServer;
    if (self instanceof SharedServer && name.equals("metrics")
        || (server || self instanceof SharedServer) && HARMLESS.contains(name)
        || name.contains("$"))
      return PASS;
    if (server) switch (name) {
        case "startup":
          node.start();
          if (self instanceof ControllerServer controller)
            controller.socketServerFirstBoundPortFuture().complete(node.controllerPort());
          return null;
        case "shutdown":
          node.stop();
          return null;
        case "awaitShutdown":
          return null;
        case "isShutdown":
          return !node.running();
        case "brokerState":
          return node.running() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
        default:
      }
    Object result = askNode(name, type, a);
    if (result == UNKNOWN) result = askController(name, a);
    if (result == UNKNOWN) result = askLogs(name, type, a);
    if (result != UNKNOWN) return result;
    node.job.note = "internals: " + kind + "." + name;
    throw new UnsupportedOperationException(node.job.note);
  }

  private Object askNode(String name, Class<?> type, Object[] a) throws Exception {
    int id = node.config.nodeId();
    switch (name) {
      case "socketServer", "dataPlaneRequestProcessor", "replicaManager", "logManager",
          "groupCoordinator", "controller", "raftManager", "raftLog", "client", "loader",
          "lifecycleManager", "credentialProvider": {
        Object result = view(type, null);
        if (name.equals("credentialProvider")) {
          Field field = type.getDeclaredField("credentialCache");
          field.setAccessible(true);
          field.set(result, credentials());
        }
        return result;
      }
      case "tokenCache": {
        var cache = new DelegationTokenCache(ScramMechanism.mechanismNames());
        node.image().delegationTokens().tokens().forEach(
            (token, data) -> cache.addToken(token, data.tokenInformation()));
        return cache;
      }
      case "toString":
        return kind + " " + id;
      case "initialUnfenceFuture":
        return completedFuture(null); // a node has started only once it is unfenced
      case "connectionCount":
        return (int) node.ports.keySet()
            .stream()
            .mapToLong(listener
                -> node.metric(
                    "kafka_server_socket_server_metrics_connection_count", "\"" + listener + "\""))
            .filter(count -> count > 0)
            .sum();
      case "brokerId":
        return id;
      case "config":
        if (type == KafkaConfig.class) return node.config;
        break;
      case "boundPort":
        return node.ports.get(((ListenerName) a[0]).value().toUpperCase());
      case "metadataCache":
        return new View(node, KRaftMetadataCache.class, null)
            .on(new KRaftMetadataCache(id, () -> KRaftVersion.KRAFT_VERSION_0));
      case "isConsumerGroupProtocolEnabled":
        return node.image().features().finalizedVersions().containsKey("group.version")
            && node.config.getList("group.coordinator.rebalance.protocols").contains("consumer");
      case "groupMetadataTopicConfigs": {
        Properties p = new Properties();
        p.putAll(Map.of("cleanup.policy", "compact", "compression.type", "producer",
            "segment.bytes", "" + node.config.getInt("offsets.topic.segment.bytes")));
        return p;
      }
      case "partitionFor":
        return org.apache.kafka.common.utils.Utils.abs(a[0].hashCode())
            % node.config.getInt("offsets.topic.num.partitions");
      default:
    }
    return UNKNOWN;
  }

  @SuppressWarnings("unchecked")
  private Object askController(String name, Object[] a) throws Exception {
    switch (name) {
      case "brokerEpoch":
        return node.image().cluster().broker(node.config.nodeId()).epoch();
      case "lastAppliedOffset":
        return node.applied();
      case "endOffset":
        return new LogOffsetMetadata(node.metric("kafka_server_raft_metrics_log_end_offset"));
      case "leaderAndEpoch": {
        int leader = (int) node.metric("kafka_server_raft_metrics_current_leader");
        return new LeaderAndEpoch(leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader),
            (int) node.metric("kafka_server_raft_metrics_current_epoch"));
      }
      case "isActive":
        return node.metric("kafka_controller_kafkacontroller_activecontrollercount") == 1;
      case "waitForReadyBrokers":
        for (int i = 0;
            node.image().cluster().brokers().values().stream().filter(b -> !b.fenced()).count()
            < (int) a[0];
            i++) {
          if (i == 600) throw new IllegalStateException("the brokers are not ready");
          Thread.sleep(100);
        }
        return completedFuture(null);
      case "findAllTopicIds", "findTopicIds": {
        Map<String, Object> ids = new HashMap<>();
        node.image().topics().topicsByName().forEach(
            (topic, image)
                -> ids.put(topic, a.length == 1 ? image.id() : new ResultOrError<>(image.id())));
        return completedFuture(ids);
      }
      case "authorizerPlugin":
        if (node.config.getString("authorizer.class.name").isEmpty()) return Option.empty();
        return Option.apply(Plugin.wrapInstance(view(Authorizer.class, null), null, "authorizer"));
      case "acls":
        return node.image()
            .acls()
            .acls()
            .values()
            .stream()
            .map(acl -> acl.toBinding())
            .filter(((AclBindingFilter) a[0])::matches)
            .toList();
      case "createAcls":
        change(new CreateAclsRequest
                .Builder(new CreateAclsRequestData().setCreations(((List<AclBinding>) a[1])
                        .stream()
                        .map(CreateAclsRequest::aclCreation)
                        .toList()))
                .build());
        return Collections.nCopies(
            ((List<?>) a[1]).size(), completedFuture(AclCreateResult.SUCCESS));
      case "deleteAcls": {
        List<Object> results = new ArrayList<>();
        for (AclBindingFilter filter : (List<AclBindingFilter>) a[1]) {
          var matches = (List<AclBinding>) call("acls", null, new Object[] {filter});
          change(new DeleteAclsRequest
                  .Builder(new DeleteAclsRequestData().setFilters(
                      List.of(DeleteAclsRequest.deleteAclsFilter(filter))))
                  .build());
          results.add(completedFuture(new AclDeleteResult(
              matches.stream().map(AclDeleteResult.AclBindingDeleteResult::new).toList())));
        }
        return results;
      }
      default:
    }
    return UNKNOWN;
  }

  private Object askLogs(String name, Class<?> type, Object[] a) throws Exception {
    int id = node.config.nodeId();
    switch (name) {
      case "liveLogDirs": {
        List<File> directories = node.config.logDirs().stream().map(File::new).toList();
        return type.isInstance(directories)
            ? directories
            : scala.jdk.javaapi.CollectionConverters.asScala(directories).toList();
      }
      case "onlinePartition":
        return maybe(type,
            replica((TopicPartition) a[0]) == null
                ? null
                : view(kafka.cluster.Partition.class, (TopicPartition) a[0]));
      case "leaderLogIfLocal": {
        var state = replica(partition);
        return maybe(
            type, state != null && state.leader == id ? view(UnifiedLog.class, partition) : null);
      }
      case "getLeaderEpoch":
        return replica(partition).leaderEpoch;
      case "leaderIdIfLocal":
        return maybe(type, replica(partition).leader == id ? id : null);
      case "leaderReplicaIdOpt":
        return Option.apply(replica(partition).leader);
      case "getLog", "localLog", "localLogOrException":
        if (a.length == 0 || a.length == 2 && (boolean) a[1]) break;
        return maybe(type,
            offset("logendoffset", (TopicPartition) a[0]) < 0
                ? null
                : view(UnifiedLog.class, (TopicPartition) a[0]));
      case "logEndOffset", "logStartOffset":
        return offset(name.toLowerCase(), partition);
      case "dir":
        return new File(node.directoryOf(partition), partition.toString());
      case "parentDir":
        return node.directoryOf(partition);
      default:
    }
    return UNKNOWN;
  }

  private CredentialCache credentials() {
    return new CredentialCache() {
      @Override
      public <C> Cache<C> cache(String mechanism, Class<C> type) {
        return new Cache<>(type) {
          @Override
          public C get(String user) {
            try {
              var users = node.image().scram().mechanisms().get(
                  org.apache.kafka.clients.admin.ScramMechanism.fromMechanismName(mechanism));
              var data = users == null ? null : users.get(user);
              return data == null ? null
                                  : type.cast(new ScramCredential(data.salt(), data.storedKey(),
                                        data.serverKey(), data.iterations()));
            } catch (java.io.IOException e) {
              throw new java.io.UncheckedIOException(e);
            }
          }
        };
      }
    };
  }
}
