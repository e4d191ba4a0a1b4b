// SPDX-License-Identifier: Apache-2.0
// All partitions of a data shard, kept as the metadata says: an Image is applied whole, in order;
// topics that appeared get logs, those that went lose them, leaders and configurations change.
// Keyed by topic id, so a topic made anew under an old name is another partition (L37). Owner: the
// node, one a data shard.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <cairn/metadata/image.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/partition/produce_gate.hpp>
#include <cairn/replication/fetch_session.hpp>
#include <cairn/storage/log_directories.hpp>

namespace cairn::runtime {
class Network;
}

namespace cairn::partition {

class ControllerChannel;
class Replication;
class TieredLogs;
struct ReplicationThrottles;

/// Told, in order, of what happens to partitions: the group coordinator loads and unloads by it.
/// Called on the shard, between two images; must not wait.
class PartitionListener {
 public:
  virtual ~PartitionListener() = default;
  /// Leads in a new epoch, ready to be read and written.
  virtual void on_leading(const std::shared_ptr<Partition>& partition, Epoch epoch) = 0;
  /// No longer leads (deleted included).
  virtual void on_resigned(const std::shared_ptr<Partition>& partition) = 0;
};

/// How an image followed the previous one. A snapshot may come from restored or rescued metadata,
/// so a topic or replica that it lacks was not necessarily deleted.
enum class ImageOrigin : std::uint8_t { records, snapshot };

class PartitionTable {
 public:
  PartitionTable(runtime::Shard& shard, storage::LogDirectories& directories,
                 const config::ServerConfig& config);
  PartitionTable(const PartitionTable&) = delete;
  PartitionTable& operator=(const PartitionTable&) = delete;
  ~PartitionTable();

  /// Lets the partitions replicate: followers fetch over `network`, leaders change their ISR
  /// through `controller`. Before load; without it this broker does neither. All shards of a
  /// node get the same `throttles`; null: the table has its own.
  void connect(runtime::Network& network, ControllerChannel& controller,
               std::shared_ptr<ReplicationThrottles> throttles = nullptr);
  /// Before load. Without it, the replicas of tiered topics are withheld (metadata/tiering.hpp).
  void use_remote_storage(TieredLogs& tiered) { tiered_ = &tiered; }
  TieredLogs* tiered_logs() const { return tiered_; }
  /// Opens the logs the image knows (LogDirectories::load). Once, before the first apply. After an
  /// unclean stop those still recover afterwards; each partition is there once its log is ready.
  runtime::Task<storage::StartResult<>> load(std::shared_ptr<const metadata::Image> image);
  /// Brings everything to the image. One at a time. A partition whose log cannot be opened is
  /// logged and answers KAFKA_STORAGE_ERROR.
  runtime::Task<> apply(std::shared_ptr<const metadata::Image> image);
  /// Returns once the controller has the reports of the open logs without a leader, or after a
  /// second. It can then elect this broker when it unfences it.
  runtime::Task<> report_logs();
  /// Whether each replica that the controller may elect has a proven log. If not, a clean shutdown
  /// must not make it look so.
  bool is_proven() const;
  /// Before this broker leaves: what was appended is committed and its producers are answered, or
  /// `limit` has passed. Produce then waits until the leaderships have gone; at the latest until
  /// produce_gate().open().
  runtime::Task<> finish_appends(Duration limit);
  ProduceGate& produce_gate() { return produce_gate_; }
  /// Ends all waits and flushes; afterwards LogDirectories::stop may close the logs.
  runtime::Task<> stop();
  /// Before load.
  void add_listener(PartitionListener& listener) { listeners_.push_back(&listener); }

  /// Null if this broker has no replica of it.
  std::shared_ptr<Partition> find(const TopicId& topic, PartitionIndex index) const;
  std::shared_ptr<Partition> find(std::string_view topic, PartitionIndex index) const;
  /// What to answer where find() gave null: kafka_storage_error if its log could not be opened,
  /// else not_leader_or_follower or unknown_topic_or_partition (unknown_topic_id by id). A log that
  /// is being opened comes next: who asks will ask again.
  ErrorCode why_missing(const TopicId& topic, PartitionIndex index) const;
  ErrorCode why_missing(std::string_view topic, PartitionIndex index) const;
  /// The same where the id had a name once. If it has none now, that name is looked up, as by
  /// Kafka: inconsistent_topic_id if it is another topic's.
  ErrorCode why_missing(const replication::FetchKey& key) const;
  /// The topic's name as of the image applied last; null if unknown.
  const std::string* name_of(const TopicId& topic) const;

