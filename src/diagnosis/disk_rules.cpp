// SPDX-License-Identifier: Apache-2.0
// Findings about log directories: failed, full or filling, and what keeps retention from freeing
// their space.
#include <algorithm>

#include <fmt/ranges.h>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

const DirectoryFacts* earlier_directory(const Facts& facts, BrokerId id, const std::string& path) {
  const BrokerFacts* const broker = facts.earlier ? facts.earlier->broker(id) : nullptr;
  if (broker == nullptr) return nullptr;
  const auto found = std::ranges::find(broker->directories, path, &DirectoryFacts::path);
  return found == broker->directories.end() ? nullptr : &*found;
}

using BySize = std::multimap<std::int64_t, TopicPartition, std::greater<>>;

BySize largest_three(const std::map<TopicPartition, std::int64_t>& sizes) {
  BySize largest;
  for (const auto& [partition, size] : sizes) {
    if (size > 0) largest.emplace(size, partition);
    if (largest.size() > 3) largest.erase(std::prev(largest.end()));
  }
  return largest;
}

void explain_usage(const Facts& facts, BrokerId id, const DirectoryFacts& directory,
                   Finding& finding) {
  std::map<TopicPartition, std::int64_t> growth;
  std::int64_t total_growth = 0;
  if (const DirectoryFacts* before = earlier_directory(facts, id, directory.path)) {
    for (const auto& [partition, size] : before->sizes) {
      const auto now = directory.sizes.find(partition);
      if (now != directory.sizes.end()) total_growth += growth[partition] = now->second - size;
    }
  }
  const bool grows = total_growth > 0;
  std::vector<std::string> parts;
  for (const auto& [bytes, partition] : largest_three(grows ? growth : directory.sizes)) {
    parts.push_back(
        with_detail(fmt::format("{}", partition), grows ? human_bytes(facts.rate(bytes)) + "/s"
                                                        : human_bytes(static_cast<double>(bytes))));
    finding.related.push_back(partition_subject(partition));
  }
  const std::int64_t used = directory.total_bytes - directory.usable_bytes;
  finding.evidence.push_back(fmt::format("logs take {} of the {} in use",
                                         human_bytes(static_cast<double>(directory.log_bytes)),
                                         human_bytes(static_cast<double>(used))));
  const status::Directory* const health = facts.broker(id)->health_of(directory.path);
  // The broker's own estimate covers a longer time, and all files on the disk.
  if (grows && (health == nullptr || !health->is_filling())) {
    constexpr double longest_s = 1e9;
    const double seconds =
        std::min(static_cast<double>(directory.usable_bytes) / facts.rate(total_growth), longest_s);
    finding.evidence.push_back(
        "at this rate, the disk is full in " +
        human_duration(std::chrono::seconds(static_cast<std::int64_t>(seconds))));
  }
  if (grows) {
    finding.cause = fmt::format("the logs grow, most of all {}", fmt::join(parts, ", "));
  } else if (used < directory.total_bytes / 2 && directory.log_bytes < used / 2) {
    finding.cause =
        "unknown: the space in use has grown recently, and the logs are less than half "
        "of it; the forecast assumes that this growth continues";
  } else if (parts.empty() || directory.log_bytes < used / 2) {
    finding.cause = "files other than this directory's logs take most of the disk";
  } else {
    finding.cause = fmt::format("the largest logs are {}", fmt::join(parts, ", "));
  }
}

