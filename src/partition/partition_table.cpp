// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/replication.hpp>
#include <cairn/partition/tiered_logs.hpp>

#include "remote_log.hpp"
#include "replica_removal.hpp"

namespace cairn::partition {

using metadata::ResourceType;
using runtime::Task;

PartitionTable::PartitionTable(runtime::Shard& shard, storage::LogDirectories& directories,
                               const config::ServerConfig& config)
    : shard_(shard),
      directories_(directories),
      static_config_(config),
      config_(std::make_shared<const config::ServerConfig>(config)),
      tasks_(shard.context()) {}

PartitionTable::~PartitionTable() = default;

void PartitionTable::connect(runtime::Network& network, ControllerChannel& controller,
                             std::shared_ptr<ReplicationThrottles> throttles) {
  if (!throttles) throttles = std::make_shared<ReplicationThrottles>();
  replication_ = std::make_unique<Replication>(shard_, network, controller, static_config_,
                                               std::move(throttles));
  replication_->fetchers().save_log_starts_with([this] { return directories_.write_log_starts(); });
  replication_->open_history(directories_.environment(), directories_.metadata_path());
  replication_->fetchers().watch(directories_.directory_failed());
}

// ---- images ----

Task<storage::StartResult<>> PartitionTable::load(std::shared_ptr<const metadata::Image> image) {
  adopt_broker_configs(*image);
  const storage::KnownLogs known = [this, image](
                                       const TopicPartition& partition,
                                       const TopicId& id) -> std::optional<storage::KnownLog> {
    const metadata::Topic* topic = MUTANT("L37") ? image->topic(partition.topic) : image->topic(id);
    if (topic == nullptr || topic->name != partition.topic) return std::nullopt;
    const metadata::Partition* state = topic->partition(partition.partition);
    if (state == nullptr || !state->has_replica(static_config_.node_id)) return std::nullopt;
    return storage::KnownLog{.options = effective(*image, topic->name).options,
                             .directory = state->directory_of(static_config_.node_id),
                             .only_copy = state->replicas.size() == 1};
  };
  directories_.on_recovered([this](const storage::LogKey& key) {
    if (!stopping_) tasks_.spawn(adopt_recovered(key));
  });
  directories_.on_retained([this](const storage::PartitionLog& log) {
    const auto partition = find(log.partition().topic, log.partition().partition);
    if (partition) partition->watchers().on_move(replication::Moved::told_later);
  });
  directories_.environment().on_corruption = [this](const storage::PartitionLog& log) {
    const auto partition = find(log.partition().topic, log.partition().partition);
    if (partition && replication_ && !stopping_) replication_->repairs().submit(partition);
  };
  directories_.environment().has_replica_behind = [this](const storage::PartitionLog& log) {
    return image_ == nullptr || has_replica_behind(*image_, log.partition());
  };
  tasks_.spawn(tell_of_failures(), failures_);
  co_return co_await directories_.load(known, image);
}

/// Those that fetch from a directory that has failed are told so, though nothing moves there any
/// more.
Task<> PartitionTable::tell_of_failures() {
  while (co_await directories_.directory_failed().wait()) {
    for_each([](const std::shared_ptr<Partition>& partition) {
      if (!partition->log().healthy()) partition->watchers().on_move(replication::Moved::state);
    });
  }
}

/// The log of a partition that the image knows is ready at last, or will never be.
Task<> PartitionTable::adopt_recovered(storage::LogKey key) {
  co_await begin_change();
  if (image_ && !stopping_) {
    const std::shared_ptr<const metadata::Image> image = image_;
    const metadata::Topic* topic = image->topic(key.topic);
    const metadata::Partition* state = topic ? topic->partition(key.partition) : nullptr;
    if (state) {
      const Effective wanted = effective(*image, topic->name);
      co_await apply_partition(*topic, key.partition, nullptr, *state, wanted);
    }
  }
  end_change();
}

Task<> PartitionTable::begin_change() {
  while (changing_) {
    if (!co_await change_ended_.wait()) break;
  }
  changing_ = true;
}

void PartitionTable::end_change() {
  changing_ = false;
  change_ended_.set_one();
}

Task<> PartitionTable::apply(std::shared_ptr<const metadata::Image> image) {
  co_await begin_change();
  co_await apply_changes(std::move(image));
  end_change();
}

Task<> PartitionTable::apply_changes(std::shared_ptr<const metadata::Image> image) {
  if (replication_) replication_->adopt(image);
  // Whoever is woken by a change, for another leads now, looks here for who that is.
  const std::shared_ptr<const metadata::Image> before = std::exchange(image_, image);
  const metadata::Changes changes = metadata::difference(before.get(), *image);
  bool brokers_changed = false;
  const std::string self = fmt::format("{}", static_config_.node_id);
  for (const metadata::ConfigResource& resource : changes.configs) {
    brokers_changed |=
        resource.type == ResourceType::broker && (resource.name.empty() || resource.name == self);
    if (directories_.share().is_first()) log_invalid_deletion_settings(*image, resource);
  }
  if (brokers_changed) adopt_broker_configs(*image);
  origin_ = ImageOrigin::records;
  const auto drops = [this](const metadata::TopicChange& change) {
    return drops_replica(change, static_config_.node_id);
  };
  if (std::ranges::any_of(changes.topics, drops)) {
    origin_ = co_await origin_after(before->offset, directories_);
  }
  for (const metadata::TopicChange& change : changes.topics) {
    if (change.after == nullptr) {
      co_await remove_topic(*change.before);
    } else {
      co_await apply_topic(*image, change);
    }
  }
  if (brokers_changed) {
    for (const auto& [id, topic] : topics_) {
      if (const metadata::Topic* now = image->topic(id)) reconfigure(*image, *now);
    }
  }
  if (replication_) {
    const std::vector<metadata::PartitionId> ordered = replication_->handovers().take_ordered();
    for (const auto& [topic, index] : ordered) {
      if (const auto partition = find(topic, index)) replication_->handovers().consider(partition);
    }
    replication_->review_strays(directories_.environment());
  }
  // Its leaderships have gone with this image: whoever waits hears who has them.
  if (!image->is_active(static_config_.node_id)) produce_gate_.open();
}

void PartitionTable::adopt_broker_configs(const metadata::Image& image) {
  const auto own = image.overrides(ResourceType::broker, fmt::format("{}", static_config_.node_id));
  const auto all = image.overrides(ResourceType::broker, "");
  config_ = std::make_shared<const config::ServerConfig>(
      config::with_dynamic(static_config_, *own, *all));
  plain_.reset();
  directories_.configure(*config_);
  if (replication_) replication_->configure(config_->replica);
  if (tiered_ != nullptr) tiered_->configure(config::remote_limits(*config_));
}

PartitionTable::Effective PartitionTable::effective(const metadata::Image& image,
                                                    std::string_view topic) {
  const auto overrides = image.overrides(ResourceType::topic, topic);
  if (overrides->empty() && plain_) return *plain_;
  const config::TopicConfig config = config::topic_config(*config_, *overrides);
  storage::LogOptions options = storage::log_options(config, config_->log.producer_id_expiration);
  options.tiering = config::topic_tiering(*config_, *overrides);
  // A broker's default can become "compact" later, but uploaded segments must not change.
  if (options.tiering.is_enabled) options.cleaning.compact = false;
  Effective effective{.options = options,
                      .min_isr = config.min_insync_replicas,
                      .throttled_leaders = config.throttled_leaders,
                      .throttled_followers = config.throttled_followers,
                      .is_withheld = options.tiering.is_enabled && tiered_ == nullptr};
  if (overrides->empty()) plain_ = effective;
  return effective;
}

void PartitionTable::configure(Partition& partition, const Effective& wanted) const {
  const std::int32_t index = partition.id().partition.value();
  const std::int32_t self = static_config_.node_id.value();
  partition.configure(wanted.options, wanted.min_isr,
                      {.leader = wanted.throttled_leaders.contains(index, self),
                       .follower = wanted.throttled_followers.contains(index, self)});
  if (tiered_ != nullptr) tiered_->track(partition.shared_from_this());
}

Task<> PartitionTable::remove_topic(const metadata::Topic& topic) {
  const auto found = topics_.find(topic.id);
  if (found == topics_.end()) co_return;
  for (std::size_t i = 0; i < found->second.partitions.size(); ++i) {
    co_await remove_partition(found->second, topic.id, i, Gone::deleted, removal_of_topic(origin_));
  }
  if (const auto name = ids_.find(topic.name); name != ids_.end() && name->second == topic.id) {
    ids_.erase(name);
  }
  topics_.erase(topic.id);
  co_await directories_.forget_removed();
}

Task<> PartitionTable::apply_topic(const metadata::Image& image,
                                   const metadata::TopicChange& change) {
  const metadata::Topic& topic = *change.after;
  const auto count = static_cast<std::size_t>(topic.partition_count());
  Topic& local = topics_[topic.id];
  local.name = topic.name;
  ids_[topic.name] = topic.id;
  if (local.partitions.size() < count) {
    local.partitions.resize(count);
    local.broken.resize(count);
  }
  const Effective wanted = effective(image, topic.name);
  for (std::size_t i = 0; i < count; ++i) {
    const PartitionIndex index(static_cast<std::int32_t>(i));
    if (!directories_.share().owns(topic.name, index)) continue;
    const metadata::Partition* now = topic.partition(index);
    const metadata::Partition* before = change.before ? change.before->partition(index) : nullptr;
    const bool is_settled = !local.broken[i] && !wanted.is_withheld;
    if (now == nullptr || (before != nullptr && *before == *now && is_settled)) continue;
    co_await apply_partition(topic, index, before, *now, wanted);
  }
  if (change.config_changed) reconfigure(image, topic);
}

Task<> PartitionTable::apply_partition(const metadata::Topic& topic, PartitionIndex index,
                                       const metadata::Partition* before,
                                       const metadata::Partition& state, const Effective& wanted) {
  Topic& local = topics_[topic.id];
  const auto i = static_cast<std::size_t>(index.value());
  const BrokerId self = static_config_.node_id;
  if (!state.has_replica(self)) {
    const auto agreed_in =
        local.partitions[i] ? local.partitions[i]->last_agreed_epoch() : std::nullopt;
    co_await remove_partition(local, topic.id, i, Gone::elsewhere,
                              removal_of_replica(self, before, state, agreed_in, origin_));
    co_await directories_.forget_removed();
    co_return;
  }
  if (wanted.is_withheld) co_return co_await withhold_partition(local, i);
  if (local.partitions[i] == nullptr) {
    // adopt_recovered() comes back to it.
    if (directories_.recovering({topic.id, index})) co_return;
    auto log = directories_.create({topic.id, index}, {topic.name, index}, wanted.options,
                                   state.directory_of(self));
    local.broken[i] = !log.has_value();
    if (!log) {
      logging::error("cannot open the log partition={}-{} error={} reason=\"{}\"", topic.name,
                     index, to_string(log.error().code), log.error().why);
      co_return;
    }
    local.partitions[i] =
        std::make_shared<Partition>(shard_, topic.id, std::move(*log), local.traffic);
    admit(local.partitions[i]);
    configure(*local.partitions[i], wanted);
    ++count_;
  }
  const std::shared_ptr<Partition> partition = local.partitions[i];
  // One that had to begin anew: who leads is known now, and so it may have its place.
  if (state.directory_of(self) == metadata::lost_directory) {
    directories_.report_later({topic.id, index});
  }
  if (state.leader != self) {
    const bool led = partition->leads();
    partition->follow(state.leader, state.leader_epoch);
    if (led) resign(partition);
    if (!state.in_isr(self)) partition->watchers().on_move(replication::Moved::state);
  } else {
    co_await take_leadership(partition, state);
  }
  co_await note_evidence(partition, state);
}

Task<> PartitionTable::take_leadership(std::shared_ptr<Partition> partition,
                                       const metadata::Partition& state) {
  if (RemoteLog* const remote = partition->remote()) {
    auto apply_again = [this,
                        key = storage::LogKey{partition->topic_id(), partition->id().partition}] {
      if (!stopping_) tasks_.spawn(adopt_recovered(key));
    };
    if (!remote->resumption.may_lead(state.leader_epoch, std::move(apply_again))) co_return;
  }
  const bool new_epoch = !partition->leads() || partition->leader_epoch() != state.leader_epoch;
  replication::Leadership leadership{
      .self = static_config_.node_id,
      .leader_epoch = state.leader_epoch,
      .partition_epoch = state.partition_epoch,
      .replicas = state.replicas,
      .isr = state.isr,
      .adding = state.adding_replicas.size(),
      .reassigning = !state.adding_replicas.empty() || !state.removing_replicas.empty(),
      .factor = metadata::factor_for_leader(*image_, state)};
  const auto leads = co_await partition->lead(std::move(leadership));
  if (!leads) {
    logging::error("cannot become leader partition={} epoch={} error={} reason=\"{}\"",
                   partition->id(), state.leader_epoch, to_string(leads.error().code),
                   leads.error().why);
    resign(partition);
    co_return;
  }
  if (replication_) replication_->handovers().consider(partition);
  if (!new_epoch) co_return;
  if (tiered_ != nullptr) tiered_->track(partition);
  for (PartitionListener* listener : listeners_)
    listener->on_leading(partition, state.leader_epoch);
}

Task<> PartitionTable::remove_partition(Topic& topic, const TopicId& id, std::size_t index,
                                        Gone why, storage::Removal removal) {
  const std::shared_ptr<Partition> partition = std::exchange(topic.partitions[index], nullptr);
  topic.broken[index] = false;
  const PartitionIndex number(static_cast<std::int32_t>(index));
  if (partition != nullptr) {
    --count_;
    resign(partition);
    co_await partition->retire(why);
  } else if (!directories_.recovering({id, number}) && !directories_.find({id, number})) {
    co_return;
  }
  // Without a partition, too: the log recovers, or is ready and adopt_recovered() waits its turn.
  const auto removed = co_await directories_.remove({id, number}, removal);
  if (!removed) {
    logging::warn("cannot delete a removed replica from disk partition={}-{} reason=\"{}\"",
                  topic.name, number, removed.error().why);
  }
}

/// The log stays on disk as it is, and the replica is offline until the broker has a store, or
/// the topic needs none.
Task<> PartitionTable::withhold_partition(Topic& topic, std::size_t index) {
  if (!topic.broken[index]) {
    logging::error(
        "partition {}-{} has remote.storage.enable=true, and this broker has no remote storage: it "
        "neither leads nor follows the partition. Set cairn.remote.storage.url and restart it, or "
        "move the replica (`cairn cluster reassign`)",
        topic.name, index);
  }
  topic.broken[index] = true;
  const std::shared_ptr<Partition> partition = std::exchange(topic.partitions[index], nullptr);
  if (partition == nullptr) co_return;
  --count_;
  resign(partition);
  co_await partition->retire(Gone::elsewhere);
}

void PartitionTable::resign(const std::shared_ptr<Partition>& partition) {
  for (PartitionListener* listener : listeners_) listener->on_resigned(partition);
}

void PartitionTable::reconfigure(const metadata::Image& image, const metadata::Topic& topic) {
  const auto found = topics_.find(topic.id);
  if (found == topics_.end()) return;
  const Effective wanted = effective(image, topic.name);
  PartitionIndex index(0);
  for (const auto& partition : found->second.partitions) {
    if (partition != nullptr) {
      configure(*partition, wanted);
    } else if (const auto log = directories_.find({topic.id, index}); log && !MUTANT("X6")) {
      log->configure(wanted.options);  // retention also applies to a withheld log
    }
    index = PartitionIndex(index.value() + 1);
  }
}

Task<> PartitionTable::finish_appends(Duration limit) {
  runtime::Clock& clock = shard_.clock();
  const Instant deadline = clock.now() + limit;
  co_await produce_gate_.close(clock, deadline);
  // With acks=1 nobody waits for the followers; they get the records all the same.
  std::vector<std::shared_ptr<Partition>> behind;
  for_each([&](const std::shared_ptr<Partition>& partition) {
    if (!partition->is_committed(partition->log().log_end() - 1)) behind.push_back(partition);
  });
  for (const std::shared_ptr<Partition>& partition : behind) {
    const Offset last = partition->log().log_end() - 1;
    (void)co_await partition->wait_committed(last, partition->leader_epoch(), deadline);
  }
}

Task<> PartitionTable::stop() {
  stopping_ = true;
  directories_.environment().on_corruption = nullptr;
  directories_.environment().has_replica_behind = [](const storage::PartitionLog&) { return true; };
  failures_.cancel();
  co_await tasks_.join();
  if (replication_) co_await replication_->stop();
  std::vector<std::shared_ptr<Partition>> all;
  for_each([&all](const std::shared_ptr<Partition>& partition) { all.push_back(partition); });
  // All of them first: they wait for each other's turn, and would flush to the last one by one.
  for (const std::shared_ptr<Partition>& partition : all) partition->end_flushes();
  for (const std::shared_ptr<Partition>& partition : all) co_await partition->stop();
}

// ---- look-up ----

std::shared_ptr<Partition> PartitionTable::find(const TopicId& topic, PartitionIndex index) const {
  const auto found = topics_.find(topic);
  const auto i = static_cast<std::size_t>(index.value());  // a negative index is out of range
  if (found == topics_.end() || i >= found->second.partitions.size()) return nullptr;
  return found->second.partitions[i];
}

std::shared_ptr<Partition> PartitionTable::find(std::string_view topic,
                                                PartitionIndex index) const {
  const auto id = ids_.find(topic);
  return id == ids_.end() ? nullptr : find(id->second, index);
}

ErrorCode PartitionTable::why_missing(const TopicId& topic, PartitionIndex index) const {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return ErrorCode::unknown_topic_id;
  const auto i = static_cast<std::size_t>(index.value());
  if (i >= found->second.partitions.size()) return ErrorCode::unknown_topic_or_partition;
  if (found->second.broken[i]) return ErrorCode::kafka_storage_error;
  directories_.prioritize_recovery({topic, index});
  return ErrorCode::not_leader_or_follower;
}

ErrorCode PartitionTable::why_missing(std::string_view topic, PartitionIndex index) const {
  const auto id = ids_.find(topic);
  return id == ids_.end() ? ErrorCode::unknown_topic_or_partition : why_missing(id->second, index);
}

ErrorCode PartitionTable::why_missing(const replication::FetchKey& key) const {
  if (key.topic.empty() || topics_.contains(key.topic_id)) {
    return why_missing(key.topic_id, key.partition);
  }
  return find(key.topic, key.partition) ? ErrorCode::inconsistent_topic_id
                                        : why_missing(key.topic, key.partition);
}

const std::string* PartitionTable::name_of(const TopicId& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? nullptr : &found->second.name;
}

/// In order of name, so that what is done to all of them replays.
std::vector<const PartitionTable::Topic*> PartitionTable::sorted_topics() const {
  std::vector<const Topic*> sorted;
  sorted.reserve(ids_.size());
  for (const auto& [name, id] : ids_) sorted.push_back(&topics_.at(id));
  std::ranges::sort(sorted, {}, &Topic::name);
  return sorted;
}

void PartitionTable::for_each(
    const std::function<void(const std::shared_ptr<Partition>&)>& visit) const {
  for (const Topic* topic : sorted_topics()) {
    for (const auto& partition : topic->partitions) {
      if (partition != nullptr) visit(partition);
    }
  }
}

void PartitionTable::for_each_topic(
    const std::function<void(const std::string&, const TopicTraffic&)>& visit) const {
  for (const Topic* topic : sorted_topics()) visit(topic->name, *topic->traffic);
}

std::size_t PartitionTable::broken_count() const {
  std::size_t broken = 0;
  for (const auto& [id, topic] : topics_) {
    broken += static_cast<std::size_t>(std::ranges::count(topic.broken, true));
  }
  return broken;
}

}  // namespace cairn::partition
