// SPDX-License-Identifier: Apache-2.0
#include "replica_fetcher.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/replication/removal_bound.hpp>

#include "remote_log.hpp"
#include "removal_rules.hpp"

namespace cairn::partition {

using namespace replication;
using protocol::FetchResponse;
using runtime::Task;

namespace {

/// Those who join ask again soon, so that a newcomer waits for no one's patience, and in small
/// turns, so that clients get theirs in between.
constexpr Duration joining_patience = std::chrono::milliseconds(50);
constexpr std::int32_t joining_bytes = 2 << 20;
/// For what is still done to a log because the leader before said so.
constexpr Duration pause_of_changes = std::chrono::milliseconds(10);
/// How often a replica that is kept out of the ISR checks whether it may fetch.
constexpr Duration repair_poll_interval = std::chrono::milliseconds(250);
/// How long a fetcher without partitions keeps its connection.
constexpr Duration idle_connection_limit = std::chrono::seconds(5);

}  // namespace

ReplicaFetcher::ReplicaFetcher(ReplicaFetchers& group, BrokerId leader, FetchLane lane,
                               std::int64_t bank)
    : group_(group), leader_(leader), lane_(lane), bank_(bank) {}

ReplicaFetcher::~ReplicaFetcher() = default;

void ReplicaFetcher::add(std::shared_ptr<Followed> one) {
  const ReplicaKey key = one->key;
  partitions_.insert_or_assign(key, std::move(one));
  unasked_.insert(key);
  changed_.set();
}

void ReplicaFetcher::remove(const ReplicaKey& key) {
  partitions_.erase(key);
  unasked_.erase(key);
  caught_up_.erase(key);
  session_.remove(key);
  if (!partitions_.empty()) return;
  failure_.reset();
  response_due_.reset();
}

void ReplicaFetcher::note_durable(const std::shared_ptr<Followed>& one) {
  if (flush_reports_) flush_reports_->add(one);
}

std::vector<std::shared_ptr<Followed>> ReplicaFetcher::take_caught_up(
    const ReplicaFetcher& steady) {
  std::vector<std::shared_ptr<Followed>> taken;
  for (auto key = caught_up_.begin(); key != caught_up_.end();) {
    const std::shared_ptr<Followed> one = partitions_.at(*key++);
    if (&group_.fetcher(group_.steady_of(*one)) != &steady) continue;
    if (one->busy || !one->state.caught_up()) {
      caught_up_.erase(one->key);  // release() adds it again
    } else {
      remove(one->key);
      taken.push_back(one);
    }
  }
  return taken;
}

void ReplicaFetcher::reconnect() {
  other_process_ = true;
  failure_.reset();
  response_due_.reset();
  retry_at_ = {};
  disconnect();
  changed_.set();
}

void ReplicaFetcher::disconnect() {
  if (peer_) peer_->disconnect();
  if (flush_reports_) flush_reports_->disconnect();
}

Task<> ReplicaFetcher::close() {
  const std::unique_ptr<transport::Peer> peer = std::move(peer_);
  const std::unique_ptr<FlushReports> reports = std::move(flush_reports_);
  if (peer) co_await peer->stop();
  if (reports) co_await reports->stop();
}

Task<> ReplicaFetcher::run() {
  Instant keep_connection_until;  // an idle connection may be dead without notice
  while (!co_await runtime::cancelled()) {
    if (lane_ == FetchLane::steady) group_.hand_over(*this);
    for (const ReplicaKey& key : std::exchange(asked_early_, {})) {
      if (partitions_.contains(key)) unasked_.insert(key);
    }
    co_await flush_before_asking();
    note_wishes();
    if (session_.empty()) failure_.reset();  // no request would show that the failure has ended
    const bool may_ask = group_.shard_.clock().now() >= retry_at_;
    if (!session_.empty() && may_ask) {
      co_await fetch_once();
      keep_connection_until = group_.shard_.clock().now() + idle_connection_limit;
      continue;
    }
    if (!may_ask) {
      co_await changed_.wait_until(group_.shard_.clock(), retry_at_);
    } else if (const auto at = next_retry()) {
      co_await changed_.wait_until(group_.shard_.clock(), *at);
    } else if (partitions_.empty() && peer_ && peer_->connected()) {
      const bool woken = co_await changed_.wait_until(group_.shard_.clock(), keep_connection_until);
      if (!woken) disconnect();
    } else {
      co_await changed_.wait();
    }
  }
}

// ---- before asking ----

/// What a leader may count must be on disk: the end that is told is the flushed end.
Task<> ReplicaFetcher::flush_before_asking() {
  std::vector<Task<>> flushes;
  for (const ReplicaKey& key : unasked_) {
    const std::shared_ptr<Followed>& one = partitions_.at(key);
    if (one->busy || !one->state.may_ask(group_.shard_.clock().now())) continue;
    const bool must_flush =
        one->partition->flush_counts() && one->state.must_flush(one->partition->follower_log());
    if (must_flush && !fetches_early(*one)) flushes.push_back(flush(one));
  }
  if (!flushes.empty()) co_await do_all(group_.shard_.context(), std::move(flushes));
}

Task<> ReplicaFetcher::flush(std::shared_ptr<Followed> one) {
  one->busy = true;
  const Result<> flushed = co_await one->partition->flush_as_follower(one->state.leader_epoch());
  one->busy = false;
  if (!flushed) failed(one, flushed.error());
  const bool went_elsewhere = !one->dropped && !partitions_.contains(one->key);
  if (went_elsewhere) group_.fetcher_of(*one).wake();
}

bool ReplicaFetcher::fetches_early(const Followed& one) const {
  return one.state.may_fetch_early(one.partition->follower_log()) && flush_reports_ &&
         flush_reports_->is_working(group_.shard_.clock().now()) &&
         accepts_early_fetches(*group_.image_, leader_);
}

/// It catches up, and what throttled replicas may take is used up for now (KIP-73).
bool ReplicaFetcher::held_back(const Followed& one, Instant now) const {
  if (!one.partition->throttled().follower || one.state.caught_up()) return false;
  // In a new leader epoch, a member of the ISR does not know yet that it has caught up.
  const metadata::Partition* state =
      group_.image_->partition(one.partition->topic_id(), one.partition->id().partition);
  if (state != nullptr && state->in_isr(group_.config_.node_id)) return false;
  return group_.throttle_.exceeded(now);
}

bool ReplicaFetcher::awaits_repair(const Followed& one) const {
  return is_kept_out_of_isr(*one.partition, *group_.image_, group_.config_.node_id);
}

void ReplicaFetcher::note_wishes() {
  const Instant now = group_.shard_.clock().now();
  for (auto it = unasked_.begin(); it != unasked_.end();) {
    Followed& one = *partitions_.at(*it);
    const FollowerLog log = one.partition->follower_log();
    const bool on_disk = !one.partition->flush_counts() || !one.state.must_flush(log);
    const bool settled = (on_disk || fetches_early(one)) && one.partition->at_rest();
    if (one.busy || !one.state.may_ask(now) || !settled || held_back(one, now) ||
        awaits_repair(one)) {
      session_.remove(*it++);
      continue;
    }
    FetchWish wish = one.state.wish(log, group_.config_.replica.fetch_max_bytes);
    if (!on_disk) {
      wish.durable = log.flushed;
      one.partition->flush_while_fetching();
      asked_early_.push_back(*it);
    }
    session_.set(*it, wish);
    it = unasked_.erase(it);
  }
}

std::optional<Instant> ReplicaFetcher::next_retry() const {
  std::optional<Instant> next;
  const Instant now = group_.shard_.clock().now();
  for (const ReplicaKey& key : unasked_) {
    const Followed& one = *partitions_.at(key);
    if (one.busy) continue;  // whoever is at work on it wakes us
    Instant at = one.state.retry_at();
    if (!one.partition->at_rest()) at = std::max(at, now + pause_of_changes);
    if (held_back(one, now)) at = std::max(at, now + group_.throttle_.wait(now));
    if (awaits_repair(one)) at = std::max(at, now + repair_poll_interval);
    if (!next || at < *next) next = at;
  }
  return next;
}

/// How long the leader may keep the request: not beyond the time when someone else wants to ask.
Duration ReplicaFetcher::patience() const {
  Duration longest = group_.config_.replica.fetch_wait_max;
  if (lane_ == FetchLane::joining) longest = std::min(longest, joining_patience);
  if (const auto at = next_retry()) longest = std::min(longest, *at - group_.shard_.clock().now());
  return std::max(longest, Duration::zero());
}

// ---- asking ----

/// False: nobody knows where the leader is.
Task<bool> ReplicaFetcher::connect() {
  if (std::exchange(other_process_, false) && peer_) {
    session_.on_failure();
    co_await close();
  }
  const metadata::Broker* broker = group_.image_->broker(leader_);
  const metadata::Endpoint* at =
      broker == nullptr ? nullptr : broker->endpoint(group_.config_.inter_broker_listener_name);
  if (at == nullptr) co_return false;
  if (!peer_) {
    transport::PeerOptions options;
    options.client_id = fmt::format("broker-{}-fetcher", group_.config_.node_id);
    options.backoff_first = std::chrono::milliseconds(10);
    options.backoff_limit = group_.config_.replica.fetch_backoff;
    const auto make_peer = [&] {
      return std::make_unique<transport::Peer>(group_.shard_, group_.network_,
                                               runtime::Endpoint{at->host, at->port}, options);
    };
    peer_ = make_peer();
    flush_reports_ = std::make_unique<FlushReports>(group_, make_peer());
  }
  co_return true;
}

Task<> ReplicaFetcher::fetch_once() {
  if (!co_await connect()) {
    request_failed("the leader has no address for inter.broker.listener.name");
    co_return back_off();
  }
  const FetcherSession::Request asked = session_.next();
  const Instant due = group_.shard_.clock().now() + patience();
  const Instant deadline = due + group_.config_.replica.socket_timeout;
  response_due_ = due;
  protocol::FetchRequest request = make_request(asked);
  group_.requests_.add();
  auto answer = co_await peer_->ask(std::move(request),
                                    fetch_version(group_.image_->metadata_version()), deadline);
  failure_ = failure();  // an overdue request that fails has been failing since it was due
  response_due_.reset();
  if (answer) {
    group_.on_reach(leader_, true);
  } else {
    if (answer.error().code == ErrorCode::network_exception) group_.on_reach(leader_, false);
    record_failure({}, answer.error().message());
    request_failed(answer.error().message());
    session_.on_failure();
    co_return back_off();
  }
  std::vector<ReplicaKey> answered;
  for (const auto& topic : answer->response.responses) {
    for (const FetchedData& data : topic.partitions) {
      answered.push_back({topic.topic_id, PartitionIndex(data.partition_index)});
    }
  }
  const ErrorCode error = answer->response.error_code;
  if (!session_.on_response(error, answer->response.session_id, answered)) {
    logging::info("resetting the fetch session with broker {}: {}", leader_, to_string(error));
    const bool at_once = !asked.full() && (error == ErrorCode::fetch_session_id_not_found ||
                                           error == ErrorCode::invalid_fetch_session_epoch ||
                                           error == ErrorCode::fetch_session_topic_id_error);
    if (at_once) co_return;
    record_failure({}, to_string(error));
    request_failed(to_string(error));
    back_off();
    co_return;
  }
  failure_.reset();
  wait_ = Duration::zero();
  end_rejections(asked, std::move(answered));
  co_await take(answer->response);
}

protocol::FetchRequest ReplicaFetcher::make_request(const FetcherSession::Request& asked) const {
  const config::ReplicaConfig& limits = group_.config_.replica;
  protocol::FetchRequest request =
      replica_fetch_request(*group_.image_, group_.config_.node_id, asked);
  request.max_wait_ms = static_cast<std::int32_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(patience()).count());
  request.min_bytes = limits.fetch_min_bytes;
  request.max_bytes = limits.fetch_response_max_bytes;
  if (lane_ == FetchLane::joining) request.max_bytes = std::min(request.max_bytes, joining_bytes);
  return request;
}

