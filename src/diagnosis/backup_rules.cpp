// SPDX-License-Identifier: Apache-2.0
// Backups whose newest restore point is too old, and restores that are not complete.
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

void examine_points(Examination& exam) {
  constexpr std::int64_t tolerated_ms = 300'000;
  const std::int64_t now = to_timestamp(exam.facts.taken);
  for (const GroupFacts& group : exam.facts.groups) {
    if (!group.backup || group.backup->interval_ms == 0) continue;
    const backup::Heartbeat& beat = *group.backup;
    const std::int64_t due = now - tolerated_ms - 3 * beat.interval_ms;
    if (beat.exact_time >= due) continue;
    const bool is_writing = beat.point_time >= due;
    const std::string age = human_duration(std::chrono::milliseconds(now - beat.exact_time));
    Finding finding{
        .code = Code::backup_overdue,
        .summary =
            beat.exact_time == 0
                ? fmt::format("the backup at {} has no exact restore point", beat.url)
                : fmt::format("the newest exact restore point at {} is {} old", beat.url, age),
        .cause = is_writing
                     ? "its newer points are not exact; the backup names the reason"
                     : "unknown: `cairn backup run` has stopped, cannot reach the cluster or "
                       "its store, or is in a long copy; see its output",
        .evidence = {"its last point of any kind is from " + utc_text(beat.point_time)},
        .next_command = command_on("cairn backup list", beat.url),
        .related = {group_subject(group.id())}};
    if (!is_writing) {
      finding.later.push_back({"forget a backup that is no longer wanted",
                               command_on("cairn group delete", group.id())});
    }
    exam.add(std::move(finding));
  }
}

}  // namespace

void examine_backups(Examination& exam) {
  examine_restores(exam);
  examine_points(exam);
}

}  // namespace cairn::diagnosis
