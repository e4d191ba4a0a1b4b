// SPDX-License-Identifier: Apache-2.0
// What retention and compaction did last to the topic of the question, what they will do next, and
// findings about records that stay much longer than its settings suggest.
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

using status::Cleanup;

constexpr std::int64_t century_ms = std::int64_t{100} * 365 * 24 * 3600 * 1000;

std::string time_text(std::int64_t ms) {
  return human_duration(std::chrono::milliseconds(clamp_value<std::int64_t>(ms, 0, century_ms)));
}

std::string size_text(std::int64_t bytes) { return human_bytes(static_cast<double>(bytes)); }

std::string end_of_skipping(BrokerId broker, const status::SkippedLog& log) {
  if (log.awaits == "space") {
    return fmt::format(
        "free space in {}, enlarge the disk, or move replicas off broker {} with `cairn cluster "
        "reassign`; the cleaner tries again in {}",
        log.directory, broker, time_text(log.retry_ms));
  }
  if (log.awaits == "repair") return "compaction continues once the replica is repaired";
  return fmt::format("the cleaner tries again after a restart of broker {}", broker);
}

/// `logs` are those of one directory that await the same.
void add_skipped_logs(Examination& exam, BrokerId broker,
                      const std::vector<const status::SkippedLog*>& logs) {
  std::vector<TopicPartition> partitions;
  partitions.reserve(logs.size());
  for (const status::SkippedLog* log : logs) partitions.push_back(log->partition);
  put_user_topics_first(partitions);
  const status::SkippedLog& first =
      **std::ranges::find(logs, partitions.front(), &status::SkippedLog::partition);
  const bool lacks_space = first.awaits == "space";
  Finding finding{
      .code = Code::retention_cleaner,
      .subject = partition_subject(first.partition),
      .summary = fmt::format("the compaction of {} on broker {} {}", partition_names(partitions),
                             broker, lacks_space ? "waits for disk space" : "has failed"),
      .cause =
          fmt::format("{}: {}; {}", first.partition, first.error, end_of_skipping(broker, first)),
      .next_command = "cairn cluster health --wait 300",
      .related = {broker_subject(broker)}};
  if (lacks_space) finding.next_command = command_on("cairn topic describe", first.partition.topic);
  if (first.awaits == "restart")
    finding.next_command = fmt::format("cairn cluster can-stop {}", broker);
  if (!exam.question.subject.topic().empty()) finding.related.push_back(exam.question.subject);
  exam.add(std::move(finding));
}

class CleanupRules {
 public:
  explicit CleanupRules(Examination& exam) : exam_(exam), now_(to_timestamp(exam.facts.taken)) {
    for (const auto& [id, broker] : exam.facts.brokers) {
      for (const Cleanup& log : broker.report.cleanups) {
        if (!exam.covers(log.partition)) continue;
        logs_.push_back(&log);
        const auto step = exam.storage.ignored_steps.find(id);
        if (step != exam.storage.ignored_steps.end()) stepped_.insert(*step);
      }
    }
    std::ranges::sort(logs_, {}, &Cleanup::partition);
  }

  void run() {
    if (logs_.empty()) {
      return note("retention and compaction were not examined: no leader has reported them");
    }
    const Cleanup& any = *logs_.front();
    if (any.deletes) explain_retention(any);
    if (any.compacts) explain_compaction(any);
    const Subject topic{Subject::Kind::topic, any.partition.topic};
    if (!any.deletes && !any.compacts && !exam_.has(Code::topic_being_restored, topic))
      note("cleanup.policy is empty, so all records are kept");
  }

 private:
  void note(std::string text) { exam_.notes.push_back(std::move(text)); }

  template <class Key>
  const Cleanup& highest(Key key) const {
    return *std::ranges::max(logs_, {}, [&key](const Cleanup* log) { return key(*log); });
  }