// ---- taking what came ----

/// A response lists every partition that has an error. It omits one whose offsets the leader has
/// already reported in this session, so an idle partition would otherwise stay rejected.
void ReplicaFetcher::end_rejections(const FetcherSession::Request& asked,
                                    std::vector<ReplicaKey> answered) {
  std::vector<std::shared_ptr<Followed>> rejected;
  for (const auto& [key, wish] : asked.partitions) {
    const auto one = partitions_.find(key);
    if (one != partitions_.end() && one->second->rejection) rejected.push_back(one->second);
  }
  if (rejected.empty()) return;
  std::sort(answered.begin(), answered.end());
  for (const std::shared_ptr<Followed>& one : rejected) {
    if (one->busy || std::binary_search(answered.begin(), answered.end(), one->key)) continue;
    one->rejection.reset();
    one->state.on_taken(one->state.leader_high_watermark(), one->partition->log().log_end());
    release(one);
  }
}

/// All partitions at once: what one waits for holds no other up, and others run in between.
Task<> ReplicaFetcher::take(const FetchResponse& response) {
  std::vector<Task<>> works;
  for (const auto& topic : response.responses) {
    for (const FetchedData& data : topic.partitions) {
      const ReplicaKey key{topic.topic_id, PartitionIndex(data.partition_index)};
      const auto one = partitions_.find(key);
      const FetchWish* wish = session_.wish(key);
      if (one == partitions_.end() || wish == nullptr) continue;  // it went elsewhere
      one->second->busy = true;
      works.push_back(take_one(one->second, *wish, data));
    }
  }
  if (!works.empty()) co_await do_all(group_.shard_.context(), std::move(works));
  const auto moved = std::exchange(log_starts_moved_, {});
  if (!moved.empty() && group_.save_log_starts_) co_await group_.save_log_starts_();
  for (const std::shared_ptr<Followed>& one : moved) release(one);
}

