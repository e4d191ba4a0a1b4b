// SPDX-License-Identifier: Apache-2.0
// Fetch (key 1), versions 4-18. Sessions from 7 (KIP-227), leader epochs from 9 (KIP-320),
// followers serve consumers from 11 (KIP-392), divergence from 12 (KIP-595), topic ids from 13
// (KIP-516), the new leader's address from 16 (KIP-951). A request waits until the partitions it
// names hold min_bytes; bytes are read once, when it is answered, and are the file's own bytes.
#include <algorithm>
#include <chrono>

#include <cairn/base/mutant.hpp>
#include <cairn/partition/fetch_wait.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/transport/request_memory.hpp>

#include "current_leader.hpp"
#include "data.hpp"
#include "fetch_partitions.hpp"
#include "handlers/on_controller.hpp"
#include "partition_reader.hpp"

namespace cairn::broker {
namespace {

using namespace protocol;
using partition::FetchWait;
using partition::Partition;
using replication::FetchAnswer;
using replication::FetchKey;
using replication::FetchSession;
using replication::SessionPartition;
using PartitionData = FetchResponse::PartitionData;

/// So many bytes are read for one request before others on the shard have their turn.
constexpr std::size_t bytes_of_a_turn = std::size_t{1} << 20;

constexpr std::int16_t first_version_with_storage_error = 6;
constexpr std::int16_t first_version_with_session = 7;
constexpr std::int16_t first_version_by_id = 13;
constexpr std::int16_t first_fetch_with_leader = 16;

class Fetch {
 public:
  Fetch(Broker& broker, const RequestContext& context, FetchRequest& request)
      : broker_(broker),
        context_(context),
        request_(request),
        by_id_(context.version >= first_version_by_id),
        reader_(broker, context, request) {}

  runtime::Task<FetchResponse> run() {
    if (auto begun = begin(); !begun) co_return refused(begun.error());
    if (reader_.is_follower()) note_follower();
    co_await wait_for_bytes();
    co_await read();
    co_return std::move(answer_);
  }

 private:
  FetchResponse refused(const Error& error) const { return {.error_code = error.code}; }

  /// Finds out what is to be fetched: the request's partitions, or the session's.
  Result<> begin() {
    FetchPartitions asked =
        partitions_of(request_, by_id_ ? TopicsBy::id : TopicsBy::name, broker_.partitions);
    if (context_.version >= first_version_with_session) {
      session_request_.session_id = request_.session_id;
      session_request_.session_epoch = request_.session_epoch;
    }
    session_request_.reader = {.replica = reader_.replica(),
                               .replica_epoch = BrokerEpoch(request_.replica_state.replica_epoch),
                               .to_log_end = reader_.bound() == storage::ReadBound::log_end,
                               .isolation_level = request_.isolation_level};
    session_request_.uses_topic_ids = by_id_;
    session_request_.answer_before = context_.answer_before;
    if (reader_.is_follower()) note_forgotten(asked.forgotten);
    auto begun = broker_.partitions.fetch_sessions().begin(session_request_, std::move(asked.named),
                                                           asked.forgotten, broker_.now());
    if (!begun) return std::unexpected(begun.error());
    session_ = std::move(*begun);
    session_epoch_ = session_->epoch();
    answer_.session_id = session_->id();
    wanted_.reserve(session_->due().size());
    for (SessionPartition& one : session_->due()) want(one);
    return {};
  }

  std::shared_ptr<Partition> find(const FetchKey& key) const {
    return by_id_ ? broker_.partitions.find(key.topic_id, key.partition)
                  : broker_.partitions.find(key.topic, key.partition);
  }

  /// They go to another session of the follower, which had them until now.
  void note_forgotten(const std::vector<FetchKey>& forgotten) const {
    for (const FetchKey& key : forgotten) {
      if (const auto partition = find(key)) partition->note_followers_at_rest();
    }
  }

  void want(SessionPartition& in_session) {
    in_session.place = wanted_.size();
    FetchedPartition& one =
        wanted_.emplace_back(FetchedPartition{.what = in_session.asked, .in_session = &in_session});
    const FetchKey& key = one.what.key;
    one.partition = find(key);
    if (!one.partition) {
      const partition::PartitionTable& table = broker_.partitions;
      const ErrorCode code =
          by_id_ ? table.why_missing(key) : table.why_missing(key.topic, key.partition);
      one.error = {code, ""};
    }
    reader_.examine(one);
  }

  /// Another request of the session has come: what the session holds is not this one's to touch.
  bool overtaken() const { return session_->epoch() != session_epoch_; }

