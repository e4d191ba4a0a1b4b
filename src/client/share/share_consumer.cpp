// SPDX-License-Identifier: Apache-2.0
// A share consumer fetches only while poll() waits, so that it holds no locks on records that the
// application has not requested yet. Fetches from other brokers that return later are kept for the
// next poll().
#include <cairn/base/required.hpp>
#include <cairn/client/share_consumer.hpp>

#include "consumer/record_stream.hpp"
#include "share_membership.hpp"
#include "share_session.hpp"

namespace cairn::client {

class ShareConsumer::Member {
 public:
  Member(runtime::Shard& shard, runtime::Network& network, ClientOptions client_options,
         ShareOptions share_options)
      : options(std::move(share_options)),
        cluster(shard, network, std::move(client_options)),
        membership(cluster, options, changed),
        tasks_(shard.context()) {}

  runtime::Task<Result<std::vector<SharedRecords>>> poll(Instant deadline);
  void wakeup() {
    is_woken_ = true;
    changed.set();
  }
  bool is_fetching() const;
  Result<> acknowledge(const TopicPartition& partition, Offset offset, Acknowledge type);
  runtime::Task<Result<>> commit(ShareSession::Ending ending);
  runtime::Task<Result<>> keep_locks();
  runtime::Task<Result<>> close();

  const ShareOptions options;
  Cluster cluster;
  runtime::Event changed;  // poll() has something to do
  ShareMembership membership;
  std::optional<Error> retried_failure;

 private:
  using PartitionData = protocol::ShareFetchResponse::PartitionData;
  struct Source {
    std::unique_ptr<ShareSession> session;
    bool is_busy = false;
  };
  /// Where the acknowledgement of a record goes.
  struct Lock {
    BrokerId broker;
    TopicId topic;
    Instant expires;
  };

  std::map<BrokerId, group::PartitionSet> by_leader() const;
  void start_fetches();
  runtime::Task<> fetch(BrokerId broker, group::PartitionSet partitions);
  /// Returns whether the next fetch should wait.
  bool take(BrokerId broker, const ShareSession::Fetched& fetched);
  Result<> take_records(const Lock& lock, const TopicPartition& partition,
                        const PartitionData& data, const std::shared_ptr<const void>& frame);

