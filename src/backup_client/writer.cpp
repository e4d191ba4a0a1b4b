// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/heartbeat.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/backup_client/upkeep.hpp>
#include <cairn/backup_client/writer.hpp>
#include <cairn/base/display.hpp>

#include "cutter.hpp"

namespace cairn::backup_client {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

/// An idle cluster gets a point this often.
constexpr std::int64_t longest_idle_ms = 3'600'000;
/// Conflicts that are further apart are not those with another continuous writer.
constexpr std::size_t rounds_between_conflicts = 3;

class Writer {
 public:
  Writer(Repository& repository, Clients& clients, WriterOptions options, runtime::Latch& stop)
      : repository_(repository), clients_(clients), options_(std::move(options)), stop_(stop) {}

  Task<Result<>> run() {
    for (client::Backoff backoff(1s, 30s);;) {
      const std::size_t rounds_before = rounds_;
      const Result<> ended = co_await run_session();
      if (ended || (stop_.is_set() && !options_.runs_once)) co_return Result<>();
      if (rounds_ > rounds_before) backoff.reset();
      const bool has_rival = runtime::is_already_there(ended.error());
      has_started_ |= has_rival || rounds_ > 0;
      if (!has_rival || rounds_ > rounds_before + rounds_between_conflicts) conflicts_ = 0;
      // A single point of another writer is usually from a run with --once.
      if (has_rival && ++conflicts_ <= (options_.runs_once ? 3 : 1)) continue;
      const Error error = has_rival ? rival_error() : ended.error();
      if (options_.runs_once || !has_started_) co_return std::unexpected(error);
      if (std::exchange(failure_, error.message()) != error.message() && options_.on_problem)
        options_.on_problem("no restore point is written: " + failure_);
      if (has_rival) co_await stand_by();
      const bool goes_on = co_await pause(backoff.next(repository_.shard().random()));
      if (!goes_on) co_return Result<>();
    }
  }

 private:
  runtime::Clock& clock() { return repository_.shard().clock(); }

  Task<bool> pause(Duration time) {
    co_await stop_.wait_until(clock(), clock().now() + time);
    const bool is_cancelled = co_await runtime::cancelled();
    co_return !stop_.is_set() && !is_cancelled;
  }

  Error rival_error() const {
    return invalid(fmt::format("another `cairn backup run` is writing to {}; {}", repository_.url(),
                               options_.runs_once ? "stop it, or use its restore points"
                                                  : "this one takes over when that one stops"))
        .error();
  }

  /// Waits while new points appear.
  Task<> stand_by() {
    for (std::uint64_t newest = 0; co_await repository_.list_points();) {
      const Repository::Points& points = repository_.points();
      if (points.empty() || points.rbegin()->first == newest) break;
      newest = points.rbegin()->first;
      if (!co_await pause(std::max<Duration>(6 * options_.interval, 5s))) break;
    }
  }

  /// Begins from the store's newest point, and ends at the first failure.
  Task<Result<>> run_session() {
    client::Cluster& cluster = clients_.cluster();
    CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
    const std::string cluster_id = cluster.metadata().cluster_id();
    CO_TRY(co_await repository_.begin_history(cluster_id));
    co_await note_new_backup();
    CO_TRY(const std::set<TopicPartition> incomplete, co_await find_incomplete());
    CO_TRY(backup::Point last, co_await repository_.load_newest_intact());
    const std::uint64_t newest =
        repository_.points().empty() ? 0 : repository_.points().rbegin()->first;
    if (last.header.number != newest) {
      CO_TRY(co_await skip_damaged(last, newest));
    }
    CO_TRY(check_selection(last.state));
    backup::Recorder recorder(std::move(last), repository_.shard().random()());
    for (const auto& [partition, copy] : recorder.state().copies) {
      if (options_.copies_all_anew || incomplete.contains(partition)) recorder.copy_anew(partition);
    }
    Source source(cluster);
    Copier copier(repository_, source, recorder, options_);
    Cutter cutter(clients_, source, recorder, copier, options_, cluster_id);
    const Result<> ended = co_await write_points(recorder, copier, cutter);
    co_await copier.stop();
    co_return ended;
  }