  /// Partitions that rested are wanted as soon as they move.
  void look_at_moved() {
    for (SessionPartition* moved : session_->take_moved()) {
      const bool known = moved->place < wanted_.size() && wanted_[moved->place].in_session == moved;
      known ? reader_.examine(wanted_[moved->place]) : want(*moved);
    }
  }

  /// What a follower asks for says how far its log reaches. Counted when it asks, not when it is
  /// answered; not while its log diverges, for then its end says nothing of ours (L3).
  void note_follower() {
    for (FetchedPartition& one : wanted_) {
      if (!one.partition || one.error.code != ErrorCode::none) continue;
      if (one.diverging && !MUTANT("L3")) continue;
      const auto noted = one.partition->on_follower_fetch(
          reader_.replica(), {.fetch_offset = one.what.fetch_offset,
                              .follower_log_start = one.what.follower_log_start,
                              .leader_end_before = one.partition->log().log_end(),
                              .at = broker_.now(),
                              .answer_before = context_.answer_before,
                              .broker_epoch = BrokerEpoch(request_.replica_state.replica_epoch)});
      if (!noted) one.error = noted.error();
    }
  }

  /// What there is to answer with, or nothing where something else is to be told at once.
  std::optional<std::uint64_t> available() const {
    std::uint64_t sum = 0;
    for (const FetchedPartition& one : wanted_) {
      if (one.error.code != ErrorCode::none || one.diverging || one.nearer != no_broker ||
          one.far_behind) {
        return std::nullopt;
      }
      sum += one.available;
    }
    return sum;
  }

  std::int64_t most_bytes() const {
    return std::min<std::int64_t>(request_.max_bytes, broker_.config.fetch.max_bytes);
  }

  /// More than an answer may hold is not waited for.
  bool must_answer() const {
    const auto bytes = available();
    const auto least = std::min<std::int64_t>(request_.min_bytes, most_bytes());
    return !bytes || *bytes >= static_cast<std::uint64_t>(std::max<std::int64_t>(least, 0));
  }

  runtime::Task<> wait_for_bytes() {
    // A part of a fetch waits for the others, even if this shard has nothing of the session left.
    const bool is_part = context_.lent.now != nullptr;
    if (request_.max_wait_ms <= 0 || (session_->size() == 0 && !is_part)) co_return;
    if (must_answer()) co_return co_await gather(Duration::zero());
    for (const FetchedPartition& one : wanted_) one.partition->watchers().add(*one.in_session);
    FetchWait wait(*session_);
    AnswerNow* const now = context_.lent.now.get();
    if (now != nullptr) now->wake = [&wait] { wait.wake(); };
    const Instant began = broker_.now();
    const Instant deadline = began + std::chrono::milliseconds(request_.max_wait_ms);
    for (bool in_time = true; in_time && (now == nullptr || !now->said);) {
      in_time = co_await wait.wait_until(broker_.shard.clock(), deadline);
      if (overtaken()) break;
      look_at_moved();
      if (!in_time || !must_answer()) continue;
      co_await gather(broker_.now() - began);
      break;
    }
    if (now != nullptr) now->wake = {};
    context_.note_wait(broker_.now() - began);
  }

  /// A consumer's answer may wait a moment for what is about to come; a follower's never.
  runtime::Task<> gather(Duration waited) {
    if (context_.lent.gather == nullptr || reader_.is_follower()) co_return;
    const auto before = available();
    if (!before || *before == 0 || !context_.lent.gather->should_wait(waited, *before)) co_return;
    if (!co_await broker_.shard.clock().sleep_for(replication::FetchGather::moment)) co_return;
    if (overtaken()) co_return;
    look_at_moved();
    for (FetchedPartition& one : wanted_) reader_.examine(one);
    const auto after = available();
    context_.lent.gather->waited(after && *after > *before);
  }

  /// What the answer may still take. Others are read at the same time, and their share and ours
  /// change with each wait: so what is about to be read counts before it is.
  std::int64_t take_room(std::int64_t bytes, const FetchedPartition& next) {
    const std::int64_t asked = most_bytes();
    if (context_.lent.answer == nullptr) return asked - bytes;
    const auto room = static_cast<std::int64_t>(context_.lent.answer->room());
    const std::int64_t left = (reader_.is_follower() ? asked : std::min(asked, room)) - bytes;
    const auto available = static_cast<std::int64_t>(next.available);
    context_.lent.answer->hold(
        static_cast<std::size_t>(bytes + std::clamp(left, std::int64_t{0}, available)));
    return left;
  }

