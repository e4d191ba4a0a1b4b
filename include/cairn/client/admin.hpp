// SPDX-License-Identifier: Apache-2.0
// Administration: topics, configuration, groups, offsets, the cluster. Each call is one question,
// tried again while the answer is one that passes, until api_timeout. Answers are in the order of
// the request, each with its own error. One shard. Owner: the application; stop() it before it
// dies.
#pragma once

#include <cairn/client/transaction_description.hpp>

namespace cairn::client {

/// What was said about one name. `message` is the broker's, or ours if it gave none.
struct Answered {
  std::string name;
  ErrorCode error = ErrorCode::none;
  std::string message;
};

using Configs = std::map<std::string, std::optional<std::string>>;

struct NewTopic {
  std::string name;
  std::int32_t partitions = -1;  // -1: the broker's default
  std::int16_t replication_factor = -1;
  std::map<std::int32_t, std::vector<BrokerId>> assignment;  // by hand: partition to replicas
  Configs configs;
};

enum class ResourceKind : std::int8_t { topic = 2, broker = 4, broker_logger = 8, group = 32 };

/// A place that a value may come from, and what it says there.
struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;
  std::int8_t source = -1;
};

struct ConfigEntry {
  std::string name;
  std::optional<std::string> value;  // none: sensitive
  std::int8_t source = -1;  // Kafka's ConfigSource: 1 topic, 2 and 3 broker, 4, 5 default ..
  bool read_only = false;
  bool sensitive = false;
  std::int8_t type = 0;
  std::string documentation;
  std::vector<ConfigSynonym> synonyms = {};  // the first that there is holds
  bool is_default() const { return source == 5; }
};

struct GroupListing {
  std::string id;
  std::string protocol_type;
  std::string state;
  std::string type;
  BrokerId coordinator = no_broker;
};

struct GroupMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  Partitions partitions;                   // empty for other classic protocol types
  std::optional<std::int32_t> epoch = {};  // of a consumer, share or streams group
  Partitions target = {};                  // what it shall have there
};

struct GroupDescription {
  std::string id;
  ErrorCode error = ErrorCode::none;
  std::string message;
  std::string state;
  std::string protocol_type;
  std::string assignor;
  BrokerId coordinator = no_broker;
  std::vector<GroupMember> members;
  std::optional<std::int32_t> epoch = {};             // nothing for a classic group
  std::optional<std::int32_t> assignment_epoch = {};  // for which the targets were computed
};

struct ClusterDescription {
  std::string cluster_id;
  BrokerId controller = no_broker;  // a broker that passes on what the controller decides
  std::vector<BrokerNode> brokers;  // those that serve
  std::vector<BrokerNode> fenced;  // registered, but not serving; not told before DescribeCluster 2
};

/// A node that holds the metadata log, as the quorum's leader sees it. Times are the leader's, in
/// ms since 1970; no_timestamp if it does not know.
struct QuorumReplica {
  BrokerId id;
  DirectoryId directory;
  Offset log_end = no_offset;
  std::int64_t last_fetch = no_timestamp;
  std::int64_t last_caught_up = no_timestamp;
};

/// Where a controller can be reached by the others.
struct ControllerListener {
  std::string name;
  runtime::Endpoint endpoint;
};

struct QuorumDescription {
  BrokerId leader = no_broker;
  Epoch epoch = no_epoch;
  Offset high_watermark = no_offset;
  std::vector<QuorumReplica> voters;
  std::vector<QuorumReplica> observers;
  std::vector<BrokerId> controllers;  // of both; Kafka names the voters alone
  std::map<BrokerId, std::vector<ControllerListener>> listeners;  // of those controllers
  /// Of a quorum that nobody leads: why, in a line for a person. Then the ids of the voters are all
  /// that is known, as the broker that was asked knows them.
  std::string why_leaderless;
};

/// A feature of the cluster: what the broker that was asked can do, and what is in force.
struct Feature {
  std::string name;
  std::int16_t min_supported = 0;
  std::int16_t max_supported = 0;
  std::int16_t level = 0;  // finalized; 0: not in force
};

/// safe_downgrade: refused if it would lose metadata.
enum class FeatureChange : std::int8_t { upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3 };

/// Bytes of each replica that its broker tells of.
using ReplicaSizes = std::map<TopicPartition, std::map<BrokerId, std::int64_t>>;

enum class Election : std::int8_t { preferred = 0, unclean = 1 };

/// A move under way. `replicas` holds all of them: those that stay, come and go.
struct Reassignment {
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> adding;
  std::vector<BrokerId> removing;
};
/// Where each partition shall be; none: its move is cancelled.
using Placements = std::map<TopicPartition, std::optional<std::vector<BrokerId>>>;
using PartitionAnswers = std::map<TopicPartition, Answered>;

class AdminState;

class Admin {
 public:
  Admin(runtime::Shard& shard, runtime::Network& network, ClientOptions options);
  ~Admin();
  runtime::Task<> stop();
  Cluster& cluster();

  enum class Effect : std::uint8_t { real, validate_only };
  runtime::Task<Result<std::vector<Answered>>> create_topics(std::vector<NewTopic> topics,
                                                             Effect effect = Effect::real);
  runtime::Task<Result<std::vector<Answered>>> delete_topics(std::vector<std::string> topics);
  /// Raises the number of partitions; the new ones' replicas may be given, in turn.
  runtime::Task<Result<Answered>> create_partitions(std::string topic, std::int32_t total);
  runtime::Task<Result<Answered>> create_partitions(std::string topic, std::int32_t total,
                                                    std::vector<std::vector<BrokerId>> added);
  /// All topics, internal ones too.
  runtime::Task<Result<std::vector<TopicMetadata>>> list_topics();
  /// Each with its own error.
  runtime::Task<Result<std::vector<TopicMetadata>>> describe_topics(std::vector<std::string> names);
  /// Removes the records below each offset; no_offset means all. The new log start, or the error.
  runtime::Task<Result<std::map<TopicPartition, Result<Offset>>>> delete_records(
      std::map<TopicPartition, Offset> before);