  std::map<BrokerId, Source> sources_;
  std::vector<SharedRecords> fetched_;
  std::map<TopicPartition, std::map<Offset, Lock>> locks_;  // of records not acknowledged yet
  Instant next_sweep_{};                                    // of expired locks
  Duration lock_duration_{};
  std::optional<Error> failure_;
  bool is_woken_ = false;
  runtime::TaskGroup tasks_;
};

/// Partitions without a known leader are under no_broker.
std::map<BrokerId, group::PartitionSet> ShareConsumer::Member::by_leader() const {
  std::map<BrokerId, group::PartitionSet> leaders;
  for (const group::PartitionId& id : membership.assignment()) {
    const std::string* name = cluster.metadata().name_of(id.topic);
    leaders[name ? cluster.metadata().leader({*name, PartitionIndex(id.index)}) : no_broker]
        .push_back(id);
  }
  return leaders;
}

bool ShareConsumer::Member::is_fetching() const {
  const auto leaders = by_leader();
  return !leaders.empty() && std::ranges::all_of(leaders, [this](const auto& leader) {
    const auto source = sources_.find(leader.first);
    return source != sources_.end() && source->second.session->is_open();
  });
}

void ShareConsumer::Member::start_fetches() {
  auto leaders = by_leader();
  if (leaders.erase(no_broker) > 0) cluster.mark_stale();
  // A broker without assigned partitions gets one more request, which empties its session.
  for (const auto& [broker, source] : sources_) {
    const ShareSession& session = *source.session;
    if (session.has_partitions() || session.has_acknowledgements()) leaders[broker];
  }
  for (auto& [broker, partitions] : leaders) {
    Source& source = sources_[broker];
    if (!source.session) {
      source.session =
          std::make_unique<ShareSession>(cluster, options, membership.member_id(), broker);
    }
    if (!std::exchange(source.is_busy, true)) tasks_.spawn(fetch(broker, std::move(partitions)));
  }
}

runtime::Task<> ShareConsumer::Member::fetch(BrokerId broker, group::PartitionSet partitions) {
  ShareSession& session = *sources_[broker].session;
  bool pauses = true;
  if (partitions.empty() && !session.is_open()) {
    co_await session.acknowledge(ShareSession::Ending::stays_open);  // fails those that are pending
  } else if (const auto fetched = co_await session.fetch(std::move(partitions)); fetched) {
    pauses = take(broker, *fetched);
  } else {
    const ErrorCode code = fetched.error().code;
    if (!passes(code)) failure_ = fetched.error();
    cluster.mark_stale();
  }
  changed.set();
  if (pauses) co_await cluster.shard().clock().sleep_for(cluster.options().retry_backoff);
  sources_[broker].is_busy = false;
  changed.set();
}

bool ShareConsumer::Member::take(BrokerId broker, const ShareSession::Fetched& fetched) {
  bool has_error = false, has_records = false;
  lock_duration_ = milliseconds(fetched.response.acquisition_lock_timeout_ms);
  for (const auto& topic : fetched.response.responses) {
    const std::string* name = cluster.metadata().name_of(topic.topic_id);
    for (const PartitionData& data : topic.partitions) {
      if (data.error_code != ErrorCode::none) {
        has_error = true;
        cluster.mark_stale();
        // Kafka reports a share partition that is not initialized yet as an unknown error.
        const bool may_pass =
            passes(data.error_code) || data.error_code == ErrorCode::unknown_server_error;
        (may_pass ? retried_failure : failure_) = error_of(data.error_code);
      } else if (name != nullptr && !data.acquired_records.empty()) {
        has_records = true;
        const auto taken =
            take_records({broker, topic.topic_id, cluster.now() + lock_duration_},
                         {*name, PartitionIndex(data.partition_index)}, data, fetched.frame);
        if (!taken) failure_ = taken.error();
      }
    }
  }
  return has_error && !has_records;
}

/// Whole batches are sent, but only the records in the acquired ranges belong to this member.
Result<> ShareConsumer::Member::take_records(const Lock& lock, const TopicPartition& partition,
                                             const PartitionData& data,
                                             const std::shared_ptr<const void>& frame) {
  constexpr std::int8_t gap = 0;
  RecordStream stream(data.records.view(), frame,
                      Offset(data.acquired_records.front().first_offset), {},
                      {.check_crcs = options.check_crcs});
  std::map<Offset, Lock>& locks = locks_[partition];
  ShareSession& session = *sources_[lock.broker].session;
  auto range = data.acquired_records.begin();
  Offset next(range->first_offset);  // the first acquired offset that was not seen yet
  const auto advance = [&] {
    if (++next <= Offset(range->last_offset) || ++range == data.acquired_records.end()) return;
    next = Offset(range->first_offset);
  };
  const auto skip_to = [&](Offset offset) {
    for (; range != data.acquired_records.end() && next < offset; advance()) {
      session.add({lock.topic, data.partition_index}, next, gap);
    }
  };
  while (!stream.finished() && range != data.acquired_records.end()) {
    PolledRecords read{.partition = partition,
                       .records = {},
                       .next_offset = {},
                       .high_watermark = no_offset,
                       .backing = {}};
    TRY(stream.next(SIZE_MAX, read));
    const std::vector<record::RecordView> records = std::exchange(read.records, {});
    bool begins_part = true;
    for (const record::RecordView& record : records) {
      skip_to(record.offset);
      if (range == data.acquired_records.end() || record.offset < next) continue;
      if (std::exchange(begins_part, false) ||
          fetched_.back().delivery_count != range->delivery_count) {
        fetched_.push_back({read, range->delivery_count});
      }
      fetched_.back().records.push_back(record);
      locks[record.offset] = lock;
      advance();
    }
  }
  skip_to(stream.position());
  return {};
}

runtime::Task<Result<std::vector<SharedRecords>>> ShareConsumer::Member::poll(Instant deadline) {
  if (cluster.now() >= next_sweep_) {  // bounds the memory of records that are never acknowledged
    next_sweep_ = cluster.now() + minutes(1);
    for (auto& [partition, locks] : locks_) {
      std::erase_if(locks, [this](const auto& one) {
        return one.second.expires + minutes(10) < cluster.now();
      });
    }
  }
  while (true) {
    if (!fetched_.empty()) co_return std::exchange(fetched_, {});
    if (auto failure = membership.take_failure()) co_return std::unexpected(*std::move(failure));
    if (failure_) co_return std::unexpected(required(std::exchange(failure_, std::nullopt)));
    const bool is_cancelled = co_await runtime::cancelled();
    if (std::exchange(is_woken_, false) || is_cancelled) break;
    start_fetches();
    if (cluster.now() >= deadline) break;
    // New metadata does not set `changed`.
    const Instant next_look =
        is_fetching() ? deadline : cluster.now() + cluster.options().retry_backoff;
    co_await changed.wait_until(cluster.shard().clock(), std::min(deadline, next_look));
    if (fetched_.empty() && !failure_ && cluster.now() >= deadline) break;
  }
  co_return std::vector<SharedRecords>();
}

Result<> ShareConsumer::Member::acknowledge(const TopicPartition& partition, Offset offset,
                                            Acknowledge type) {
  const auto locks = locks_.find(partition);
  if (locks == locks_.end() || !locks->second.contains(offset)) {
    return fail(ErrorCode::invalid_record_state,
                "the record was not returned by poll(), or is acknowledged already");
  }
  Lock& lock = locks->second[offset];
  sources_[lock.broker].session->add({lock.topic, partition.partition.value()}, offset,
                                     std::to_underlying(type));
  if (type == Acknowledge::renew) {
    lock.expires = cluster.now() + lock_duration_;
  } else {
    locks->second.erase(offset);
  }
  return {};
}

runtime::Task<Result<>> ShareConsumer::Member::commit(ShareSession::Ending ending) {
  std::vector<runtime::Task<>> requests;
  for (const auto& [broker, source] : sources_) {
    if (source.session->needs_commit() || ending == ShareSession::Ending::closes) {
      requests.push_back(source.session->acknowledge(ending));
    }
  }
  if (!requests.empty()) co_await runtime::do_all(cluster.shard().context(), std::move(requests));
  Result<> result;
  for (const auto& [broker, source] : sources_) {
    if (auto failure = source.session->take_failure())
      result = std::unexpected(*std::move(failure));
  }
  co_return result;
}

/// Brokers before Kafka 4.2 reject a renewal, so none is sent while the records may still be
/// acknowledged in time.
runtime::Task<Result<>> ShareConsumer::Member::keep_locks() {
  const Instant now = cluster.now();
  std::vector<std::pair<TopicPartition, Offset>> held;
  bool is_due = false;
  for (const auto& [partition, locks] : locks_) {
    for (const auto& [offset, lock] : locks) {
      if (lock.expires <= now) continue;
      held.emplace_back(partition, offset);
      is_due = is_due || lock.expires - now < lock_duration_ / 3;
    }
  }
  if (!is_due) co_return Result<>();
  for (const auto& [partition, offset] : held) {
    CO_TRY(acknowledge(partition, offset, Acknowledge::renew));
  }
  co_return co_await commit(ShareSession::Ending::stays_open);
}

runtime::Task<Result<>> ShareConsumer::Member::close() {
  const Result<> committed = co_await commit(ShareSession::Ending::closes);
  tasks_.cancel();
  co_await tasks_.join();
  co_await membership.close();
  co_await cluster.stop();
  co_return committed;
}

// ---- the interface ----

ShareConsumer::ShareConsumer(runtime::Shard& shard, runtime::Network& network,
                             ClientOptions client_options, ShareOptions share_options)
    : state_(std::make_unique<Member>(shard, network, std::move(client_options),
                                      std::move(share_options))) {}

ShareConsumer::~ShareConsumer() = default;

Result<> ShareConsumer::subscribe(std::vector<std::string> topics) {
  if (state_->options.group_id.empty()) {
    return fail(ErrorCode::invalid_group_id, "a share consumer needs a group_id");
  }
  if (topics.empty()) return fail(ErrorCode::invalid_request, "a subscription needs a topic");
  if (state_->options.max_poll_records <= 0) return invalid("max_poll_records must be positive");
  state_->membership.subscribe(std::move(topics));
  return {};
}

runtime::Task<Result<std::vector<SharedRecords>>> ShareConsumer::poll(Duration timeout) {
  return state_->poll(state_->cluster.now() + std::min<Duration>(timeout, std::chrono::years(1)));
}

void ShareConsumer::wakeup() { state_->wakeup(); }
bool ShareConsumer::is_fetching() const { return state_->is_fetching(); }
std::optional<Error> ShareConsumer::take_retried_failure() {
  return std::exchange(state_->retried_failure, std::nullopt);
}

Result<> ShareConsumer::acknowledge(const TopicPartition& partition, Offset offset,
                                    Acknowledge type) {
  return state_->acknowledge(partition, offset, type);
}

runtime::Task<Result<>> ShareConsumer::commit() {
  return state_->commit(ShareSession::Ending::stays_open);
}
runtime::Task<Result<>> ShareConsumer::keep_locks() { return state_->keep_locks(); }
runtime::Task<Result<>> ShareConsumer::close() { return state_->close(); }
Cluster& ShareConsumer::cluster() { return state_->cluster; }

}  // namespace cairn::client
