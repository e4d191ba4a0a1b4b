// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>

#include "core.hpp"

namespace cairn::controller {

/// Ends when asked to stop and everything decided is on disk, or at the first broken write. A full
/// disk breaks none: they wait.
runtime::Task<> Controller::Core::drive() {
  outputs.push_back(node->start(now()));
  while (!stopping || !timeline.outbox().empty() || !outputs.empty()) {
    auto done = co_await turn();
    if (!done) {
      if (stopping && runtime::is_no_space(done.error())) {
        logging::warn("shutting down with a full disk: discarding unwritten metadata");
      } else if (formation.refusal().empty()) {
        logging::error("the metadata log failed: {}", done.error().why);
        health.fail(done.error(), "metadata log");
      }
      failed.set();
      progress.set();
      break;
    }
    if (co_await runtime::cancelled()) break;
  }
  dismiss_questions();
  driver_ended.set();
}

/// Nobody will answer them any more.
void Controller::Core::dismiss_questions() {
  for (auto& input : inbox) {
    if (auto* question = std::get_if<std::shared_ptr<QuorumQuestion>>(&input)) {
      (*question)->answered.set();
    }
  }
  for (auto& [number, question] : questions) question->answered.set();
  inbox.clear();
  questions.clear();
}

/// One round: what the node said, then what is due and what was decided; or a wait for any of
/// them. What is due waits for no pause: there may be none.
runtime::Task<Result<>> Controller::Core::turn() {
  if (!outputs.empty()) {
    raft::Output output = std::move(outputs.front());
    outputs.pop_front();
    co_return co_await carry_out(std::move(output));
  }
  if (!inbox.empty()) {
    const Instant asked = take_input();
    while (!outputs.empty()) {
      raft::Output output = std::move(outputs.front());
      outputs.pop_front();
      CO_TRY(co_await carry_out(std::move(output)));
    }
    if (asked > known_as_of) {
      known_as_of = asked;
      progress.set();
    }
  }
  if (snapshots.is_cleaning_due()) co_return co_await clean_log();
  fence_silent_brokers();
  maybe_elect_leaderless();
  maybe_snapshot();
  if (!timeline.outbox().empty()) co_return co_await write_outbox();
  if (!inbox.empty()) co_return Result<>{};
  if (kraft_upgrade) co_return co_await upgrade_kraft();
  if (next_voters) co_return co_await write_voters(*std::exchange(next_voters, std::nullopt));
  if (std::exchange(resign_wanted, false)) {
    outputs.push_back(node->resign(now()));
    progress.set();
    co_return Result<>{};
  }
  maybe_write_no_op();
  if (!timeline.outbox().empty() || stopping) co_return Result<>{};

  std::optional<Instant> earliest = node->deadline();
  wait_until(earliest);
  if (earliest) {
    co_await work.wait_until(shard.clock(), *earliest);
  } else {
    co_await work.wait();
  }
  if (log.is_short()) co_await log.renew_headroom();
  raft::Output output = node->tick(now());
  if (!output.empty()) outputs.push_back(std::move(output));
  co_return Result<>{};
}

/// Returns when the leader was asked for what it tells now, if it does.
/// REQUIRES: everything that the node said before was carried out.
Instant Controller::Core::take_input() {
  Instant asked{};
  auto input = std::move(inbox.front());
  inbox.pop_front();
  raft::Output output;
  if (auto* question = std::get_if<std::shared_ptr<QuorumQuestion>>(&input)) {
    const std::uint64_t number = next_question++;
    questions[number] = *question;
    if (const auto* begin = std::get_if<raft::BeginQuorumEpochRequest>(&(*question)->request)) {
      if (begin->epoch >= node->epoch()) {
        peers.learn_leader(begin->leader, begin->leader_endpoints, node->voters());
      }
    }
    output = node->step(number, (*question)->request, now());
  } else if (std::holds_alternative<LeaderIsSilent>(input)) {
    output = node->leader_lost(now());
  } else {
    auto& answer = std::get<QuorumAnswer>(input);
    held = std::move(answer.owner);
    note_answer(answer);
    if (answer.response && answer.from == node->leader()) {
      const auto* fetched = std::get_if<raft::FetchResponse>(&*answer.response);
      if (fetched != nullptr && fetched->error == ErrorCode::none) asked = answer.asked;
    }
    if (answer.response) {
      output = node->answered(answer.number, *answer.response, now());
    } else {
      output = node->request_failed(answer.number, now());
      if (answer.refused && node->leader() == answer.from && !node->is_leader()) {
        outputs.push_back(std::move(output));
        output = node->leader_lost(now());
      }
    }
  }
  if (!output.empty()) outputs.push_back(std::move(output));
  return asked;
}

/// Where a leader listens, and whether we talk to our own cluster at all.
void Controller::Core::note_answer(const QuorumAnswer& answer) {
  if (!answer.response) return;
  const ErrorCode error =
      std::visit([](const auto& response) { return response.error; }, *answer.response);
  const raft::LeaderHint& hint =
      std::visit([](const auto& response) -> const raft::LeaderHint& { return response.leader; },
                 *answer.response);
  peers.learn_if_unknown(hint.leader, hint.endpoints);
  if (error != ErrorCode::inconsistent_cluster_id) {
    formation.foreign_voters().erase(answer.from);
    return;
  }
  if (!formation.foreign_voters().insert(answer.from).second) return;
  logging::error("{} belongs to another cluster; this node belongs to cluster {}",
                 peers.name_of(answer.from), identity.cluster_id);
  progress.set();
}

/// The order is the safety: durable state, log, flush, and only then words to others and commits.
runtime::Task<Result<>> Controller::Core::carry_out(raft::Output output) {
  if (!output.refusal.empty()) co_return formation.refuse(std::move(output.refusal));
  const Instant began = now();
  const auto note_leader = [this] { broker.note_controller(node->leader()); };
  if (output.leading != true) note_leader();  // the broker's heartbeat need not wait for the disk
  if (output.election) {
    CO_TRY(co_await log.write_election(*output.election, node->kraft_version(), node->voters()));
  }
  if (output.leading == true) {
    CO_TRY(co_await catch_up());
    CO_TRY(co_await check_new_cluster());
  }
  for (raft::LogChange& change : output.log) {
    CO_TRY(co_await change_log(std::move(change)));
  }
  if (output.leading == true && node->is_leader()) {
    CO_TRY(co_await update_own_endpoints());
    activate();
  }
  if (output.leading == false) deactivate();
  if (output.flush) {
    const Offset end = log.log_end();
    const std::uint64_t generation = node->generation();
    CO_TRY(co_await log.flush());
    raft::Output next = node->flushed(end, generation, now());
    if (!next.empty()) outputs.push_front(std::move(next));
  }
  if (output.recovered) {
    CO_TRY(co_await log.recovery().end());
  }
  if (!output.log.empty() && !is_alone()) peers.learn(node->voters());
  for (raft::Reply& answer : output.replies) {
    CO_TRY(co_await reply(std::move(answer)));
  }
  for (raft::Send& send : output.sends) {
    const Duration timeout = timeout_of(send.request);
    if (const auto* fetch = std::get_if<raft::FetchRequest>(&send.request)) {
      leader_watch.expect_response(send.to, now() + fetch->max_wait);
    }
    link.send(tasks, std::move(send), timeout);
  }
  node->carried_out(now() - began);
  if (output.high_watermark) {
    CO_TRY(co_await commit(*output.high_watermark));
  }
  role_report.look(*node);
  if (const auto leader = node->leader()) peers.turn_to(*leader);
  note_leader();
  progress.set();
  co_return Result<>{};
}

/// As long as the node itself waits for the answer.
Duration Controller::Core::timeout_of(const raft::Request& request) const {
  const Duration usual = config.quorum.request_timeout;
  const auto* fetch = std::get_if<raft::FetchRequest>(&request);
  return fetch == nullptr ? usual : usual + fetch->max_wait;
}

/// The node has decided; what it cannot have, bytes, is added here.
runtime::Task<Result<>> Controller::Core::reply(raft::Reply reply) {
  auto waiting = questions.extract(reply.number);
  if (waiting.empty()) co_return Result<>{};
  QuorumQuestion& question = *waiting.mapped();
  if (auto* fetch = std::get_if<raft::FetchResponse>(&reply.response); fetch && fetch->read_from) {
    const auto& request = std::get<raft::FetchRequest>(question.request);
    const auto most =
        static_cast<std::size_t>(clamp_value(request.max_bytes, 1, config.quorum.fetch_max_bytes));
    CO_TRY(question.records, co_await log.read_raw(*fetch->read_from, most));
  }
  auto* part = std::get_if<raft::FetchSnapshotResponse>(&reply.response);
  if (part != nullptr && part->error == ErrorCode::none) {
    const auto& request = std::get<raft::FetchSnapshotRequest>(question.request);
    const auto most = static_cast<std::size_t>(
        clamp_value(request.max_bytes, 1, config.quorum.fetch_snapshot_max_bytes));
    auto read = co_await log.read_part(request.snapshot, request.position, most);
    if (read) {
      part->size = read->size;
      question.records = protocol::Records::owning(std::move(read->bytes));
    } else if (read.error().code == ErrorCode::corrupt_message) {
      co_return std::unexpected(read.error());  // the next start recovers from it
    } else {
      part->error = read.error().code;
    }
  }
  question.response = std::move(reply.response);
  question.answered.set();
  co_return Result<>{};
}

runtime::Task<std::shared_ptr<QuorumQuestion>> Controller::Core::ask_node(raft::Request request) {
  if (!node || stopping || failed.is_set()) co_return nullptr;
  auto question = std::make_shared<QuorumQuestion>(std::move(request));
  inbox.push_back(question);
  work.set();
  if (!co_await question->answered.wait() || !question->response) co_return nullptr;
  co_return question;
}

runtime::Task<Result<>> Controller::Core::change_log(raft::LogChange change) {
  if (auto* control = std::get_if<raft::AppendControl>(&change)) {
    co_return co_await append_control(std::move(*control));
  }
  if (const auto* truncate = std::get_if<raft::TruncateTo>(&change)) {
    co_return co_await log.truncate(truncate->end);
  }
  if (const auto* fetched = std::get_if<raft::AppendFetched>(&change)) {
    snapshots.note_written(fetched->records.size());
    co_return co_await log.append(to_bytes(fetched->records));
  }
  if (const auto* chunk = std::get_if<raft::StoreSnapshotChunk>(&change)) {
    co_return co_await log.store_chunk(chunk->id, chunk->position, chunk->bytes);
  }
  co_return co_await install_snapshot(std::get<raft::InstallSnapshot>(change).id);
}

/// The image goes from what it was to the snapshot's in one step.
runtime::Task<Result<>> Controller::Core::install_snapshot(raft::SnapshotId id) {
  CO_TRY(LoadedMetadata loaded, co_await log.install(id));
  std::optional<raft::VoterSet> voters;
  if (!loaded.startup.voters.empty()) voters = loaded.startup.voters.back().second;
  node->snapshot_loaded(std::move(voters), loaded.startup.kraft_versions.back().second);
  timeline.set_committed(std::move(loaded.replay));
  snapshots.start_anew(now());
  co_return Result<>{};
}

runtime::Task<Result<>> Controller::Core::append_control(raft::AppendControl control) {
  ASSERT(control.base_offset == log.log_end(), "control records go to the end of the log");
  const std::int64_t timestamp = environment.now_ms();
  Bytes batch =
      raft::encode_control_batch(control.records, control.base_offset, control.epoch, timestamp);
  const Offset last = control.base_offset + (static_cast<std::int64_t>(control.records.size()) - 1);
  timeline.add_control_batch(last, control.epoch, timestamp);
  co_return co_await log.append(std::move(batch));
}

runtime::Task<Result<>> Controller::Core::catch_up() {
  metadata::Replay whole_log = timeline.committed();
  CO_TRY(const std::uint64_t bytes, co_await replay(whole_log, log.log_end()));
  snapshots.note_written(bytes);
  timeline.catch_up(std::move(whole_log));
  co_return Result<>{};
}

/// The log from the end of that state on. Returns about how many bytes it read.
runtime::Task<Result<std::uint64_t>> Controller::Core::replay(metadata::Replay& onto, Offset end) {
  std::uint64_t bytes = 0;
  Offset at = onto.image()->offset + 1;
  while (at < end) {
    CO_TRY(const auto batches, co_await log.read(at, end));
    if (batches.empty()) {
      co_return fail(ErrorCode::corrupt_message, "the metadata log cannot be read");
    }
    for (const MetadataLog::ReadBatch& batch : batches) {
      CO_TRY(
          onto.apply(batch.decoded.records, batch.next_offset - 1, batch.epoch, batch.timestamp));
      at = batch.next_offset;
    }
    bytes += std::uint64_t{1} << 20;  // what one read gives at most
  }
  co_return bytes;
}

runtime::Task<Result<>> Controller::Core::write_outbox() {
  Bytes batches = timeline.take_outbox();
  const Offset end = timeline.next_offset();
  snapshots.note_written(batches.size());
  CO_TRY(co_await log.append(std::move(batches)));
  // A leader that resigned while it waited for room: the quorum knows nothing of these records.
  if (!node->is_leader()) co_return co_await log.truncate(node->log_end());
  co_return co_await share_appended(end);
}

/// Followers write it while we flush it; our own end counts once that is done.
runtime::Task<Result<>> Controller::Core::share_appended(Offset end) {
  if (!node->is_leader()) co_return Result<>{};
  CO_TRY(co_await carry_out(node->appended(end, now())));
  const std::uint64_t generation = node->generation();
  CO_TRY(co_await log.flush());
  raft::Output flushed = node->flushed(end, generation, now());
  if (!flushed.empty()) outputs.push_back(std::move(flushed));
  progress.set();  // there is room in the outbox
  co_return Result<>{};
}

/// A live quorum rises to kraft.version 1: its voters go into the log with their directories.
runtime::Task<Result<>> Controller::Core::upgrade_kraft() {
  const std::int16_t level = *std::exchange(kraft_upgrade, std::nullopt);
  std::optional<raft::VoterSet> voters = voters_with_directories();
  if (!voters || !node->is_leader()) {
    progress.set();
    co_return Result<>{};
  }
  CO_TRY(co_await append_voters(*std::move(voters), level));
  // quorum-state has another layout from this level on.
  const raft::ElectionState state{node->epoch(), node->leader(), std::nullopt};
  CO_TRY(co_await log.write_election(state, level, node->voters()));
  co_return co_await share_appended(log.log_end());
}

/// They rule from here on; a majority of them must confirm it.
runtime::Task<Result<>> Controller::Core::write_voters(raft::VoterSet voters) {
  CO_TRY(co_await append_voters(std::move(voters), std::nullopt));
  peers.learn(node->voters());
  co_return co_await share_appended(log.log_end());
}

runtime::Task<Result<>> Controller::Core::commit(Offset high_watermark) {
  const Offset before = committed()->offset + 1;
  const std::int64_t producer_ids = committed()->next_producer_id;
  log.set_high_watermark(high_watermark);
  if (!timeline.commit(high_watermark)) {
    metadata::Replay replayed = timeline.committed();
    CO_TRY(co_await replay(replayed, high_watermark));
    timeline.set_committed(std::move(replayed));
  }
  if (committed()->next_producer_id > producer_ids) {
    co_await commit_mark.record(std::min(high_watermark, log.log_end()), tasks);
  }
  // The next start judges a damaged log by the voters of the newest snapshot.
  const auto& voters = node->voters_below(committed()->offset + 1).voters();
  if (!std::ranges::equal(node->voters_below(before).voters(), voters, {}, &raft::Voter::key,
                          &raft::Voter::key)) {
    snapshots.force();
  }
  publisher.publish(committed());
  resign_wanted = resign_wanted || raft::is_removed_leader(*node);
  progress.set();
  co_return Result<>{};
}

}  // namespace cairn::controller
