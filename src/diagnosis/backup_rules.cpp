// SPDX-License-Identifier: Apache-2.0
// Backups that are damaged, incomplete or too old, and restores that are not complete.
#include <algorithm>

#include <cairn/config/topic_config.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {

namespace {

void examine_restores(Examination& exam) {
  for (const auto& [name, settings] : exam.facts.topic_settings) {
    const auto mark = settings.find(std::string(config::import_key));
    if (mark == settings.end() || mark->second.empty()) continue;
    exam.add({.code = Code::topic_being_restored,
              .subject = {Subject::Kind::topic, name},
              .summary = fmt::format("topic {} is incomplete, so clients cannot use it", name),
              .cause = "`cairn restore` is still running, or was interrupted; in that case, repeat "
                       "its command",
              .evidence = {"cairn.import=" + mark->second},
              .next_command = command_on("cairn topic describe", name),
              .later = {{"abandon the restore", command_on("cairn topic delete", name)}}});
  }
}

struct BackupAdvice {
  Code code;
  const char *summary, *cause, *command;
};

BackupAdvice advice_on(backup::Problem problem) {
  switch (problem) {
    case backup::Problem::lost_objects:
      return {Code::backup_damaged, "has lost objects, so earlier points may not restore",
              "objects are missing or corrupt, and the writer copies their records anew; check the "
              "store's lifecycle rules, its mount, and who may delete there",
              "cairn backup verify"};
    case backup::Problem::unverified:
      return {Code::backup_damaged, "cannot be read, so no restore point is confirmed",
              "the writer's requests to the store fail", "cairn backup verify"};
    case backup::Problem::no_topics:
      return {Code::backup_incomplete, "has no topic",
              "--topic and --exclude match no topic that the writer can read; correct them",
              "cairn backup list"};
    case backup::Problem::lost_records:
      return {Code::backup_incomplete, "lacks records that the source has lost",
              "records disappeared from the source; raise a retention that is too short for the "
              "backup, or restore an earlier point before it is pruned",
              "cairn backup list"};
    case backup::Problem::omission:
      return {Code::backup_incomplete, "is incomplete",
              "the writer cannot read all that it should copy; check its options and permissions",
              "cairn backup list"};
    case backup::Problem::overwrites:
      break;
  }
  return {Code::backup_store_unsafe, "is in a store that ignores If-None-Match",
          "two writers could overwrite each other's points; upgrade the store, or never run two "
          "writers at once, also with --once",
          "cairn backup verify"};
}

LaterStep forgetting_backup(const GroupFacts& group) {
  return {"forget a backup that is no longer wanted", command_on("cairn group delete", group.id())};
}

void examine_problems(Examination& exam, const GroupFacts& group, const backup::Heartbeat& beat) {
  for (const auto& [problem, detail] : beat.problems) {
    const BackupAdvice advice = advice_on(problem);
    exam.add({.code = advice.code,
              .summary = fmt::format("the backup at {} {}", beat.url, advice.summary),
              .cause = detail.empty() ? advice.cause : fmt::format("{} ({})", advice.cause, detail),
              .evidence = {"its last point of any kind is from " + utc_text(beat.point_time)},
              .next_command = command_on(advice.command, beat.url),
              .related = {group_subject(group.id())},
              .later = {forgetting_backup(group)}});
  }
}

/// The schedule of runs with --once is unknown, so only their outcome is judged.
void examine_age(Examination& exam, const GroupFacts& group, const backup::Heartbeat& beat) {
  constexpr std::int64_t tolerated_ms = 300'000;
  const std::int64_t now = to_timestamp(exam.facts.taken);
  const std::int64_t due =
      beat.interval_ms == 0 ? beat.point_time : now - tolerated_ms - (3 * beat.interval_ms);
  if (beat.exact_time >= due) return;
  const bool is_writing = beat.point_time >= due;
  const bool is_explained =
      !beat.problems.empty() && beat.problems.begin()->first <= backup::Problem::no_topics;
  if (is_writing && is_explained && beat.exact_time == 0) return;
  const std::string age = human_duration(std::chrono::milliseconds(now - beat.exact_time));
  Finding finding{
      .code = Code::backup_overdue,
      .summary = beat.exact_time == 0
                     ? fmt::format("the backup at {} has no exact restore point", beat.url)
                     : fmt::format("the newest exact restore point at {} is {} old", beat.url, age),
      .cause = is_writing ? "its newer points are not exact; the backup names the reason"
                          : "unknown: `cairn backup run` has stopped, cannot reach the cluster or "
                            "its store, or is in a long copy; see its output",
      .evidence = {"its last point of any kind is from " + utc_text(beat.point_time)},
      .next_command = command_on("cairn backup list", beat.url),
      .related = {group_subject(group.id())}};
  if (!is_writing || beat.interval_ms == 0) finding.later.push_back(forgetting_backup(group));
  exam.add(std::move(finding));
}

void examine_points(Examination& exam) {
  for (const GroupFacts& group : exam.facts.groups) {
    if (!group.backup) continue;
    const backup::Heartbeat& beat = *group.backup;
    // A continuous writer with later points knows the backup better than an earlier single run.
    const auto is_later = [&beat](const GroupFacts& other) {
      return other.backup && other.backup->url == beat.url && other.backup->supersedes(beat);
    };
    if (beat.interval_ms == 0 && std::ranges::any_of(exam.facts.groups, is_later)) continue;
    examine_problems(exam, group, beat);
    examine_age(exam, group, beat);
  }
}

}  // namespace

void examine_backups(Examination& exam) {
  examine_restores(exam);
  examine_points(exam);
}

}  // namespace cairn::diagnosis