  void for_each(const std::function<void(const std::shared_ptr<Partition>&)>& visit) const;
  /// Topics with a partition here, in order of name.
  void for_each_topic(
      const std::function<void(const std::string&, const TopicTraffic&)>& visit) const;
  std::size_t size() const { return count_; }
  /// Replicas that should be here but have no log.
  std::size_t broken_count() const;
  /// The node's configuration with what the image sets for this broker and for all; another object
  /// after every change. Never null.
  const std::shared_ptr<const config::ServerConfig>& effective_config() const { return config_; }

  storage::LogDirectories& directories() { return directories_; }
  const storage::LogDirectories& directories() const { return directories_; }
  /// The newest one: while it is applied, some partitions are still as the one before says.
  const std::shared_ptr<const metadata::Image>& image() const { return image_; }
  /// Of image(). Determined only if it lacks a topic, or a replica of this broker.
  ImageOrigin image_origin() const { return origin_; }
  /// Null before connect.
  Replication* replication() { return replication_.get(); }
  const Replication* replication() const { return replication_.get(); }

 private:
  struct Topic {
    std::string name;
    std::vector<std::shared_ptr<Partition>> partitions;  // by index; null: not on this broker
    std::vector<bool> broken;  // its log could not be opened, or is withheld
    std::shared_ptr<TopicTraffic> traffic = std::make_shared<TopicTraffic>();
  };

  /// What a topic's configuration and the brokers' dynamic ones come to.
  struct Effective {
    storage::SharedLogOptions options;
    std::int32_t min_isr = 1;
    config::ThrottledReplicas throttled_leaders, throttled_followers;
    bool is_withheld = false;
  };

  Effective effective(const metadata::Image& image, std::string_view topic);
  void configure(Partition& partition, const Effective& wanted) const;
  std::vector<const Topic*> sorted_topics() const;
  void adopt_broker_configs(const metadata::Image& image);
  runtime::Task<> begin_change();
  void end_change();
  runtime::Task<> apply_changes(std::shared_ptr<const metadata::Image> image);
  runtime::Task<> adopt_recovered(storage::LogKey key);
  runtime::Task<> tell_of_failures();
  runtime::Task<> remove_topic(const metadata::Topic& topic);
  runtime::Task<> apply_topic(const metadata::Image& image, const metadata::TopicChange& change);
  runtime::Task<> apply_partition(const metadata::Topic& topic, PartitionIndex index,
                                  const metadata::Partition* before,
                                  const metadata::Partition& state, const Effective& wanted);
  void admit(const std::shared_ptr<Partition>& partition);
  runtime::Task<> note_evidence(std::shared_ptr<Partition> partition,
                                const metadata::Partition& state);
  runtime::Task<> take_leadership(std::shared_ptr<Partition> partition,
                                  const metadata::Partition& state);
  bool started_clean() const;
  runtime::Task<> remove_partition(Topic& topic, const TopicId& id, std::size_t index, Gone why,
                                   storage::Removal removal);
  runtime::Task<> withhold_partition(Topic& topic, std::size_t index);
  void resign(const std::shared_ptr<Partition>& partition);
  void reconfigure(const metadata::Image& image, const metadata::Topic& topic);

  runtime::Shard& shard_;
  storage::LogDirectories& directories_;
  const config::ServerConfig& static_config_;
  std::shared_ptr<const config::ServerConfig> config_;
  std::optional<Effective> plain_;  // of topics without overrides, under config_
  std::shared_ptr<const metadata::Image> image_;
  ImageOrigin origin_ = ImageOrigin::records;
  std::unordered_map<TopicId, Topic> topics_;
  struct NameHash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, TopicId, NameHash, std::equal_to<>> ids_;
  std::size_t count_ = 0;
  std::vector<PartitionListener*> listeners_;
  std::unique_ptr<Replication> replication_;
  TieredLogs* tiered_ = nullptr;
  ProduceGate produce_gate_;
  bool changing_ = false;  // an image is applied, or a recovered log taken in
  bool stopping_ = false;
  runtime::Event change_ended_;
  runtime::Canceller failures_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
