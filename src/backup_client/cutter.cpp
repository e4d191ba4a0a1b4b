// SPDX-License-Identifier: Apache-2.0
#include "cutter.hpp"

#include <cairn/backup/restore_gaps.hpp>

namespace cairn::backup_client {

using backup::CutStep;
using runtime::Task;

namespace {

constexpr int most_passes = 4, most_cuts = 10, cuts_before_hold = 3, most_holds = 2;
/// The longest that renewals delay a point of a continuous writer, beyond their last fetch.
constexpr Duration longest_renewal_delay = std::chrono::seconds(1);

}  // namespace

Cutter::Cutter(Clients& clients, Source& source, backup::Recorder& recorder, Copier& copier,
               const WriterOptions& options, std::string cluster_id)
    : clients_(clients),
      source_(source),
      recorder_(recorder),
      copier_(copier),
      options_(options),
      cluster_id_(std::move(cluster_id)) {}

Task<Result<backup::PointHeader>> Cutter::cut_and_copy() {
  const WallTime old_before =
      clock().wall() - std::chrono::floor<std::chrono::milliseconds>(options_.compacted_age);
  for (int pass = 1;; ++pass) {
    Attempt attempt;
    CO_TRY(co_await prepare(attempt));
    CO_TRY(co_await take_cut(attempt));
    CO_TRY(const backup::ClusterView later, co_await survey());
    if (std::string why = view_.why_outdated(later); !why.empty()) {
      attempt.flaws.push_back(std::move(why));
      attempt.may_improve = later.is_complete();
    }
    CO_TRY(co_await copy_to_cut(attempt));
    std::ranges::move(attempt.failures.sentences(), std::back_inserter(attempt.flaws));
    if (!attempt.flaws.empty() && attempt.may_improve && pass < most_passes) continue;
    CO_TRY(co_await renew(attempt, old_before));
    // A renewal that has met compaction beyond this cut needs a later one.
    if (options_.runs_once && attempt.flaws.empty() && !recorder_.state().renewals.empty() &&
        pass < most_passes)
      continue;
    report_renewals(attempt);
    std::ranges::move(recorder_.doubtful_copies(), std::back_inserter(attempt.flaws));
    co_return backup::PointHeader{
        .cluster_id = cluster_id_,
        .time = to_timestamp(attempt.time),
        .kind = attempt.flaws.empty() ? backup::PointKind::exact : backup::PointKind::inexact,
        .selection = options_.selection.words(),
        .flaws = std::move(attempt.flaws),
        .omissions = omissions(),
        .lagging = lagging(attempt)};
  }
}

// ---- before the cut ----

Task<Result<backup::ClusterView>> Cutter::survey() {
  CO_TRY(backup::ClusterView view, co_await source_.survey(options_.selection));
  if (view.cluster_id != cluster_id_) {
    co_return fail(ErrorCode::inconsistent_cluster_id, "the cluster was replaced",
                   fmt::format("the brokers now belong to the cluster {}, whose backup is kept "
                               "apart from that of {}",
                               view.cluster_id, cluster_id_));
  }
  for (const std::string& name : importing_) view.topics.erase(name);
  co_return view;
}

Task<Result<>> Cutter::prepare(Attempt& attempt) {
  importing_.clear();
  CO_TRY(view_, co_await survey());
  backup::State& state = recorder_.state();
  co_await settings_.read_cluster(view_, state);
  std::vector<std::string> probes =
      hidden_.begin_probe(state, view_, options_.selection, clock().now());
  CO_TRY(std::set<std::string> denied, co_await source_.hidden(std::move(probes)));
  hidden_.note_denied(std::move(denied));
  const std::set<std::string>& hidden = hidden_.all();
  if (recorder_.is_of_rebuilt_cluster(view_, hidden) && !options_.may_drop_topics) {
    co_return invalid(
        "the cluster has none of the backup's topics, as after the loss of its disks; run `cairn "
        "restore` first, and then continue with another URL; or, if the topics were deleted on "
        "purpose, run the backup once with --drop-topics");
  }
  recorder_.follow(view_, hidden);
  co_await leave_out_imports();
  recorder_.note_retention(clock().wall());
  if (is_offsets_log_denied_ || hidden.contains(std::string(backup::offsets_topic))) {
    co_await settings_.fetch_group_offsets(state);
  } else {
    settings_.forget_group_offsets(state);
  }
  if (const std::vector<std::string> unseen = hidden_.needed(); !unseen.empty()) {
    attempt.flaws.push_back(backup::some_of(unseen) +
                            ": the user lacks the Read permission on the topic");
  }
  const auto is_absent = [&](const auto& row) {
    return !view_.topics.contains(row.first) && !hidden.contains(row.first);
  };
  if (std::ranges::any_of(state.topics, is_absent))
    attempt.flaws.emplace_back("a topic may have been deleted, but not all brokers respond");
  steps_.clear();
  std::vector<TopicPartition> all;
  for (const auto& [name, topic] : view_.topics) {
    for (std::size_t i = 0; i < topic.leaders.size(); ++i) {
      all.push_back({name, PartitionIndex(static_cast<std::int32_t>(i))});
      steps_[backup::step_of(name)].push_back(all.back());
    }
  }
  const WallTime now = clock().wall();
  const backup::Offsets starts =
      co_await source_.list_offsets(view_, all, LogEnd::earliest, attempt.failures);
  recorder_.note_starts(starts, now);
  co_return Result<>();
}

Task<> Cutter::leave_out_imports() {
  importing_ = co_await settings_.read_topics(view_, recorder_.state());
  for (const std::string& name : importing_) {
    view_.topics.erase(name);
    recorder_.drop_topic(name);
  }
}

// ---- the cut ----

Task<Result<>> Cutter::take_cut(Attempt& attempt) {
  const int first_hold = needed_hold_ ? 1 : cuts_before_hold;
  for (int cut = 0; cut < most_cuts; ++cut) {
    const bool holds = cut >= first_hold && cut < first_hold + most_holds;
    CO_TRY(const bool is_quiet, co_await read_ends(attempt, holds));
    needed_hold_ = cut >= first_hold;
    if (is_quiet || !attempt.failures.is_empty()) co_return Result<>();
  }
  attempt.flaws.push_back(fmt::format(
      "transactions were being committed at each of {} cuts; {}", most_cuts,
      is_hold_denied_ ? "the user needs ClusterAction to delay commits for a moment"
                      : "only Cairn 0.4.0 or later delays commits for a cut, for 250 ms in 10 s"));
  co_return Result<>();
}

/// Returns whether no commit was under way meanwhile.
Task<Result<bool>> Cutter::read_ends(Attempt& attempt, bool holds) {
  Failures& failures = attempt.failures;
  const std::vector<TopicPartition>& of_transactions = steps_[CutStep::transactions];
  if (holds) is_hold_denied_ = !co_await source_.hold_commits(view_, protocol::CommitHold::begin);
  backup::Offsets before;
  attempt.ends.clear();
  for (const auto& [step, partitions] : steps_) {
    backup::Offsets ends =
        co_await source_.list_offsets(view_, partitions, LogEnd::latest, failures);
    (step == CutStep::transactions ? before : attempt.ends).merge(ends);
  }
  const backup::Offsets after =
      co_await source_.list_offsets(view_, of_transactions, LogEnd::latest, failures);
  attempt.time = clock().wall();
  if (holds && !is_hold_denied_)
    co_await source_.hold_commits(view_, protocol::CommitHold::release);
  CO_TRY(co_await copier_.copy(view_, after, attempt.time, failures));
  co_return recorder_.has_no_commit_since(before);
}

Task<Result<>> Cutter::copy_to_cut(Attempt& attempt) {
  CO_TRY(co_await copier_.copy(view_, attempt.ends, attempt.time, attempt.failures));
  const std::vector<TopicPartition> compacted = recorder_.compacted_past(attempt.ends);
  for (const TopicPartition& partition : compacted)
    attempt.failures.add(partition, "compaction has removed records in favour of later ones");
  const bool is_denied = attempt.failures.denies(backup::offsets_topic);
  const bool was_denied = std::exchange(is_offsets_log_denied_, is_denied);
  attempt.may_improve |=
      copier_.take_outdated() || !compacted.empty() || (is_denied && !was_denied);
  co_return Result<>();
}

// ---- after the cut ----

/// A continuous writer also advances renewals between its cuts, unless those take all its time.
Task<Result<>> Cutter::renew(const Attempt& attempt, WallTime old_before) {
  const backup::LogSizes sizes =
      co_await source_.log_sizes(view_, recorder_.partitions_to_measure());
  recorder_.begin_renewals(old_before, sizes, clock().wall());
  const Duration share = std::min(options_.interval / 4, longest_renewal_delay);
  const Instant until = options_.runs_once ? Instant::max() : clock().now() + share;
  co_return co_await copier_.renew(view_, attempt.time, until);
}

void Cutter::report_renewals(const Attempt& attempt) {
  if (!attempt.flaws.empty()) return;  // they have the same cause
  std::vector<std::string> problems = recorder_.abandoned_renewals();
  std::ranges::move(copier_.renewal_failures().sentences(), std::back_inserter(problems));
  for (const std::string& problem : problems) {
    if (options_.on_problem && std::ranges::count(renewal_problems_, problem) == 0)
      options_.on_problem("the backup keeps overwritten values of " + problem);
  }
  renewal_problems_ = std::move(problems);
}

/// A user who may not see __consumer_offsets may not see all groups either.
std::vector<TopicPartition> Cutter::lagging(const Attempt& attempt) const {
  std::vector<TopicPartition> all =
      backup::lagging_partitions(recorder_.state(), view_, attempt.ends);
  const std::string offsets(backup::offsets_topic);
  if (hidden_.all().contains(offsets)) all.push_back({offsets, PartitionIndex(0)});
  return all;
}

std::vector<std::string> Cutter::omissions() const {
  std::vector<std::string> all = settings_.omissions();
  std::ranges::move(hidden_.omissions(), std::back_inserter(all));
  for (const std::string& entry : options_.selection.included) {
    const auto is_named = [&](const auto& row) { return backup::matches(entry, row.first); };
    if (std::ranges::any_of(recorder_.state().topics, is_named) || hidden_.all().contains(entry))
      continue;
    all.push_back(fmt::format("{}: {}", entry,
                              importing_.contains(entry)
                                  ? "its restore is not complete"
                                  : "the cluster has no such topic to copy"));
  }
  return all;
}

}  // namespace cairn::backup_client