  runtime::Task<> read() {
    std::int64_t bytes = 0;
    std::size_t in_this_turn = 0;
    std::vector<PartitionData> read;
    read.reserve(wanted_.size());
    for (FetchedPartition& one : wanted_) {
      if (in_this_turn >= bytes_of_a_turn) {
        in_this_turn = 0;
        co_await runtime::let_others();
      }
      const bool may_read = !context_.lent.over_quota;
      const std::int64_t left = may_read ? take_room(bytes, one) : 0;
      read.push_back(co_await reader_.read(one, left, may_read && bytes == 0));
      if (one.error.code != ErrorCode::none) fail_partition(one, read.back());
      const PartitionData& data = read.back();
      if (data.records && !data.records->empty()) {
        const std::size_t size = data.records->size();
        bytes += static_cast<std::int64_t>(size);
        in_this_turn += size;
        if (reader_.is_follower()) {
          one.partition->count_sent(size);
          broker_.traffic.replication_bytes_out.add(static_cast<double>(size));
        } else {
          broker_.traffic.bytes_out.add(static_cast<double>(size));
          one.partition->traffic().bytes_out.add(static_cast<double>(size));
        }
      }
      if (data.error_code != ErrorCode::none) broker_.traffic.failed_fetch_requests.add();
    }
    if (overtaken()) {
      answer_ = refused({ErrorCode::invalid_fetch_session_epoch, ""});
      co_return;
    }
    answer(std::move(read));
  }

  /// Nothing waits here: the session's partitions are those that were read.
  void answer(std::vector<PartitionData> read) {
    const bool is_full = session_->id() == 0;
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
      FetchedPartition& one = wanted_[i];
      const FetchAnswer told{.has_records = read[i].records && !read[i].records->empty(),
                             .diverging = one.diverging.has_value(),
                             .redirects = one.nearer != no_broker,
                             .error = read[i].error_code,
                             .high_watermark = Offset(read[i].high_watermark),
                             .log_start = Offset(read[i].log_start_offset)};
      const bool tell = FetchSession::must_answer(one.in_session->asked, told);
      if (is_full || tell) put(one.what.key, std::move(read[i]));
      if (told.has_records) {
        session_->served(*one.in_session);
      } else if ((!is_full || opens_session()) && reader_.is_all_told(one, told)) {
        one.partition->watchers().add(*one.in_session);
        session_->rest(*one.in_session);
      }
    }
    if (opens_session()) {
      answer_.session_id =
          broker_.partitions.fetch_sessions().keep(session_, broker_.shard.random(), broker_.now());
    }
  }

  bool opens_session() const {
    return session_request_.session_epoch == replication::FetchSessions::initial_epoch;
  }

  void fail_partition(const FetchedPartition& one, PartitionData& data) {
    data.error_code = one.error.code;
    if (data.error_code == ErrorCode::kafka_storage_error &&
        context_.version < first_version_with_storage_error) {
      data.error_code = ErrorCode::not_leader_or_follower;  // they would not try again
    }
    data.high_watermark = data.last_stable_offset = data.log_start_offset = -1;
    data.records.emplace();
    data.aborted_transactions.reset();
    if (context_.version >= first_fetch_with_leader &&
        (one.error.code == ErrorCode::not_leader_or_follower ||
         one.error.code == ErrorCode::fenced_leader_epoch)) {
      name_leader(broker_, context_, one.what.key, answer_, data);
    }
  }

  void put(const FetchKey& key, PartitionData data) {
    auto& topics = answer_.responses;
    const bool same = !topics.empty() && (by_id_ ? topics.back().topic_id == key.topic_id
                                                 : topics.back().topic == key.topic);
    if (!same) {
      auto& topic = topics.emplace_back();
      topic.topic = key.topic;
      topic.topic_id = key.topic_id;
    }
    topics.back().partitions.push_back(std::move(data));
  }

  Broker& broker_;
  const RequestContext& context_;
  FetchRequest& request_;
  bool by_id_;
  PartitionReader reader_;
  replication::FetchSessionRequest session_request_;
  std::shared_ptr<FetchSession> session_;
  std::int32_t session_epoch_ = 0;
  std::vector<FetchedPartition> wanted_;
  FetchResponse answer_;
};

}  // namespace

runtime::Task<FetchResponse> handle(Broker& broker, const RequestContext& context,
                                    FetchRequest request) {
  if (context.caller
          .on_controller_listener) {  // the metadata log, for the quorum and its observers
    auto asked =
        ask_controller(broker, &controller::Controller::fetch, std::move(request), context.version);
    co_return co_await std::move(asked);
  }
  broker.traffic.fetch_requests.add();
  Fetch fetch(broker, context, request);
  co_return co_await fetch.run();
}

}  // namespace cairn::broker
