// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/claims.hpp>
#include <cairn/backup/restore_plan.hpp>
#include <cairn/backup/retries.hpp>
#include <cairn/backup_client/upkeep.hpp>
#include <cairn/backup_client/writer.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/display.hpp>

#include "cutter.hpp"
#include "heartbeat_sender.hpp"
#include "store_check.hpp"

namespace cairn::backup_client {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

/// An idle cluster gets a point this often.
constexpr std::int64_t longest_idle_ms = 3'600'000;

backup::Ending ending_of(const Error& error) {
  if (runtime::is_already_there(error)) return backup::Ending::conflict;
  return is_damage(error) ? backup::Ending::damage : backup::Ending::failure;
}

class Writer {
 public:
  Writer(Repository& repository, Clients& clients, WriterOptions options, runtime::Latch& stop)
      : repository_(repository), clients_(clients), options_(std::move(options)), stop_(stop) {}

  Task<Result<>> run() {
    using Action = backup::Retries::Action;
    for (client::Backoff backoff(1s, 30s);;) {
      const Result<> ended = co_await run_session();
      if (ended || (stop_.is_set() && !options_.runs_once)) co_return Result<>();
      const backup::Ending ending = ending_of(ended.error());
      const bool has_rival = ending == backup::Ending::conflict;
      if (!has_rival) co_await withdraw_claim(ended.error());
      if (retries_.has_progressed()) backoff.reset();
      const Action action = retries_.after(ending);
      if (action == Action::restart) continue;
      const Error error = has_rival ? rival_error() : ended.error();
      if (action == Action::give_up) co_return std::unexpected(error);
      if (std::exchange(failure_, error.message()) != error.message())
        say("no restore point is written: " + failure_);
      if (action == Action::stand_by) co_await stand_by();
      const bool goes_on = co_await pause(backoff.next(repository_.shard().random()));
      if (!goes_on) co_return Result<>();
    }
  }

 private:
  runtime::Clock& clock() { return repository_.shard().clock(); }
  void say(const std::string& problem) const {
    if (options_.on_problem) options_.on_problem(problem);
  }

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

  /// After a failure, the last heartbeat remains valid only if the store still has its point.
  Task<> withdraw_claim(Error error) {
    if (stop_.is_set()) co_return;
    if (held_.number == 0) co_return co_await withdraw_earlier_claim(std::move(error));
    Result<backup::PointSizes> held = std::unexpected(error);
    if (!is_damage(error)) held = co_await list_chain(repository_, held_);
    if (held || runtime::is_already_there(held.error())) co_return;
    const backup::Problem problem =
        is_damage(held.error()) ? backup::Problem::lost_objects : backup::Problem::unverified;
    co_await heartbeats_.send(claims_.withdraw(problem, held.error().message()));
  }

  /// The age of a single run's point raises no finding, so a later run reports its store's failure.
  Task<> withdraw_earlier_claim(Error error) {
    const bool is_of_store = is_damage(error) || error.code == ErrorCode::network_exception;
    if (!options_.runs_once || !is_of_store || !has_reached_cluster_) co_return;
    const std::optional<backup::Heartbeat> earlier = co_await heartbeats_.read(repository_.url());
    if (!earlier) co_return;  // a mistyped URL leaves no trace
    const std::int64_t now = to_timestamp(clock().wall());
    co_await heartbeats_.send(claims_.withdraw(backup::Problem::unverified, error.message(), now));
  }

  /// A restart must not end the report of a loss, nor hide that of the whole backup.
  Task<> resume_claims() {
    const std::optional<backup::Heartbeat> earlier = co_await heartbeats_.read(repository_.url());
    if (earlier) claims_.resume(*earlier, first_point_, to_timestamp(clock().wall()));
  }