void examine_retention(Examination& exam, BrokerId id, const TopicPartition& partition,
                       std::int64_t size) {
  const BrokerFacts& broker = *exam.facts.broker(id);
  const auto settings = exam.facts.topic_settings.find(partition.topic);
  const auto replica =
      std::ranges::find(broker.report.replicas, partition, &status::Replica::partition);
  if (settings == exam.facts.topic_settings.end() || replica == broker.report.replicas.end())
    return;
  const auto text = [](const Settings& of, const char* key) {
    return of.contains(key) ? of.at(key) : "";
  };
  const std::string policy = text(settings->second, "cleanup.policy");
  const std::int64_t retention_ms = number_in(settings->second, "retention.ms").value_or(-1);
  const std::int64_t retention_bytes = number_in(settings->second, "retention.bytes").value_or(-1);
  const std::int64_t now = to_timestamp(exam.facts.taken) + broker.clock_ahead_ms;
  const std::int64_t uncleanable =
      broker.report.node() == nullptr ? 0 : broker.report.node()->uncleanable_logs;
  Finding finding{
      .subject = partition_subject(partition),
      .summary = fmt::format("{} holds {} on broker {} that its cleanup policy does not free",
                             partition, human_bytes(static_cast<double>(size)), id),
      .next_command = command_on("cairn config get topic", partition.topic),
      .related = {broker_subject(id)}};
  constexpr std::int64_t hour_ms = 3'600'000;
  if (policy.contains("delete") && retention_ms >= 0 &&
      replica->oldest_segment_timestamp > now + hour_ms) {
    finding.code = Code::retention_future_timestamps;
    finding.cause = fmt::format(
        "its oldest segment has a record with the future timestamp {}; retention.ms counts from "
        "then",
        replica->oldest_segment_timestamp);
  } else if (policy.contains("delete") && replica->segments == 1 && retention_bytes >= 0 &&
             size > retention_bytes) {
    finding.code = Code::retention_active_segment;
    finding.cause = fmt::format(
        "it exceeds retention.bytes={}, but all of it is in the active segment; lower "
        "segment.bytes or segment.ms",
        retention_bytes);
  } else if (policy.contains("compact") && text(broker.settings, "log.cleaner.enable") == "false") {
    finding.code = Code::retention_cleaner;
    finding.cause = "the topic is compacted, but log.cleaner.enable is false";
  } else if (policy.contains("compact") && uncleanable > 0 && broker.report.skipped_logs.empty()) {
    // Earlier releases report only the number.
    finding.code = Code::retention_cleaner;
    finding.cause = fmt::format(
        "the topic is compacted, and the log cleaner skips {} after errors; the broker's log names "
        "them",
        counted(uncleanable, "log"));
  } else {
    return;
  }
  exam.add(std::move(finding));
}

void examine_directory(Examination& exam, BrokerId id, const DirectoryFacts& directory) {
  const std::string name = fmt::format("the log directory {} of broker {}", directory.path, id);
  if (!directory.is_online) {
    return exam.add({.code = Code::directory_failed,
                     .subject = broker_subject(id),
                     .summary = name + " is offline",
                     .cause = "an I/O error occurred there; the broker's log has it. Repair the "
                              "disk and restart the broker",
                     .next_command = "cairn cluster health"});
  }
  const bool is_full = exam.facts.broker(id)->is_full(directory.path);
  const status::Directory* const health = exam.facts.broker(id)->health_of(directory.path);
  const bool is_filling = !is_full && health != nullptr && health->is_filling();
  if (!is_full && !is_filling && !directory.is_low()) return;
  Finding finding{
      .code = is_full ? Code::disk_full : Code::disk_filling,
      .subject = broker_subject(id),
      .summary = is_full ? name + " is full: it rejects produce requests"
                         : fmt::format("{} has only {} of {} free", name,
                                       human_bytes(static_cast<double>(directory.usable_bytes)),
                                       human_bytes(static_cast<double>(directory.total_bytes))),
      .next_command = "cairn topic list"};
  const bool lacks_inodes = is_full && health != nullptr && health->lacks_inodes;
  if (lacks_inodes) {
    finding.summary = name + " is out of inodes: it rejects produce requests that need a new file";
    finding.cause = inode_shortage_cause();
  } else {
    explain_usage(exam.facts, id, directory, finding);
  }
  if (is_filling) {
    finding.summary = fmt::format("{} is filling: {}", name, describe_space(*health));
    finding.evidence.push_back("at this rate, the disk is full in " +
                               human_duration(std::chrono::seconds(health->seconds_left)));
  }
  if (!finding.related.empty())
    finding.next_command = command_on("cairn config get topic", finding.related.front().topic());
  if (health != nullptr && health->state == log::DiskState::full) {
    explain_disk_fault(exam, *health, finding);
    if (!lacks_inodes) finding.cause += "; free space, or enlarge the disk";
  }
  const std::string_view subject = exam.question.subject.topic();
  const auto holds = [subject](const auto& log) { return log.first.topic == subject; };
  if (is_full && std::ranges::any_of(directory.sizes, holds))
    finding.related.push_back(exam.question.subject);
  exam.add(std::move(finding));
  for (const auto& [size, partition] : largest_three(directory.sizes))
    examine_retention(exam, id, partition, size);
}

}  // namespace

std::string inode_shortage_cause() {
  return "the file system has free bytes, but no free inodes (df -i); delete other files or unused "
         "topics, raise segment.bytes and segment.ms so that logs have fewer files, or enlarge "
         "the file system";
}

void examine_disks(Examination& exam) {
  examine_skipped_logs(exam);
  for (const auto& [id, broker] : exam.facts.brokers) {
    for (const DirectoryFacts& directory : broker.directories)
      examine_directory(exam, id, directory);
  }
}

}  // namespace cairn::diagnosis