  /// One finding of a code is enough, also if the rules about full disks have added it.
  void add(Code code, const Cleanup& log, std::string_view symptom, std::string cause) {
    if (std::ranges::count(exam_.findings, code, &Finding::code) > 0) return;
    exam_.add({.code = code,
               .subject = partition_subject(log.partition),
               .summary = fmt::format("{} {}", log.partition, symptom),
               .cause = std::move(cause),
               .next_command = command_on("cairn config get topic", log.partition.topic)});
  }

  /// When the oldest segment exceeds retention.ms; the highest number if that is not known.
  static std::int64_t expiry_of(const Cleanup& log) {
    if (log.size == 0 || log.retention_ms < 0 || log.oldest_largest_timestamp < 0) return INT64_MAX;
    return log.oldest_largest_timestamp +
           std::min(log.retention_ms, INT64_MAX - 1 - log.oldest_largest_timestamp);
  }

  static std::string when_rolled(const Cleanup& log) {
    return fmt::format("a write closes it once it has {} (segment.bytes) or spans {} (segment.ms)",
                       size_text(log.segment_bytes), time_text(log.segment_ms));
  }

  void explain_retention(const Cleanup& any) {
    const char* const prefix = any.is_tiered ? "local." : "";
    std::vector<std::string> limits;
    if (any.retention_ms >= 0) {
      limits.push_back(fmt::format("its newest record is {} old ({}retention.ms)",
                                   time_text(any.retention_ms), prefix));
    }
    if (any.retention_bytes >= 0) {
      limits.push_back(fmt::format("the partition has {} without it ({}retention.bytes)",
                                   size_text(any.retention_bytes), prefix));
    }
    if (limits.empty())
      return note(fmt::format("{}retention has no limit of time or size", prefix));
    note(fmt::format("retention deletes a whole segment{} when {}; it checks every {}",
                     any.is_tiered ? " from the disk, after its upload," : "",
                     fmt::join(limits, ", or when "), time_text(any.check_interval_ms)));
    const Cleanup& last = highest([](const Cleanup& log) { return log.last.deleted_at; });
    note(last.last.deleted_at == no_timestamp
             ? "retention has deleted nothing since the leaders started"
             : fmt::format("retention last deleted {} ({}) of {} at {}, by {}",
                           counted(last.last.deleted_segments, "segment"),
                           size_text(last.last.deleted_bytes), last.partition,
                           utc_text(last.last.deleted_at), last.last.deleted_for));
    for (const auto& [id, step] : stepped_) {
      note(fmt::format("retention by time is delayed: broker {} {}", id,
                       describe_ignored_step(step)));
    }
    if (!stepped_.empty() || explain_backlogs()) return;
    note("retention next deletes " + next_deletion());
    for (const Cleanup* log : logs_) {
      examine_remote(*log);
      if (!log->is_tiered) examine_kept(*log);
    }
  }

  /// Whether retention may be waiting for the log cleaner.
  bool explain_backlogs() {
    std::vector<TopicPartition> waiting;
    for (const Cleanup* log : logs_) {
      if (log->has_backlog && log->compacts) waiting.push_back(log->partition);
    }
    if (waiting.empty()) return false;
    note(fmt::format(
        "retention of {} waits for any due compaction of restored or copied records, at most until "
        "the later records alone reach a limit; log.cleaner.threads and "
        "log.cleaner.io.max.bytes.per.second set the cleaner's speed",
        partition_names(waiting)));
    return waiting.size() == logs_.size();
  }