  /// All entries of a resource, or only the named ones.
  runtime::Task<Result<std::vector<ConfigEntry>>> describe_configs(
      ResourceKind kind, std::string name, std::vector<std::string> keys = {});
  /// The same of many topics in one question, without keys all; a topic that is gone is left out.
  runtime::Task<Result<std::map<std::string, std::vector<ConfigEntry>>>> describe_topic_configs(
      std::vector<std::string> topics, std::vector<std::string> keys);
  /// Sets the keys that have a value, and takes those that have none back to their default.
  runtime::Task<Result<Answered>> alter_configs(ResourceKind kind, std::string name,
                                                Configs changes);

  runtime::Task<Result<std::vector<GroupListing>>> list_groups();
  runtime::Task<Result<std::vector<GroupDescription>>> describe_groups(
      std::vector<std::string> groups);
  runtime::Task<Result<std::vector<Answered>>> delete_groups(std::vector<std::string> groups);
  /// All committed offsets of a group.
  runtime::Task<Result<CommittedOffsets>> group_offsets(std::string group);
  /// Sets offsets of a group that has no members on these topics.
  runtime::Task<Result<std::map<TopicPartition, ErrorCode>>> alter_group_offsets(
      std::string group, CommittedOffsets offsets);
  /// Forgets them. Fails as a whole where the group is not there, or reads such a topic.
  runtime::Task<Result<std::map<TopicPartition, ErrorCode>>> delete_group_offsets(
      std::string group, Partitions partitions);

  /// -1 the end, -2 the beginning, -3 the newest timestamp, else the first at or after.
  runtime::Task<Result<std::map<TopicPartition, Result<TimestampedOffset>>>> list_offsets(
      std::map<TopicPartition, std::int64_t> timestamps,
      Isolation isolation = Isolation::read_uncommitted);

  /// Of all brokers; one that does not answer is named.
  runtime::Task<Result<TransactionListings>> list_transactions(TransactionFilter filter = {});
  runtime::Task<Result<std::vector<TransactionDescription>>> describe_transactions(
      std::vector<std::string> ids);
  /// As the leaders know them, or this replica alone.
  runtime::Task<Result<ProducersByPartition>> describe_producers(Partitions partitions,
                                                                 BrokerId replica = no_broker);
  /// Partitions, by leader, whose last stable offset is below the high watermark, and that offset.
  /// It fails if the offsets of a partition are unknown; see undecided_offsets.hpp.
  runtime::Task<Result<std::map<TopicPartition, Offset>>> undecided_offsets(
      std::map<BrokerId, Partitions> by_leader);
  /// Aborts what is open under the id, waits for that, and fences its producer.
  runtime::Task<Result<TransactionOwner>> end_transaction(std::string id);
  /// Ends a producer's open transaction on one partition behind its coordinator's back. REQUIRES:
  /// no coordinator will end it; else its outcome is torn.
  runtime::Task<Result<>> end_hanging(TopicPartition partition, ActiveProducer producer,
                                      machine::Outcome outcome);

  runtime::Task<Result<ClusterDescription>> describe_cluster();
  /// For a broker that is gone for good: one that runs serves nobody then until it is restarted.
  runtime::Task<Result<Answered>> unregister_broker(BrokerId id);
  /// The quorum of controllers, as its leader sees it.
  runtime::Task<Result<QuorumDescription>> describe_quorum();
  /// The same; of a quorum that finds no leader within api_timeout what a broker knows without one.
  runtime::Task<Result<QuorumDescription>> describe_quorum_as_known();
  /// Gives a controller that follows a vote. REQUIRES: one of `at` is its controller listener.
  runtime::Task<Result<Answered>> add_voter(BrokerId id, DirectoryId directory,
                                            std::vector<ControllerListener> at);
  /// Takes the vote of a controller, named with the id of its metadata directory.
  runtime::Task<Result<Answered>> remove_voter(BrokerId id, DirectoryId directory);

  /// Sorted by name.
  runtime::Task<Result<std::vector<Feature>>> describe_features();
  /// All of them or none.
  runtime::Task<Result<Answered>> update_features(std::map<std::string, std::int16_t> levels,
                                                  FeatureChange change,
                                                  Effect effect = Effect::real);

  /// Starts moves, or cancels them.
  runtime::Task<Result<PartitionAnswers>> alter_reassignments(Placements placements);
  /// The moves under way.
  runtime::Task<Result<std::map<TopicPartition, Reassignment>>> list_reassignments();
  /// What of these partitions lies on these brokers. One that does not answer is left out.
  runtime::Task<Result<ReplicaSizes>> replica_sizes(std::set<BrokerId> brokers,
                                                    Partitions partitions);
  /// Of these partitions, or of all. ELECTION_NOT_NEEDED is said of a partition that was named, and
  /// not at all where all were meant.
  runtime::Task<Result<PartitionAnswers>> elect_leaders(Election election,
                                                        std::optional<Partitions> partitions);

 private:
  std::unique_ptr<AdminState> state_;
};

}  // namespace cairn::client