Task<> ReplicaFetcher::take_one(std::shared_ptr<Followed> one, FetchWish asked,
                                const FetchedData& data) {
  const FetchedPartition answered{
      .error = data.error_code,
      .diverging = {Epoch(data.diverging_epoch.epoch), Offset(data.diverging_epoch.end_offset)},
      .high_watermark = Offset(data.high_watermark),
      .log_start = Offset(data.log_start_offset),
      .has_records = data.records && !data.records->empty()};
  const FollowerStep step = one->state.on_answer(asked, answered, one->partition->follower_log(),
                                                 group_.shard_.clock().now());
  if (!std::holds_alternative<Wait>(step)) one->rejection.reset();
  if (std::holds_alternative<Take>(step)) {
    co_await take_records(one, asked, data);
  } else if (const Cut* cut_to = std::get_if<Cut>(&step)) {
    co_await cut(one, cut_to->to, answered.high_watermark);
  } else if (std::holds_alternative<AskRange>(step)) {
    co_await settle_range(one);
  } else if (std::holds_alternative<RestartBehindRemote>(step)) {
    co_await restart_behind_remote(one);
  } else if (std::holds_alternative<Wait>(step)) {
    logging::debug("the leader rejected a replica fetch partition={} error={}",
                   one->partition->id(), to_string(answered.error));
    record_failure(one->partition->id().topic, to_string(answered.error));
    extend_failure(one->rejection, group_.shard_.clock().now(), to_string(answered.error));
    session_.remove(one->key);  // so that a later request names it
    group_.move_to_joining(one);
  }
  const bool unsaved = std::ranges::find(log_starts_moved_, one) != log_starts_moved_.end();
  if (!unsaved) release(one);
}