  /// `prune` may be deleting the records of any chain but the newest, so a writer builds on the
  /// intact point only if it is known to be in that chain.
  Task<Result<>> skip_damaged(backup::Point& intact, std::uint64_t newest) {
    const Result<backup::StoredPoint> top = co_await repository_.read_point(newest);
    if (!top && !is_damage(top.error())) co_return std::unexpected(top.error());
    CO_TRY(const std::vector<backup::ListedPack> packs, co_await repository_.list_packs());
    const bool is_in_newest_chain = top && top->header.base == intact.header.base;
    options_.copies_all_anew |= !is_in_newest_chain;
    report(
        {fmt::format("the points after {} are damaged, so the backup {}; run `cairn backup verify`",
                     intact.header.number,
                     is_in_newest_chain ? "continues from there" : "copies all partitions anew")});
    intact.skip_damaged(newest, packs.empty() ? 0 : packs.back().name.number + 1);
    co_return Result<>();
  }

  Task<> note_new_backup() {
    if (!repository_.points().empty()) co_return;
    // An earlier backup may be on a volume that is not mounted.
    report({fmt::format("{} has no points of this cluster, so a new backup begins",
                        repository_.url())});
    const auto clusters = co_await repository_.clusters();
    if (!clusters || clusters->size() < 2) co_return;
    report(
        {fmt::format("{} also has the backup of another cluster, so `verify`, `prune` and "
                     "`restore` need --cluster={} for this one",
                     repository_.url(), repository_.history_name())});
  }

  /// A single run reports by its exit code, so it checks the packs that its point builds on. That
  /// would delay the restart of a continuous writer, whose packs are many.
  Task<Result<std::set<TopicPartition>>> find_incomplete() {
    if (!options_.runs_once || repository_.points().empty()) co_return std::set<TopicPartition>();
    CO_TRY(Verification found, co_await verify(repository_, VerifyDepth::newest_points));
    CO_TRY(co_await repository_.list_points());  // a continuous writer has added some meanwhile
    if (!found.incomplete.empty()) {
      report(
          {fmt::format("objects are missing or corrupt, so the backup copies {} anew; `cairn "
                       "backup verify` names them",
                       counted(std::ssize(found.incomplete), "partition"))});
    }
    co_return std::move(found.incomplete);
  }

  Task<Result<>> write_points(backup::Recorder& recorder, Copier& copier, Cutter& cutter) {
    for (bool is_first = true;; is_first = false) {
      const Instant next = clock().now() + options_.interval;
      CO_TRY(const backup::PointHeader header, co_await cutter.cut_and_copy());
      const backup::Point& last = recorder.last_point();
      report(problems_of(header, last, recorder.state()));
      if (is_first || recorder.has_changed(header) ||
          std::abs(header.time - last.header.time) >= longest_idle_ms) {
        CO_TRY(co_await copier.store_point(header));
      }
      ++rounds_;
      failure_.clear();
      options_.copies_all_anew = false;
      co_await send_heartbeat(header, last);
      if (options_.runs_once) co_return Result<>();
      while (clock().now() < next) {
        CO_TRY(co_await copier.follow_active(cutter.view(), next));
        if (!co_await pause(std::min<Duration>(100ms, next - clock().now()))) co_return Result<>();
      }
      if (stop_.is_set()) co_return Result<>();
    }
  }

