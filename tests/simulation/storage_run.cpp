// SPDX-License-Identifier: Apache-2.0
#include "storage_run.hpp"

#include <fmt/format.h>

#include <cairn/base/log.hpp>

#include "journal_check.hpp"
#include "journal_damage.hpp"
#include "storage_batches.hpp"
#include "storage_host.hpp"
#include "storage_operations.hpp"
#include "storage_plan.hpp"
#include "storage_reset.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;
using storage::LogKey;

constexpr int tight_rounds = 40;   // with little space
constexpr int clients_first = 10;  // of them are left when internal topics write

class StorageRun {
 public:
  explicit StorageRun(const StorageRunOptions& options)
      : options_(options),
        world_(options.seed),
        random_(world_.random().fork()),
        plan_(draw_storage_plan(random_, options.seed)),
        host_(world_, draw_host_options(random_, plan_)) {
    attempts_.reserve(std::size_t{1} << 16);
    for (int i = 0; i < plan_.logs; ++i) add_log(i);
  }

  RunResult go() {
    const Instant began = world_.now();
    revive();
    for (int i = 0; i < options_.rounds && wrong_.empty(); ++i) round();
    if (wrong_.empty()) restart(Ending::stopped);
    if (wrong_.empty() && plan_.directories == 2) move_all();
    RunResult result{.trace_hash = world_.trace_hash(),
                     .virtual_time = world_.now() - began,
                     .faults = faults_,
                     .plan = words_of(plan_)};
    for (const Attempt& attempt : attempts_) result.acknowledged += attempt.fate == Fate::done;
    if (!wrong_.empty()) result.violations.push_back({"storage", wrong_ + recent_operations()});
    return result;
  }

 private:
  struct Hosted {
    LogModel model;
    int number = 0;
    std::int32_t epoch = 1;
    Offset decided{0};  // a cleaning went by markers below; nobody decides otherwise later
  };

  // ---- one round ----

