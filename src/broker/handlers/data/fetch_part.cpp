// SPDX-License-Identifier: Apache-2.0
#include "fetch_part.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>
#include <cairn/partition/partition_table.hpp>

#include "current_leader.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {

using replication::FetchKey;
using replication::FetchSession;
using replication::SessionPartition;

namespace {

/// A request yields to other tasks on the shard after it has read this many bytes.
constexpr std::size_t bytes_before_yield = std::size_t{1} << 20;
/// In a ReadRank: partitions that returned records come after those that the same request added.
constexpr std::uint64_t after_all_named = std::uint64_t{1} << 32;

constexpr std::int16_t first_version_with_storage_error = 6;
constexpr std::int16_t first_fetch_with_leader = 16;

}  // namespace

FetchPart::FetchPart(const FetchCall& call, ShardFetch& shard)
    : call_(call),
      shard_(shard),
      broker_(*shard.broker),
      reader_(broker_, call.context, call.request),
      reader_id_(status::reader_id(call.context.caller.client_id, call.context.caller.host)) {
  begin_session();
  if (is_overtaken()) return;
  want_due();
  if (reader_.is_follower()) note_follower();
}

/// A later request of the session may have become the listener.
FetchPart::~FetchPart() {
  if (session_->listener() == this) session_->set_listener(nullptr);
}

void FetchPart::begin_session() {
  const replication::FetchReader reader{
      .replica = reader_.replica(),
      .replica_epoch = BrokerEpoch(call_.request.replica_state.replica_epoch),
      .to_log_end = reader_.bound() == storage::ReadBound::log_end,
      .isolation_level = call_.request.isolation_level};
  if (reader_.is_follower()) {
    // Forgotten partitions move to another session. The follower was fetching them until now.
    for (const FetchKey& key : call_.forgotten) {
      if (const auto partition = find(key)) partition->note_followers_at_rest();
    }
  }
  if (call_.session == nullptr) {
    session_ = std::make_shared<FetchSession>(reader, std::move(shard_.named));
    return;
  }
  auto& kept = broker_.session_partitions[call_.session->key];
  if (kept == nullptr) kept = std::make_shared<FetchSession>();
  session_ = kept;
  // The message that removes a closed session from this shard may have run already.
  if (call_.session->is_closed()) broker_.session_partitions.erase(call_.session->key);
  const replication::SessionRequest request{.number = call_.number,
                                            .reader = reader,
                                            .at = broker_.now(),
                                            .answer_before = call_.context.answer_before};
  shard_.came_late = !session_->begin(request, std::move(shard_.named), call_.forgotten);
}

std::shared_ptr<partition::Partition> FetchPart::find(const FetchKey& key) const {
  return call_.by_id ? broker_.partitions.find(key.topic_id, key.partition)
                     : broker_.partitions.find(key.topic, key.partition);
}

/// A session keeps a partition of an unknown topic ID on every shard until its owner is known.
bool FetchPart::belongs_elsewhere(const FetchKey& key) const {
  return call_.by_id && call_.session != nullptr && call_.owners.knows(key.topic_id) &&
         call_.owners.of(key.topic_id, key.partition) != broker_.share.index;
}

void FetchPart::want_due() {
  wanted_.reserve(session_->due().size());
  std::vector<FetchKey> strays;
  for (SessionPartition& one : session_->due()) {
    auto found = find(one.asked.key);
    if (found == nullptr && belongs_elsewhere(one.asked.key)) {
      strays.push_back(one.asked.key);
    } else {
      want(one, std::move(found));
    }
  }
  for (const FetchKey& key : strays) session_->forget(key);
}

void FetchPart::want(SessionPartition& in_session, std::shared_ptr<partition::Partition> found) {
  in_session.place = wanted_.size();
  FetchedPartition& one = wanted_.emplace_back(FetchedPartition{
      .what = in_session.asked, .in_session = &in_session, .partition = std::move(found)});
  if (!one.partition) {
    const FetchKey& key = one.what.key;
    const partition::PartitionTable& table = broker_.partitions;
    one.error.code =
        call_.by_id ? table.why_missing(key) : table.why_missing(key.topic, key.partition);
  }
  reader_.examine(one);
}

/// If true, a later request owns the session's partitions, and this one must not change them.
bool FetchPart::is_overtaken() const {
  return call_.session != nullptr && session_->latest_request() != call_.number;
}

/// Adds the session's idle partitions to the fetch as soon as they change.
void FetchPart::add_changed_partitions() {
  for (SessionPartition* moved : session_->take_moved()) {
    if (moved->place >= wanted_.size() || wanted_[moved->place].in_session != moved) {
      want(*moved, find(moved->asked.key));
    } else if (FetchedPartition& one = wanted_[moved->place]; !one.data) {
      reader_.examine(one);
    }
  }
}