  std::string next_deletion() const {
    const Cleanup& largest = highest([](const Cleanup& log) { return log.size - log.oldest_size; });
    const Cleanup& oldest = highest([](const Cleanup& log) { return -expiry_of(log); });
    const bool by_size = largest.retention_bytes >= 0;
    const std::int64_t missing = largest.retention_bytes - (largest.size - largest.oldest_size);
    if (by_size && missing <= 0 && largest.size > 0)
      return fmt::format("the oldest segment of {} at its next check", largest.partition);
    if (expiry_of(oldest) <= now_)
      return fmt::format("the oldest segment of {} at its next check", oldest.partition);
    std::vector<std::string> ways;
    if (expiry_of(oldest) != INT64_MAX) {
      ways.push_back(fmt::format(
          "the oldest segment of {} in {}{}", oldest.partition, time_text(expiry_of(oldest) - now_),
          oldest.segments == 1 ? ", but each write to this active segment postpones that" : ""));
    }
    if (by_size && largest.segments > 1) {
      ways.push_back(fmt::format("the oldest segment of {} once the partition has grown by {}",
                                 largest.partition, size_text(missing)));
    } else if (by_size) {
      ways.push_back("a segment by size only after it is closed: " + when_rolled(largest));
    }
    if (!ways.empty()) return fmt::format("{}", fmt::join(ways, "; or "));
    return highest([](const Cleanup& log) { return log.size; }).size == 0
               ? "nothing: there are no records"
               : "a segment at a time that is unknown until its first check since the start";
  }

  bool is_in_future(std::int64_t timestamp, std::int64_t retention_ms) const {
    constexpr std::int64_t minute_ms = 60'000, hour_ms = 60 * minute_ms;
    return retention_ms >= 0 && timestamp > now_ + clamp_value(retention_ms, minute_ms, hour_ms);
  }

  void add_future_timestamp(const Cleanup& log, std::string_view segment, std::int64_t timestamp) {
    add(Code::retention_future_timestamps, log, "keeps records longer than retention.ms",
        fmt::format("its oldest {} has a record with the future timestamp {}; retention.ms "
                    "counts from then. Fix the producer's clock or unit, or set "
                    "message.timestamp.type=LogAppendTime",
                    segment, timestamp));
  }

  /// The limits that a tiered log reports are the local ones, which a future timestamp does not
  /// block.
  void examine_remote(const Cleanup& log) {
    const auto settings = exam_.facts.topic_settings.find(log.partition.topic);
    if (settings == exam_.facts.topic_settings.end()) return;
    const bool is_remote = log.oldest_remote_timestamp != no_timestamp;
    if (!is_remote && !log.is_tiered) return;
    const std::int64_t timestamp =
        is_remote ? log.oldest_remote_timestamp : log.oldest_largest_timestamp;
    if (is_in_future(timestamp, number_in(settings->second, "retention.ms").value_or(-1)))
      add_future_timestamp(log, is_remote ? "remote segment" : "segment", timestamp);
  }

  void examine_kept(const Cleanup& log) {
    const bool by_time = log.retention_ms >= 0 && log.oldest_largest_timestamp >= 0;
    const std::int64_t age = log.oldest_first_timestamp < 0 ? 0 : now_ - log.oldest_first_timestamp;
    if (is_in_future(log.oldest_largest_timestamp, log.retention_ms)) {
      add_future_timestamp(log, "segment", log.oldest_largest_timestamp);
    } else if (by_time && age / 2 > log.retention_ms && expiry_of(log) > now_) {
      add(Code::retention_active_segment, log,
          fmt::format("has records that are {} old, although retention.ms is {}", time_text(age),
                      time_text(log.retention_ms)),
          fmt::format("they share {} segment with newer records, and retention deletes only whole "
                      "segments; lower segment.ms, which is {}",
                      log.segments == 1 ? "the active" : "a", time_text(log.segment_ms)));
    } else if (log.segments == 1 && log.retention_bytes > 0 && log.size / 2 > log.retention_bytes) {
      add(Code::retention_active_segment, log,
          fmt::format("holds {}, although retention.bytes is {}", size_text(log.size),
                      size_text(log.retention_bytes)),
          fmt::format("all of it is in the active segment, and retention deletes only whole "
                      "segments; lower segment.bytes, which is {}",
                      size_text(log.segment_bytes)));
    }
  }

  static double dirty_ratio(const Cleanup& log) {
    return static_cast<double>(log.dirty_bytes) /
           static_cast<double>(std::max<std::int64_t>(log.dirty_bytes + log.clean_bytes, 1));
  }