  /// Begins from the store's newest point, and ends at the first failure.
  Task<Result<>> run_session() {
    client::Cluster& cluster = clients_.cluster();
    CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
    has_reached_cluster_ = true;
    const std::string cluster_id = cluster.metadata().cluster_id();
    CO_TRY(co_await begin_history(cluster_id));
    co_await note_new_backup();
    CO_TRY(const std::optional<Verification> found, co_await verify_if_due());
    CO_TRY(backup::Point last, co_await repository_.load_newest_intact());
    const std::uint64_t newest =
        repository_.points().empty() ? 0 : repository_.points().rbegin()->first;
    const std::string loss = backup::loss_at_start(held_.number, last.header.number, newest);
    if (!loss.empty()) held_ = {};
    if (first_point_ == 0) first_point_ = newest + 1;
    if (last.header.number != newest) {
      CO_TRY(co_await skip_damaged(last, newest));
    }
    const std::set<backup::CopyId> replaced = co_await plan_repair(last, found, loss);
    CO_TRY(check_selection(last.state));
    if (!co_await pause(retries_.begin_session(clock().now())) && !options_.runs_once)
      co_return Result<>();
    CO_TRY(const auto unclaimed, co_await repository_.list_packs_from(last.header.next_pack));
    backup::Recorder recorder(std::move(last), repository_.shard().random()());
    if (!unclaimed.empty()) recorder.skip_packs_below(unclaimed.back().name.number + 1);
    for (const auto& [partition, copy] : recorder.state().copies) {
      if (replaced.contains(copy.id)) recorder.copy_anew(partition);
    }
    if (newest != 0 && recorder.last_point().header.offsets_topic_id.is_zero()) {
      if (co_await heartbeats_.read(repository_.url())) recorder.note_heartbeat();
    }
    Source source(cluster);
    Copier copier(repository_, source, recorder, options_);
    if (!unclaimed.empty()) copier.save_progress_early();
    Cutter cutter(clients_, source, recorder, copier, options_, cluster_id);
    StoreCheck check(repository_, options_, recorder.last_point(), replaced);
    Result<> ended;
    if (!found && loss.empty()) ended = co_await check_before_first_point(recorder, check);
    if (ended) ended = co_await write_points(recorder, copier, cutter, check);
    co_await check.stop();
    co_await copier.stop();
    co_return ended;
  }