/// A follower's fetch offset is its log end offset. It is recorded when the request arrives, not
/// when the response is sent. It is ignored while the follower's log diverges from the leader's
/// (L3).
void FetchPart::note_follower() {
  for (FetchedPartition& one : wanted_) {
    if (!one.partition || one.error.code != ErrorCode::none) continue;
    if (one.diverging && !MUTANT("L3")) continue;
    const auto noted = one.partition->on_follower_fetch(
        reader_.replica(), {.fetch_offset = one.what.fetch_offset,
                            .follower_log_start = one.what.follower_log_start,
                            .leader_end_before = one.partition->records().log_end(),
                            .at = broker_.now(),
                            .answer_before = call_.context.answer_before,
                            .broker_epoch = BrokerEpoch(call_.request.replica_state.replica_epoch),
                            .durable = one.what.follower_durable});
    if (!noted) one.error = noted.error();
  }
}

void FetchPart::watch(Doorbell& changed) {
  if (is_overtaken()) return;
  changed_ = &changed;
  for (const FetchedPartition& one : wanted_) {
    if (one.partition) one.partition->watchers().add(*one.in_session);
  }
  session_->set_listener(this);
}

void FetchPart::on_prompt() {
  prompted_ = true;
  changed_->ring();
}

Readable FetchPart::offer() {
  Readable readable{.offers = {}, .partitions = session_->size(), .is_urgent = true};
  if (is_overtaken()) return readable;
  add_changed_partitions();
  readable.is_urgent = prompted_;
  offer_remote(readable.remote);
  for (std::size_t index = 0; index < wanted_.size(); ++index) {
    const FetchedPartition& one = wanted_[index];
    const bool has_error = one.error.code != ErrorCode::none;
    readable.is_urgent |= has_error || one.diverging || one.nearer != no_broker || one.far_behind;
    if (has_error || one.available == 0) continue;
    readable.offers.push_back({.rank = one.what.rank,
                               .index = index,
                               .available = one.available,
                               .limit = static_cast<std::size_t>(std::max(one.what.max_bytes, 0))});
  }
  return readable;
}

/// Downloads only as much as the response can hold. The partitions take turns by their rank.
void FetchPart::offer_remote(RemoteProgress& progress) {
  using State = partition::RemoteOffer::State;
  std::vector<FetchedPartition*> remote;
  for (FetchedPartition& one : wanted_) {
    if (one.is_remote && one.error.code == ErrorCode::none) remote.push_back(&one);
  }
  std::ranges::sort(remote, {}, [](const FetchedPartition* one) { return one->what.rank; });
  std::int64_t room = call_.context.resources.over_quota ? 0 : std::max(call_.request.max_bytes, 1);
  for (FetchedPartition* one : remote) {
    const partition::PartitionRecords records = one->partition->records();
    if (!records.is_remote(one->what.fetch_offset)) continue;  // its read reports the change
    const auto max_bytes = static_cast<std::size_t>(std::max(one->what.max_bytes, 0));
    const std::size_t limit =
        clamp_value<std::size_t>(max_bytes, 1, partition::largest_remote_read);
    const partition::RemoteOffer offer =
        records.offer_remote(one->what.fetch_offset, room > 0 ? limit : 0, reader_.bound());
    room -= static_cast<std::int64_t>(limit);
    one->available = offer.bytes;
    progress.add(
        {.ready_bytes = std::min<std::uint64_t>(offer.bytes, max_bytes),
         .is_ready = offer.state == State::ready,
         .is_pending = offer.state != State::ready,
         .is_downloading = offer.state == State::downloading || offer.state == State::started,
         .has_started = offer.state == State::started});
  }
}

runtime::Task<> FetchPart::read(std::span<replication::PlannedRead> reads) {
  for (replication::PlannedRead& read : reads) {
    FetchedPartition& one = wanted_[read.index];
    one.position = read.position;
    read.bytes = co_await read_one(one, read.max_bytes, read.is_first);
  }
}

runtime::Task<std::size_t> FetchPart::read_one(FetchedPartition& one, std::size_t max_bytes,
                                               bool is_first) {
  if (bytes_in_turn_ >= bytes_before_yield) {
    bytes_in_turn_ = 0;
    co_await runtime::let_others();
  }
  one.data = co_await reader_.read(one, static_cast<std::int64_t>(max_bytes), is_first);
  co_return count_read(one);
}

/// Returns the bytes that were read.
std::size_t FetchPart::count_read(FetchedPartition& one) {
  PartitionReader::Data& data = required(one.data);
  if (one.error.code != ErrorCode::none) fail_partition(one, data);
  const std::size_t size = data.records ? data.records->size() : 0;
  bytes_in_turn_ += size;
  if (is_probe()) return size;
  if (!reader_.is_follower() && one.partition != nullptr) note_reading(one, size);
  if (size == 0) return size;
  if (reader_.is_follower()) {
    one.partition->count_sent(reader_.replica(), size);
    broker_.traffic.replication_bytes_out.add(static_cast<double>(size));
  } else {
    broker_.traffic.bytes_out.add(static_cast<double>(size));
    one.partition->traffic().bytes_out.add(static_cast<double>(size));
  }
  return size;
}