  static std::string next_compaction(const Cleanup& log) {
    if (log.dirty_bytes == 0) {
      return fmt::format("after the active segment of {} is closed, which it never compacts: {}",
                         log.partition, when_rolled(log));
    }
    const std::string share = fmt::format("{:.0f} % of the closed segments of {} are not compacted",
                                          dirty_ratio(log) * 100, log.partition);
    if (dirty_ratio(log) <= log.min_dirty_ratio) {
      return fmt::format("once more has been written: {}, and min.cleanable.dirty.ratio is {}",
                         share, log.min_dirty_ratio);
    }
    if (log.min_compaction_lag_ms == 0) return "at the cleaner's next check: " + share;
    return fmt::format("once the records are {} old (min.compaction.lag.ms): {}",
                       time_text(log.min_compaction_lag_ms), share);
  }

  void note_skipped_logs() {
    for (const auto& [id, broker] : exam_.facts.brokers) {
      std::set<TopicPartition> skipped;
      for (const status::SkippedLog& log : broker.report.skipped_logs) {
        if (exam_.covers(log.partition)) skipped.insert(log.partition);
      }
      if (skipped.empty()) continue;
      const std::vector<TopicPartition> partitions(skipped.begin(), skipped.end());
      note(fmt::format("compaction skips {} on broker {}", partition_names(partitions), id));
      for (const Cleanup& led : broker.report.cleanups) {
        if (skipped.contains(led.partition)) skipped_by_leader_.insert(led.partition);
      }
    }
  }

  void explain_compaction(const Cleanup& any) {
    const Cleanup& last = highest([](const Cleanup& log) { return log.last.compacted_at; });
    note(last.last.compacted_at == no_timestamp
             ? "compaction has not run since the leaders started"
             : fmt::format("compaction last ran on {} at {}, and kept {} of {}", last.partition,
                           utc_text(last.last.compacted_at), human_count(last.last.records_after),
                           counted(last.last.records_before, "record")));
    if (!any.has_cleaner) {
      note("compaction will not run: log.cleaner.enable is false");
      return add(Code::retention_cleaner, any, "is never compacted",
                 "the topic is compacted, but log.cleaner.enable is false");
    }
    note_skipped_logs();
    std::erase_if(
        logs_, [this](const Cleanup* log) { return skipped_by_leader_.contains(log->partition); });
    if (logs_.empty()) return;
    const Cleanup& dirtiest =
        highest([](const Cleanup& log) { return std::pair(dirty_ratio(log), log.active_size); });
    note("compaction next runs " + next_compaction(dirtiest));
    const bool has_waited =
        dirtiest.oldest_first_timestamp >= 0 &&
        exam_.facts.age(dirtiest.oldest_first_timestamp, no_broker) >= exam_.question.stalled_after;
    if (has_waited && dirtiest.clean_bytes == 0 && last.last.compacted_at == no_timestamp) {
      add(Code::compaction_waiting, dirtiest, "has not been compacted yet",
          "compaction runs " + next_compaction(dirtiest));
    }
  }

  Examination& exam_;
  std::int64_t now_;
  std::vector<const Cleanup*> logs_;
  std::map<BrokerId, status::IgnoredStep> stepped_;  // of the leaders of those logs
  std::set<TopicPartition> skipped_by_leader_;
};

}  // namespace

void examine_skipped_logs(Examination& exam) {
  if (MUTANT("STOP9")) return;
  for (const auto& [id, broker] : exam.facts.brokers) {
    std::map<std::pair<std::string, std::string>, std::vector<const status::SkippedLog*>> alike;
    for (const status::SkippedLog& log : broker.report.skipped_logs) {
      if (exam.covers(log.partition)) alike[{log.directory, log.awaits}].push_back(&log);
    }
    for (const auto& [key, logs] : alike) add_skipped_logs(exam, id, logs);
  }
}

void examine_cleanup(Examination& exam) {
  if (exam.facts.topic(exam.question.subject.topic()) != nullptr) CleanupRules(exam).run();
}

}  // namespace cairn::diagnosis