  void round() {
    if (random_.chance(0.1)) world_.run_for(std::chrono::milliseconds(random_.below(6'000)));
    if (plan_.deletions && random_.chance(0.01)) return recreate_some();
    if (plan_.races && !host_.has_injected_errors() && random_.chance(0.02)) return reset(pick());
    const bool after_cleaning = std::exchange(cleaned_, false);
    const bool crashes = after_cleaning && plan_.journal && plan_.crashes && random_.chance(0.3);
    round_on(pick(), crashes ? Ending::crashed : draw_ending());
  }

  void round_on(LogKey key, Ending ending) {
    LogPointer log = host_.log(key);
    if (!log) return fail_with("a log is missing");
    auto asked = std::make_shared<Round>(attempts_);
    draw_faults(*asked);
    for (auto left = random_.between(1, 6); left > 0; --left) {
      ask(asked, logs_.at(key), log);
      if (random_.chance(0.4)) world_.run_for(std::chrono::microseconds(random_.below(1'500)));
    }
    if (ending == Ending::settled || ending == Ending::stopped) {
      if (!world_.run_until([&] { return asked->running == 0; }, 1min)) {
        return fail_with("I29: an operation never ended");
      }
    } else {
      world_.run_for(std::chrono::microseconds(random_.below(5'000)));
    }
    finish(key, asked, std::move(log), ending);
  }

  void finish(LogKey key, const RoundPointer& asked, LogPointer log, Ending ending) {
    const bool had_errors = std::exchange(host_.machine().faults().fails, nullptr) != nullptr;
    if (!low_space_) host_.machine().faults().space.reset();
    if (!asked->wrong.empty()) return fail_with(asked->wrong);
    pending_[key] = asked->asked;
    const bool lives = ending == Ending::settled || ending == Ending::stopped;
    if (lives && had_errors) world_.run_for(20ms);  // a journal write may still report its error
    // What a refusal leaves on the disk shows after a death.
    if (lives && asked->undone && plan_.kills && random_.chance(0.2)) ending = Ending::killed;
    if (lives && (asked->io_failed || host_.broken())) {
      // Whatever is asked of a broken log is refused; then the node ends, and recovers.
      probe_broken(key, log);
      const bool power = plan_.crashes && random_.chance(0.5);
      ending = power ? Ending::crashed : Ending::killed;
    }
    log.reset();  // it does not outlive its process
    if (!wrong_.empty()) return;
    if (ending != Ending::settled) return restart(ending);
    judge(key, Ending::settled);
    if (!wrong_.empty() && host_.broken()) {
      wrong_.clear();  // an error of the round that a move met only now
      return restart(Ending::killed);
    }
    if (cleaned_ && !host_.broken()) fail_with(find_stale_journal_record(host_.machine()));
    pending_.clear();
    if (random_.chance(0.3)) host_.learn_places();
    const LogPointer now = host_.log(key);
    if (now && wrong_.empty()) move_high_watermark(logs_.at(key), now);
  }

  void probe_broken(const LogKey& key, const LogPointer& log) {
    if (log->healthy()) return;
    auto asked = std::make_shared<Round>(attempts_);
    ask_append(asked, logs_.at(key), log, record::Origin::client);
    launch(asked, flush_log(asked, log));
    world_.run_until([&] { return asked->running == 0; }, 1min);
    if (!asked->wrong.empty()) fail_with(asked->wrong);
    for (const std::uint64_t id : asked->asked.appends) pending_[key].appends.push_back(id);
  }

  Ending draw_ending() {
    if (!random_.chance(0.06)) return Ending::settled;
    switch (random_.below(3)) {
      case 0:
        return plan_.kills ? Ending::killed : Ending::settled;
      case 1:
        return plan_.crashes ? Ending::crashed : Ending::settled;
      default:
        return plan_.stops ? Ending::stopped : Ending::settled;
    }
  }

  /// Faults that last for a round; little space lasts for many.
  void draw_faults(Round& asked) {
    world::DiskFaults& faults = host_.machine().faults();
    if (low_space_ && --low_space_rounds_ == 0) {
      low_space_ = false;
      faults.space.reset();
    } else if (plan_.low && !low_space_ && random_.chance(0.02)) {
      low_space_ = true;
      low_space_rounds_ = tight_rounds;
      internal_appends_ = 0;
      faults.space = host_.machine().used() + reserve + 4'000;
      note("little space");
    }
    faults.reserves = low_space_ || !plan_.unreserved;
    if (plan_.full && !low_space_ && random_.chance(0.05)) {
      faults.space = host_.machine().used() + random_.below(3'000);
      note_fault("full");
    }
    if (plan_.errors && random_.chance(0.02)) note_fault(host_.fail_some(random_));
    if (plan_.errors && plan_.journal && random_.chance(0.02)) note_fault(host_.fail_journal());
    asked.spacious = !faults.space.has_value();
  }

  void note_fault(std::string what) {
    ++faults_;
    note(std::move(what));
  }

  // ---- operations ----

  void ask(const RoundPointer& asked, Hosted& hosted, const LogPointer& log) {
    const Offset start = log->log_start();
    switch (random_.below(20)) {
      case 0:
        note("roll");
        return launch(asked, roll_log(asked, log));
      case 1:
        if (!plan_.truncations || !random_.chance(0.3)) break;
        return ask_truncation(asked, hosted, log);
      case 2: {
        const Offset to = between(start, log->high_watermark());
        note(fmt::format("start {}", to));
        return launch(asked, advance_start(asked, log, to, &host_.directories()));
      }
      case 3:
        if (low_space_) break;  // it would make room
        note("retention");
        return launch(asked, retain(asked, log));
      case 4:
        note("spill");
        return launch(asked, spill(asked, log));
      case 5:
        return launch(asked, read_some(asked, log, between(start, log->high_watermark())));
      case 6:
      case 7:
      case 8:
        note("flush");
        return launch(asked, flush_log(asked, log, FlushBy(random_.chance(0.1))));
      case 9:
        if (low_space_ && low_space_rounds_ > clients_first) break;
        return ask_append(asked, hosted, log, record::Origin::coordinator);
      case 10:
        if (!plan_.compaction) break;
        return ask_cleaning(asked);
      case 11:
        if (plan_.directories == 1 || !random_.chance(0.5)) break;
        return ask_move(asked);
      case 12:
      case 13:
        if (!plan_.transactions || low_space_) break;
        return submit(asked, hosted, log, draw_marker(random_), record::Origin::coordinator);
      default:
        break;
    }
    ask_append(asked, hosted, log, record::Origin::client);
  }

  void ask_cleaning(const RoundPointer& asked) {
    note("clean");
    cleaned_ = true;
    for (auto& [key, hosted] : logs_) {
      if (!host_.logs().at(key).options.cleaning.compact) continue;
      const LogPointer log = host_.log(key);
      hosted.decided = std::max({hosted.decided, log->high_watermark(), hosted.model.opened_end()});
      hosted.model.keys().note_cleaning(log->last_stable(), host_.now_ms());
    }
    launch(asked, clean(asked, &host_.directories()));
  }

  void ask_move(const RoundPointer& asked) {
    const LogKey key = pick();
    std::string to = fmt::format("/d{}", random_.below(2));
    note(fmt::format("move {} to {}", key.partition, to));
    launch(asked, move_log(asked, &host_.directories(), key, std::move(to)));
  }

  /// What was committed is never cut, also if a death has taken the high watermark back.
  void ask_truncation(const RoundPointer& asked, Hosted& hosted, const LogPointer& log) {
    const Offset committed = std::max(log->high_watermark(), hosted.decided);
    const Offset to = between(committed, log->log_end());
    note(fmt::format("truncate {}", to));
    ++hosted.epoch;
    launch(asked, truncate_log(asked, log, to));
  }

  void ask_append(const RoundPointer& asked, Hosted& hosted, const LogPointer& log,
                  record::Origin origin) {
    if (random_.chance(0.02)) ++hosted.epoch;
    submit(asked, hosted, log, draw_batch(random_, plan_, *log, origin), origin);
    if (origin == record::Origin::coordinator && low_space_) watch_internal(asked);
  }

  void submit(const RoundPointer& asked, const Hosted& hosted, const LogPointer& log,
              Attempt attempt, record::Origin origin) {
    attempt.timestamp = host_.now_ms() + random_.between(-4'000, 4'000);
    attempt.epoch = Epoch(hosted.epoch);
    attempts_.push_back(attempt);
    const std::uint64_t id = attempts_.size();
    asked->asked.appends.push_back(id);
    const bool internal = origin == record::Origin::coordinator;
    note(fmt::format("{} {}{}", words_of(attempt), id, internal ? " (internal)" : ""));
    launch(asked, append_batch(asked, log, id, origin));
  }

  /// L35: what clients may not take is left for internal topics.
  void watch_internal(const RoundPointer& asked) {
    const std::uint64_t id = attempts_.size();
    if (++internal_appends_ > 4) return;
    world_.run_until([&] { return attempts_[id - 1].fate != Fate::pending; }, 1min);
    if (attempts_[id - 1].fate == Fate::refused && !asked->io_failed &&
        host_.machine().faults().fails == nullptr) {
      asked->wrong = fmt::format("L35: internal batch {} found no room; clients took it", id);
    }
  }

  void move_high_watermark(Hosted& hosted, const LogPointer& log) {
    if (random_.chance(0.3)) return;
    log->set_high_watermark(std::max(log->durable(), log->high_watermark()));
    hosted.model.set_high_watermark(log->high_watermark());
  }

  void reset(LogKey key) {
    low_space_ = false;
    host_.machine().faults().space.reset();
    fail_with(reset_beside_other_tasks(world_, host_, key, random_));
    if (wrong_.empty()) recreate(key, 0.5);
  }

  /// The journal names a young log's batches by positions that its namesake uses again.
  void recreate_some() {
    const LogKey young = recreate(pick(), 0.5);
    if (!plan_.journal || !plan_.crashes || random_.chance(0.3)) return;
    if (wrong_.empty()) round_on(young, Ending::settled);
    if (!wrong_.empty()) return;
    const LogKey namesake = recreate(young, 1.0);
    if (wrong_.empty()) round_on(namesake, Ending::crashed);
  }

  /// Delete and create anew under the same name, perhaps with the same ID; or the node dies at it.
  LogKey recreate(LogKey old, double same_id) {
    const int number = logs_.at(old).number;
    host_.logs().erase(old);
    logs_.erase(old);
    const bool dies = plan_.crashes && random_.chance(0.4);
    const LogKey fresh = add_log(number, !dies && random_.chance(same_id) ? old.topic : TopicId());
    const HostedLog& log = host_.logs().at(fresh);
    note(fmt::format("recreate {}", log.partition));
    auto done = std::make_shared<bool>(false);
    auto work = [](storage::LogDirectories& directories, LogKey old, LogKey fresh, HostedLog log,
                   std::shared_ptr<bool> done) -> runtime::Task<> {
      const auto removed = co_await directories.remove(old);
      co_await directories.forget_removed();
      const auto made = directories.create(fresh, log.partition, log.options);
      *done = removed && made;
    };
    host_.spawn(work(host_.directories(), old, fresh, log, done));
    if (dies) {
      world_.run_for(std::chrono::microseconds(random_.below(8'000)));
      restart(Ending::crashed);
      return fresh;
    }
    low_space_ = false;
    host_.machine().faults().space.reset();
    world_.run_until([&] { return *done || host_.broken(); }, 1min);
    if (!*done) fail_with("a deletion or a creation failed");
    return fresh;
  }

  // ---- lives ----

  void restart(Ending ending) {
    if (host_.broken() && !host_.has_injected_errors())
      return fail_with("F1: a directory went offline without an I/O error");
    note_fault(ending == Ending::stopped ? "stop" : ending == Ending::killed ? "kill" : "crash");
    host_.machine().faults() = {};
    low_space_ = false;
    host_.list_files();
    const bool dropped = host_.machine().has_dropped();
    if (ending == Ending::stopped) {
      if (!host_.stop(plan_.crashes ? 1ms * random_.below(60) : 1h)) ending = Ending::crashed;
    } else if (ending == Ending::killed) {
      host_.kill();
      if (dropped) ending = Ending::crashed;  // what was not flushed may be gone all the same
    } else {
      host_.crash();
    }
    host_.list_files();
    if (plan_.damage && random_.chance(0.5)) damage_a_file();
    const bool corrupts = !plan_.errors && random_.chance(0.6);
    if (corrupts) note(corrupt_journals(host_.machine(), random_));
    ending = die_while_loading(ending);
    revive();
    if (corrupts) remove_kept_journals(host_.machine());
    fail_with(find_rejected_journal(host_.machine()));
    if (!wrong_.empty()) return;
    // Whoever comes back is elected anew: what it writes now is never of an epoch that was lost.
    for (auto& [key, hosted] : logs_) ++hosted.epoch;
    for (const auto& [key, hosted] : logs_) {
      // A move that goes on may be between its two names.
      if (!world_.run_until([&] { return host_.places_of(key) <= 1; }, 1min)) {
        return fail_with("a log stands in two directories");
      }
      if (wrong_.empty()) judge(key, ending);
    }
    pending_.clear();
  }

  void damage_a_file() {
    const std::string what = host_.damage(random_);
    note(what);
    for (auto& [key, hosted] : logs_) {
      if (what.contains("log-start-offset-checkpoint")) hosted.model.lose_start();
      if (what.contains(".snapshot")) hosted.model.lose_snapshot();
    }
  }

  /// Hit again before it serves; with the marker of a clean stop, too (L29).
  Ending die_while_loading(Ending ending) {
    for (int i = 0; i < 3 && random_.chance(0.25); ++i) {
      host_.begin();
      if (plan_.errors && random_.chance(0.3)) note_fault(host_.fail_some(random_));
      world_.run_for(std::chrono::microseconds(random_.below(40'000)));
      host_.machine().faults() = {};
      note_fault("dies while it loads");
      const bool power = plan_.crashes && random_.chance(0.6);
      const bool dropped = host_.machine().has_dropped();
      power ? host_.crash() : host_.kill();
      if (power || dropped) {
        ending = ending == Ending::stopped ? Ending::stopped : Ending::crashed;
      }
    }
    return ending;
  }

  void revive() {
    host_.begin();
    if (!world_.run_until([this] { return host_.ready() || host_.broken(); }, 1min) ||
        host_.broken()) {
      fail_with(fmt::format("I29: the start failed: {}", host_.refused()));
    }
  }

  /// Without faults every move comes to its end, and leaves one whole log.
  void move_all() {
    for (const auto& [key, hosted] : logs_) {
      const LogPointer log = host_.log(key);
      const std::string to = log->directory().starts_with("/d0/") ? "/d1" : "/d0";
      const auto asked = std::make_shared<Round>(attempts_);
      launch(asked, move_log(asked, &host_.directories(), key, to));
      const auto moved = [&] { return log->directory().starts_with(to + "/"); };
      if (!world_.run_until(moved, 1min)) return fail_with("I29: a move never ended");
      judge(key, Ending::settled);
    }
  }

  // ---- judgement ----

  void judge(const LogKey& key, Ending ending) {
    const LogPointer log = host_.log(key);
    if (!log) return fail_with("a log is missing after a start");
    Hosted& hosted = logs_.at(key);
    auto content = host_.run(read_all_of(log, 1 + random_.below(4'000)));
    if (!content) return fail_with(fmt::format("I24: unreadable: {}", content.error().why));
    logging::debug("judged: partition={} start={} end={} high_watermark={}", log->partition(),
                   content->start, content->end, log->high_watermark());
    const storage::LogOptions& options = host_.logs().at(key).options;
    RetentionBounds bounds{.now_ms = host_.now_ms()};
    if (options.deletes_by_policy) {
      bounds.bytes = options.retention.retention_bytes;
      bounds.age_ms = options.retention.retention_ms;
    }
    std::string wrong = hosted.model.judge(pending_[key], std::move(*content), ending, bounds);
    if (wrong.empty()) pending_.erase(key);
    if (wrong.empty() && log->log_end() > log->log_start()) {
      const std::vector<Found>& batches = hosted.model.batches();
      wrong = host_.run(probe(log, batches, between(log->log_start(), log->log_end() - 1),
                              batches[random_.below(batches.size())].timestamp,
                              hosted.model.highest_start_wanted()));
    }
    if (!wrong.empty()) fail_with(fmt::format("{}: {}", log->partition(), wrong));
    if (ending != Ending::settled) hosted.model.set_high_watermark(log->high_watermark());
  }

  void launch(const RoundPointer& round, runtime::Task<> operation) {
    host_.launch(*round, std::move(operation));
  }

  // ---- small things ----

  LogKey add_log(int number, TopicId topic = {}) {
    const LogKey key{topic.is_zero() ? Uuid::random(random_) : topic, PartitionIndex(number)};
    storage::LogOptions options = draw_log_options(random_, plan_);
    host_.logs().emplace(key, HostedLog{{"topic", key.partition}, key.topic, std::move(options)});
    logs_.emplace(key, Hosted{.model = LogModel(attempts_), .number = number});
    return key;
  }
  LogKey pick() {
    auto at = logs_.begin();
    std::advance(at, static_cast<std::ptrdiff_t>(random_.below(logs_.size())));
    return at->first;
  }
  Offset between(Offset low, Offset high) {
    return Offset(random_.between(low.value(), std::max(low, high).value()));
  }
  void note(std::string what) {
    recent_.push_back(std::move(what));
    if (recent_.size() > 40) recent_.erase(recent_.begin());
  }
  std::string recent_operations() const {
    std::string text = "\n    after: ";
    for (const std::string& what : recent_) text += what + "; ";
    return text;
  }
  void fail_with(std::string what) {
    if (wrong_.empty()) wrong_ = std::move(what);
  }

  StorageRunOptions options_;
  world::World world_;
  Random random_;
  StoragePlan plan_;
  StorageHost host_;
  std::vector<Attempt> attempts_;
  std::map<LogKey, Hosted> logs_;
  std::map<LogKey, Asked> pending_;  // of the round that ended now
  std::vector<std::string> recent_;
  bool cleaned_ = false;  // in the previous round
  bool low_space_ = false;
  int low_space_rounds_ = 0;
  int internal_appends_ = 0;
  std::size_t faults_ = 0;
  std::string wrong_;
};

}  // namespace

RunResult simulate_storage(const StorageRunOptions& options) { return StorageRun(options).go(); }

}  // namespace cairn::simulation
