// SPDX-License-Identifier: Apache-2.0
#include "cutter.hpp"

namespace cairn::backup_client {

using backup::CutStep;
using runtime::Task;

namespace {

constexpr int most_passes = 4, most_cuts = 10, cuts_before_hold = 3, most_holds = 2;
/// No topic has this name, so only a user who may not describe all topics is denied it.
constexpr const char* any_topic = "cairn-backup-permission-probe";

/// The names and prefixes in deny ACLs. Those may apply to this user.
std::set<std::string> denied_topics(const backup::State& state,
                                    const backup::Selection& selection) {
  constexpr std::int8_t topic = 2, deny = 2;
  std::set<std::string> names;
  for (const auto& [acl, is_there] : state.acls) {
    if (acl.resource_type == topic && acl.permission == deny && acl.name != "*" &&
        selection.contains(acl.name))
      names.insert(acl.name);
  }
  return names;
}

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
  recorder_.refresh_compacted(options_.compacted_age, clock().wall());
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
    co_return backup::PointHeader{
        .cluster_id = cluster_id_,
        .time = to_timestamp(attempt.time),
        .kind = attempt.flaws.empty() ? backup::PointKind::exact : backup::PointKind::inexact,
        .selection = options_.selection.words(),
        .flaws = std::move(attempt.flaws),
        .omissions = omissions()};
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
  CO_TRY(co_await find_hidden());
  if (recorder_.is_of_rebuilt_cluster(view_, hidden_) && !options_.may_drop_topics) {
    co_return invalid(
        "the cluster has none of the backup's topics, as after the loss of its disks; run `cairn "
        "restore` first, and then continue with another URL, or once with --drop-topics");
  }
  recorder_.follow(view_, hidden_);
  co_await leave_out_imports();
  if (is_offsets_log_denied_ || hidden_.contains(std::string(backup::offsets_topic))) {
    co_await settings_.fetch_group_offsets(state);
  } else {
    settings_.forget_group_offsets(state);
  }
  std::vector<std::string> unseen(hidden_.begin(), hidden_.end());
  std::erase_if(unseen, [this](const std::string& name) { return guessed_.contains(name); });
  if (!unseen.empty()) {
    attempt.flaws.push_back(backup::some_of(unseen) +
                            ": the user lacks the Read permission on the topic");
  }
  const auto is_absent = [this](const auto& row) {
    return !view_.topics.contains(row.first) && !hidden_.contains(row.first);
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

/// Metadata omits a topic that the user may not describe, as if it did not exist. Each denial is an
/// entry in the audit log, so known ones are seldom checked again.
Task<Result<>> Cutter::find_hidden() {
  std::set<std::string> absent{std::string(backup::offsets_topic),
                               std::string(backup::transactions_topic)};
  for (const auto& [name, topic] : recorder_.state().topics) {
    if (options_.selection.contains(name)) absent.insert(name);
  }
  for (const std::string& entry : options_.selection.included) {
    if (!entry.ends_with('*') && options_.selection.contains(entry)) absent.insert(entry);
  }
  guessed_ = denied_topics(recorder_.state(), options_.selection);
  if (options_.selection.included.empty()) guessed_.insert(any_topic);
  std::erase_if(guessed_, [&](const std::string& name) { return !absent.insert(name).second; });
  std::erase_if(absent, [this](const std::string& name) { return view_.topics.contains(name); });
  const bool is_due = clock().now() >= look_for_hidden_at_;
  if (is_due) look_for_hidden_at_ = clock().now() + std::chrono::minutes(1);
  std::erase_if(hidden_, [&](const std::string& name) { return is_due || !absent.contains(name); });
  std::erase_if(absent, [this](const std::string& name) { return hidden_.contains(name); });
  CO_TRY(std::set<std::string> denied, co_await source_.hidden({absent.begin(), absent.end()}));
  hidden_.merge(denied);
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
  CO_TRY(co_await copier_.copy(view_, after, failures));
  co_return recorder_.has_no_commit_since(before);
}

Task<Result<>> Cutter::copy_to_cut(Attempt& attempt) {
  CO_TRY(co_await copier_.copy(view_, attempt.ends, attempt.failures));
  const std::vector<TopicPartition> compacted = recorder_.compacted_past(attempt.ends);
  for (const TopicPartition& partition : compacted)
    attempt.failures.add(partition, "compaction has removed records in favour of later ones");
  const bool is_denied = attempt.failures.denies(backup::offsets_topic);
  const bool was_denied = std::exchange(is_offsets_log_denied_, is_denied);
  attempt.may_improve |=
      copier_.take_outdated() || !compacted.empty() || (is_denied && !was_denied);
  co_return Result<>();
}

std::vector<std::string> Cutter::omissions() const {
  std::vector<std::string> all = settings_.omissions();
  if (hidden_.contains(any_topic)) {
    all.emplace_back(
        "any topic that the user may not describe: grant Read on all topics, or name the topics "
        "with --topic");
  }
  for (const std::string& name : guessed_) {
    if (hidden_.contains(name) && !hidden_.contains(any_topic)) {
      all.push_back(fmt::format(
          "the topics that an ACL on {} denies to the user: remove it, or use --exclude", name));
    }
  }
  for (const std::string& entry : options_.selection.included) {
    const auto is_named = [&](const auto& row) { return backup::matches(entry, row.first); };
    if (std::ranges::any_of(recorder_.state().topics, is_named) || hidden_.contains(entry))
      continue;
    all.push_back(fmt::format("{}: {}", entry,
                              importing_.contains(entry)
                                  ? "its restore is not complete"
                                  : "the cluster has no such topic to copy"));
  }
  return all;
}

}  // namespace cairn::backup_client