  static std::set<std::string> problems_of(const backup::PointHeader& header,
                                           const backup::Point& last, const backup::State& now) {
    std::set<std::string> problems;
    if (header.time < last.header.time - 1'000)
      problems.insert("this machine's clock is behind the previous point, so --at is imprecise");
    for (const std::string& flaw : header.flaws) problems.insert("the point is not exact: " + flaw);
    for (const std::string& what : header.omissions) problems.insert("the backup lacks " + what);
    for (const auto& [copy, loss] : now.losses) {
      if (!last.state.losses.contains(copy)) problems.insert(backup::describe(loss));
    }
    return problems;
  }

  Result<> check_selection(const backup::State& state) const {
    std::vector<std::string> dropped;
    for (const auto& [name, topic] : state.topics) {
      if (!options_.selection.contains(name)) dropped.push_back(name);
    }
    if (dropped.empty() || options_.may_drop_topics) return {};
    return invalid(
        fmt::format("the backup at {} has {}, which --topic and --exclude would leave out of new "
                    "points; use another URL, or add --drop-topics",
                    repository_.url(), backup::some_of(dropped)));
  }

  void report(std::set<std::string> problems) {
    for (const std::string& problem : problems) {
      if (!reported_.contains(problem) && options_.on_problem) options_.on_problem(problem);
    }
    reported_ = std::move(problems);
  }

  /// A failure must not delay the points, so the next attempt is a minute later.
  Task<> send_heartbeat(const backup::PointHeader& header, const backup::Point& last) {
    if (clock().now() < next_heartbeat_) co_return;
    const bool is_exact = header.kind == backup::PointKind::exact;
    const auto interval = std::chrono::ceil<std::chrono::milliseconds>(options_.interval);
    const backup::Heartbeat beat{.point_time = header.time,
                                 .exact_time = is_exact ? header.time : exact_time_of(last),
                                 .interval_ms = options_.runs_once ? 0 : interval.count(),
                                 .url = repository_.url()};
    exact_time_ = beat.exact_time;
    const auto& copies = last.state.copies;
    TopicPartition partition{std::string(backup::offsets_topic), PartitionIndex(0)};
    if (!copies.empty() && !copies.contains(partition) && !header.flaws.empty())
      partition = copies.begin()->first;  // the user may lack access to that topic
    client::CommittedOffsets offsets;
    offsets[partition] = {copies.contains(partition) ? copies.at(partition).end : Offset(0),
                          no_epoch, beat.text()};
    // A single run must not hide that a continuous writer has stopped.
    const std::string group =
        backup::heartbeat_group(repository_.url() + (options_.runs_once ? " once" : ""));
    const auto sent = co_await clients_.admin.alter_group_offsets(group, std::move(offsets));
    const ErrorCode code = sent && !sent->empty() ? sent->begin()->second : code_of(sent);
    const bool failed_before = std::exchange(heartbeat_fails_, code != ErrorCode::none);
    if (code == ErrorCode::none || code == ErrorCode::unknown_topic_or_partition) co_return;
    next_heartbeat_ = clock().now() + (failed_before ? 60s : 0s);
    if (failed_before || stop_.is_set() || !options_.on_problem) co_return;
    options_.on_problem(
        fmt::format("the cluster does not show this backup's age: the commit of the group {} "
                    "failed with {}",
                    group, to_string(code)));
  }

  std::int64_t exact_time_of(const backup::Point& last) const {
    return std::max(exact_time_, last.header.last_exact.time);
  }

  Repository& repository_;
  Clients& clients_;
  WriterOptions options_;
  runtime::Latch& stop_;
  std::size_t rounds_ = 0;
  int conflicts_ = 0;  // in a row, with another writer's points
  bool has_started_ = false;
  std::set<std::string> reported_;
  std::string failure_;  // that was reported last
  std::int64_t exact_time_ = 0;
  Instant next_heartbeat_{};
  bool heartbeat_fails_ = false;
};

}  // namespace

Task<Result<>> write_backup(Repository& repository, Clients& source, WriterOptions options,
                            runtime::Latch& stop) {
  Writer writer(repository, source, std::move(options), stop);
  co_return co_await writer.run();
}

}  // namespace cairn::backup_client