/// Whoever follows it now may ask again.
void ReplicaFetcher::release(const std::shared_ptr<Followed>& one) {
  one->busy = false;
  if (one->dropped) return;
  const auto mine = partitions_.find(one->key);
  if (mine != partitions_.end() && mine->second == one) {
    unasked_.insert(one->key);
    if (one->joins && one->state.caught_up()) {
      caught_up_.insert(one->key);
      group_.fetcher(group_.steady_of(*one)).wake();
    }
  } else {
    group_.fetcher_of(*one).wake();
  }
}

Task<> ReplicaFetcher::take_records(std::shared_ptr<Followed> one, FetchWish asked,
                                    const FetchedData& data) {
  const BytesView records = data.records ? data.records->view() : BytesView{};
  const Offset high_watermark(data.high_watermark);
  const storage::PartitionLog& log = one->partition->log();
  const Offset start = log.earliest();
  const std::uint64_t generation = log.generation();
  const auto taken =
      co_await one->partition->take_fetched({.epoch = one->state.leader_epoch(),
                                             .at = asked.fetch_offset,
                                             .records = records,
                                             .leader_high_watermark = high_watermark,
                                             .leader_log_start = Offset(data.log_start_offset),
                                             .leader_removal_bound = removal_bound_of(data)});
  // Where a segment begins its file tells it; a start behind that stands in the checkpoint alone,
  // which a log that began anew has overwritten.
  const bool moved = log.earliest() > start || log.generation() != generation;
  if (moved && !log.start_is_named()) log_starts_moved_.push_back(one);
  if (one->dropped) co_return;
  if (!taken) co_return failed(one, taken.error());
  group_.bytes_in_.add(static_cast<double>(records.size()));
  if (one->partition->throttled().follower) {
    group_.throttle_.take(static_cast<double>(records.size()), group_.shard_.clock().now());
  }
  one->state.on_taken(high_watermark, log.log_end());
  // Far behind: with the others who are.
  if (!one->state.caught_up() && records.size() * 2 >= static_cast<std::size_t>(asked.max_bytes)) {
    group_.move_to_joining(one);
  }
}