/// Cairn's monitoring reads one record to learn the age of a lag, which is not a consumer's
/// traffic. It asks for no bytes, no wait and no session. Applications can do that too, so the
/// client ID must also be one of Cairn's.
bool FetchPart::is_probe() const {
  const auto& request = call_.request;
  return !reader_.is_follower() && request.min_bytes == 0 && request.max_wait_ms == 0 &&
         request.session_epoch == -1 && call_.context.caller.client_id.starts_with("cairn-");
}

/// Consumers let a fetch wait for records. Tools that look at one place, such as the diagnosis,
/// do not, and their repetitions mean nothing.
void FetchPart::note_reading(const FetchedPartition& one, std::size_t bytes) {
  constexpr std::int32_t least_repetitions = 2;
  partition::Partition& partition = *one.partition;
  const Offset offset = one.what.fetch_offset;
  const auto record = [&](const char* code, std::string detail) {
    record_for(call_.context.caller, broker_.shard,
               {.kind = EventKind::reading,
                .code = code,
                .topic = partition.id().topic,
                .partition = partition.id().partition.value(),
                .detail = std::move(detail),
                .offset = offset});
  };
  const bool is_consumer = call_.request.max_wait_ms > 0;
  if (one.error.code == ErrorCode::none) {
    auto& fetch = partition.readers().note(reader_id_, broker_.now(), offset);
    if (is_consumer && bytes > 0 && fetch.note_records() >= least_repetitions)
      record(event_code::reread, "");
  } else if (is_consumer && one.error.code == ErrorCode::offset_out_of_range) {
    const Offset start = partition.records().log_start(), end = partition.records().log_end();
    if (offset < start) record(event_code::offset_below_start, fmt::format("{}", start));
    if (offset > end) record(event_code::offset_beyond_end, fmt::format("{}", end));
  }
}

void FetchPart::fail_partition(FetchedPartition& one, PartitionReader::Data& data) {
  broker_.traffic.failed_fetch_requests.add();
  const std::int16_t version = call_.context.version;
  data.error_code = one.error.code;
  if (data.error_code == ErrorCode::kafka_storage_error &&
      version < first_version_with_storage_error) {
    data.error_code = ErrorCode::not_leader_or_follower;  // older clients would not retry
  }
  data.high_watermark = data.last_stable_offset = data.log_start_offset = -1;
  data.records.emplace();
  data.aborted_transactions.reset();
  if (version >= first_fetch_with_leader && (one.error.code == ErrorCode::not_leader_or_follower ||
                                             one.error.code == ErrorCode::fenced_leader_epoch)) {
    name_leader(broker_, call_.context, one.what.key, shard_, data);
  }
}

runtime::Task<> FetchPart::finish(std::size_t spare) {
  if (!is_overtaken()) add_changed_partitions();
  for (FetchedPartition& one : wanted_) {
    if (one.data) continue;
    one.data = reader_.read_at_end(one);
    if (one.data) {
      count_read(one);
    } else {
      spare -= std::min(spare, co_await read_one(one, spare, /*is_first=*/false));
    }
  }
  shard_.was_overtaken = is_overtaken();
  if (shard_.was_overtaken) co_return;
  shard_.entries.reserve(wanted_.size());
  // Nothing suspends from here on, so the session's partitions are the ones that were read.
  for (FetchedPartition& one : wanted_) {
    if (one.data) report(one, std::move(*one.data));
  }
}

void FetchPart::report(FetchedPartition& one, PartitionReader::Data data) {
  const replication::FetchAnswer reported{.has_records = data.records && !data.records->empty(),
                                          .diverging = one.diverging.has_value(),
                                          .redirects = one.nearer != no_broker,
                                          .error = data.error_code,
                                          .high_watermark = Offset(data.high_watermark),
                                          .log_start = Offset(data.log_start_offset)};
  const bool is_news = FetchSession::must_answer(one.in_session->asked, reported);
  if (reported.has_records) {
    one.in_session->asked.rank = {call_.number, after_all_named + one.position};
  } else if (call_.session != nullptr && reader_.is_fully_reported(one, reported)) {
    one.partition->watchers().add(*one.in_session);
    session_->rest(*one.in_session);
  }
  if (is_news || call_.number == NodeFetchSession::first_request) {
    shard_.entries.push_back({std::move(one.what.key), one.what.rank, std::move(data)});
  }
}

}  // namespace cairn::broker