  /// A store that ignores If-None-Match keeps a version of each write, so a retry does not write.
  Task<Result<>> begin_history(std::string cluster_id) {
    const bool is_known = cluster_id_ == cluster_id;
    if (is_known) {
      const Result<> begun = co_await repository_.check_history();
      if (begun) co_return co_await repository_.list_points();
    } else {
      held_ = {};
      claims_ = new_claims();
    }
    CO_TRY(co_await repository_.begin_history(cluster_id));
    if (is_known) co_return Result<>();
    CO_TRY(const bool is_safe, co_await repository_.rejects_overwrites(cluster_id));
    cluster_id_ = cluster_id;
    if (is_safe) co_return Result<>();
    claims_.note_overwrites();
    say("the store ignores If-None-Match, so two writers could overwrite each other's points; "
        "upgrade the store, or never run two writers at once, also with --once");
    co_return Result<>();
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

  /// A single run reports by its exit code, so it always checks the packs that its point builds on.
  /// That would delay the restart of a continuous writer, which therefore needs a suspicion.
  Task<Result<std::optional<Verification>>> verify_if_due() {
    if (!retries_.needs_verification() || repository_.points().empty()) co_return std::nullopt;
    CO_TRY(Verification found, co_await verify(repository_, VerifyDepth::newest_points));
    CO_TRY(co_await repository_.list_points());  // a continuous writer has added some meanwhile
    co_return found;
  }

  /// Returns the copies to replace. A loss is reported first, because the new copy may take hours.
  Task<std::set<backup::CopyId>> plan_repair(const backup::Point& last,
                                             const std::optional<Verification>& found,
                                             std::string loss) {
    std::set<backup::CopyId> replaced;
    for (const auto& [partition, copy] : last.state.copies) {
      if (options_.copies_all_anew || (found && found->incomplete.contains(partition)))
        replaced.insert(copy.id);
      const auto renewal = last.state.renewals.find(partition);
      if (renewal != last.state.renewals.end() && replaced.contains(copy.id))
        replaced.insert(renewal->second.id);
    }
    if (found && !found->incomplete.empty()) {
      report(
          {fmt::format("objects are missing or corrupt, so the backup copies {} anew; `cairn "
                       "backup verify` names them",
                       counted(std::ssize(found->incomplete), "partition"))});
      loss = found->problems.empty() ? "a pack is missing" : found->problems.back();
    }
    heartbeats_.follow(last);
    // An earlier exact point may need the lost objects too.
    if (found && found->last_good_exact.point < last.header.last_exact.point)
      claims_.distrust(last);
    if (loss.empty()) co_return replaced;
    claims_.note_loss(last, loss, to_timestamp(clock().wall()));
    co_await heartbeats_.send(claims_.withdraw(backup::Problem::lost_objects, loss));
    if (const Duration delay = retries_.note_loss(clock().now()); delay > Duration::zero()) {
      say(
          fmt::format("the store has lost objects again ({}), so the next copy begins in {}; check "
                      "its lifecycle rules, its mount, and who may delete there",
                      loss, human_duration(delay)));
    }
    co_return replaced;
  }

  /// A point that builds on a visible loss would be labelled exact.
  Task<Result<>> check_before_first_point(const backup::Recorder& recorder, StoreCheck& check) {
    if (recorder.last_point().header.number == 0 || !retries_.checks_packs(clock().now()))
      co_return Result<>();
    const Result<> checked = co_await check.check_packs(recorder.last_point());
    co_return checked || is_damage(checked.error()) ? checked : Result<>();
  }

  /// Reports the point if the store has it. Fails if objects seem to be lost. An object that the
  /// store does not return, such as an archived one, is reported, but stops no further points.
  Task<Result<>> confirm(const backup::PointHeader& cut, const backup::Point& last,
                         StoreCheck& check, std::set<std::string>& problems) {
    ASSERT(last.header.number != 0, "a round has a stored point");
    held_ = backup::chain_of(last);
    heartbeats_.follow(last);
    if (!std::exchange(has_resumed_, true)) co_await resume_claims();
    const StoreCheck::Depth depth =
        retries_.checks_packs(clock().now()) ? StoreCheck::Depth::packs : StoreCheck::Depth::points;
    const Result<bool> has_exact = co_await check.check(last, depth);
    if (has_exact) {
      if (!*has_exact) claims_.distrust(last);
      co_await heartbeats_.send(claims_.confirm(cut, last));
      co_return Result<>();
    }
    if (ending_of(has_exact.error()) != backup::Ending::failure || options_.runs_once)
      co_return std::unexpected(has_exact.error());
    CO_TRY(co_await list_chain(repository_, held_));  // only a new session creates a deleted folder
    const std::string why = has_exact.error().message();
    problems.insert("the newest point is not confirmed: " + why);
    co_await heartbeats_.send(claims_.withdraw(backup::Problem::unverified, why, cut.time));
    co_return Result<>();
  }

  Task<Result<>> write_points(backup::Recorder& recorder, Copier& copier, Cutter& cutter,
                              StoreCheck& check) {
    std::set<std::string> of_store;
    for (bool is_first = true;; is_first = false) {
      const Instant next = clock().now() + options_.interval;
      CO_TRY(const backup::PointHeader header, co_await cutter.cut_and_copy());
      const backup::Point& last = recorder.last_point();
      std::set<std::string> problems = problems_of(header, last, recorder.state());
      problems.insert(of_store.begin(), of_store.end());
      report(problems);
      if (is_first || recorder.has_changed(header) ||
          std::abs(header.time - last.header.time) >= longest_idle_ms) {
        CO_TRY(co_await copier.store_point(header));
      }
      retries_.note_round();
      options_.copies_all_anew = false;
      of_store.clear();
      CO_TRY(co_await confirm(header, last, check, of_store));
      problems.insert(of_store.begin(), of_store.end());
      report(std::move(problems));
      failure_.clear();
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
    if (!header.selection.empty() && now.topics.empty())
      problems.insert("the backup has no topic, because --topic and --exclude match none");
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
      if (!reported_.contains(problem)) say(problem);
    }
    reported_ = std::move(problems);
  }

  backup::Claims new_claims() const {
    const auto interval = std::chrono::ceil<std::chrono::milliseconds>(options_.interval);
    return {repository_.url(), options_.runs_once ? 0 : interval.count()};
  }

  Repository& repository_;
  Clients& clients_;
  WriterOptions options_;
  runtime::Latch& stop_;
  backup::Retries retries_{options_.runs_once ? backup::Schedule::once
                                              : backup::Schedule::continuous};
  backup::Claims claims_ = new_claims();
  HeartbeatSender heartbeats_{clients_, clock(), options_, stop_};
  std::optional<std::string> cluster_id_;  // whose history is begun
  backup::Chain held_;                     // of the last point that this writer has stored
  std::uint64_t first_point_ = 0;
  bool has_reached_cluster_ = false, has_resumed_ = false;
  std::set<std::string> reported_;
  std::string failure_;  // that was reported last
};

}  // namespace

Task<Result<>> write_backup(Repository& repository, Clients& source, WriterOptions options,
                            runtime::Latch& stop) {
  Writer writer(repository, source, std::move(options), stop);
  co_return co_await writer.run();
}

}  // namespace cairn::backup_client