Task<> ReplicaFetcher::cut(std::shared_ptr<Followed> one, Offset to, Offset leader_high_watermark) {
  const auto done = co_await one->partition->cut_as_follower(one->state.leader_epoch(), to,
                                                             leader_high_watermark);
  if (!done) failed(one, done.error());
}

/// The leader's log does not hold the offset: it ends before, or begins behind it.
Task<> ReplicaFetcher::settle_range(std::shared_ptr<Followed> one) {
  LeaderOffsets leader = offsets_of(*one);
  const auto end = co_await leader.offset_of(LeaderOffsets::Mark::latest);
  if (one->dropped) co_return;
  if (!end) co_return failed(one, end.error());
  const auto start = co_await leader.offset_of(LeaderOffsets::Mark::earliest);
  if (one->dropped) co_return;
  if (!start) co_return failed(one, start.error());
  const RangeStep step =
      one->state.on_range(start->start_offset, end->start_offset, one->partition->follower_log());
  if (const Cut* cut_to = std::get_if<Cut>(&step)) {
    logging::warn("the leader's log is shorter than this replica's, truncating partition={} at={}",
                  one->partition->id(), cut_to->to);
    co_await cut(one, cut_to->to, no_offset);
  } else if (const RestartAt* restart = std::get_if<RestartAt>(&step)) {
    const Offset at = restart->offset;
    logging::info("removing records: partition={} below={} reason=leader {} deleted them",
                  one->partition->id(), at, one->partition->leader());
    const auto done = co_await one->partition->restart_as_follower(one->state.leader_epoch(), at);
    if (done && one->partition->options().tiering.is_enabled) log_starts_moved_.push_back(one);
    if (!one->dropped && !done) failed(one, done.error());
  } else {
    one->state.on_failure(group_.shard_.clock().now());
  }
}

Task<> ReplicaFetcher::restart_behind_remote(std::shared_ptr<Followed> one) {
  Result<bool> restarted = false;  // also while this broker's metadata lacks the topic's setting
  const Offset old_end = one->partition->log().log_end();
  if (one->partition->records().is_tiered()) {
    LeaderOffsets leader = offsets_of(*one);
    restarted = co_await one->partition->remote()->restart.advance(leader);
  }
  if (restarted == true) log_starts_moved_.push_back(one);
  // Resets the backoff. With a long one, the leader's local retention could overtake every restart.
  if (const Offset end = one->partition->log().log_end(); end > old_end)
    one->state.on_taken(no_offset, end);
  if (one->dropped || restarted == true) co_return;
  if (!restarted) co_return failed(one, restarted.error());
  const Instant now = group_.shard_.clock().now();
  if (one->partition->records().is_tiered() && one->partition->remote()->restart.is_downloading()) {
    one->state.on_pending(now);
  } else {
    one->state.on_failure(now);
  }
  group_.move_to_joining(one);
}

LeaderOffsets ReplicaFetcher::offsets_of(const Followed& one) const {
  return {*peer_, group_.config_.node_id, one.partition->id(), one.state.leader_epoch(),
          list_offsets_version(group_.image_->metadata_version())};
}

}  // namespace cairn::partition
