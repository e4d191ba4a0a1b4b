// SPDX-License-Identifier: Apache-2.0
// Findings about slow and stalled disks, and about the space of the directories that
// DescribeLogDirs has not listed. They include the replicas that left an ISR because of the disk.
#include <algorithm>

#include <cairn/diagnosis/partition_verdict.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

using log::DiskState;

/// The partitions that have a replica on an unhealthy disk, by their state.
struct DiskEffects {
  std::vector<TopicPartition> excluded, in_isr, led, unwritable;
};

DiskEffects effects_of(const Examination& exam, const status::Directory& directory) {
  const BrokerId broker = directory.broker;
  DiskEffects effects;
  for (const client::TopicMetadata& topic : exam.facts.status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      if (std::ranges::count(partition.replicas, broker) == 0) continue;
      TopicPartition id{topic.name, partition.index};
      if (!exam.affects(directory, id)) continue;
      if (!exam.covers(id)) continue;
      const PartitionVerdict verdict =
          verdict_of(exam.facts.status, exam.storage, topic.name, partition);
      if (verdict.condition >= Condition::under_min_isr) {
        effects.unwritable.push_back(std::move(id));
      } else if (std::ranges::count(partition.isr, broker) == 0) {
        effects.excluded.push_back(std::move(id));
      } else {
        (partition.leader == broker ? effects.led : effects.in_isr).push_back(std::move(id));
      }
    }
  }
  return effects;
}

/// Whether disk_rules.cpp examines its space.
bool is_listed(const Facts& facts, const status::Directory& directory) {
  const BrokerFacts* const broker = facts.broker(directory.broker);
  return broker != nullptr &&
         std::ranges::count(broker->directories, directory.path, &DirectoryFacts::path) > 0;
}

Finding about_directory(Code code, const status::Directory& directory, std::string_view state,
                        std::string cause) {
  return {.code = code,
          .subject = broker_subject(directory.broker),
          .summary = fmt::format("the {} of broker {} is {}", directory_name(directory),
                                 directory.broker, state),
          .cause = std::move(cause),
          .next_command = "cairn cluster health --wait 300"};
}

/// A broker that was stopped during the fault looks the same as one that has withdrawn.
void explain_absence(std::string_view how_long, Finding& finding) {
  finding.cause += "; start the broker if it is not running";
  finding.evidence.push_back(fmt::format(
      "the broker serves no clients {}; this is the last state that it has published", how_long));
}

std::optional<Finding> fault_of(const Examination& exam, const status::Directory& directory) {
  const std::string_view state = to_string(directory.state);
  if (directory.state == DiskState::slow) {
    return about_directory(Code::disk_slow, directory, state,
                           "the disk flushes much more slowly than the others; check the device, "
                           "its I/O limits and other processes that use it");
  }
  if (directory.state == DiskState::stalled) {
    Finding finding = about_directory(Code::disk_stalled, directory, state,
                                      "the disk does not complete its operations; check the device "
                                      "and the kernel's log, and replace the disk if it stays so");
    if (responds_again(directory)) {
      finding.cause =
          "the disk did not complete its operations for a while; check the device and the kernel's "
          "log";
    }
    if (exam.is_absent(directory.broker)) explain_absence("until the disk responds", finding);
    return finding;
  }
  if (directory.state != DiskState::full || is_listed(exam.facts, directory)) return std::nullopt;
  Finding finding =
      about_directory(Code::disk_full, directory, state,
                      "too little space is left on the disk; free space, or enlarge the disk");
  if (directory.lacks_inodes) finding.cause = inode_shortage_cause();
  if (exam.is_fenced(directory.broker))
    explain_absence("while its metadata log has no space", finding);
  return finding;
}

}  // namespace

void explain_disk_fault(const Examination& exam, const status::Directory& directory,
                        Finding& finding) {
  if (directory.since != no_timestamp) finding.since = from_timestamp(directory.since);
  if (std::string fault = describe_fault(directory); !fault.empty())
    finding.evidence.push_back(std::move(fault));
  const std::string_view writes = directory.state == DiskState::slow      ? "are slow"
                                  : responds_again(directory)             ? "complete again"
                                  : directory.state == DiskState::stalled ? "time out"
                                                                          : "may fail";
  const std::size_t lines_before = finding.evidence.size();
  const auto add = [&](std::vector<TopicPartition>& partitions, const char* text) {
    if (partitions.empty()) return;
    put_user_topics_first(partitions);
    finding.evidence.push_back(
        fmt::format(fmt::runtime(text), partition_names(partitions), writes));
  };
  DiskEffects effects = effects_of(exam, directory);
  add(effects.unwritable, "acks=all writes to {0} fail: too few other replicas are in sync");
  add(effects.led,
      "the broker still leads {0}, whose writes {1}: no better replica has taken over");
  add(effects.in_isr, "the broker is still in the ISR of {0}, whose acks=all writes {1}");
  add(effects.excluded,
      "Cairn keeps the broker out of the leadership and the ISR of {0} until the disk is healthy; "
      "those writes are not affected");
  // covers() has selected the partitions of the question's topic or group.
  const Subject& subject = exam.question.subject;
  const bool hinders_group =
      subject.kind == Subject::Kind::group && (!effects.unwritable.empty() || !effects.led.empty());
  if (hinders_group || (!subject.topic().empty() && finding.evidence.size() > lines_before))
    finding.related.push_back(subject);
}

void examine_disk_health(Examination& exam) {
  for (const status::Directory& directory : exam.storage.directories) {
    if (std::optional<Finding> finding = fault_of(exam, directory)) {
      explain_disk_fault(exam, directory, *finding);
      exam.add(*std::move(finding));
    }
    if (!directory.is_filling() || is_listed(exam.facts, directory)) continue;
    exam.add(about_directory(Code::disk_filling, directory, "filling: " + describe_space(directory),
                             "the files on the disk grow; free space, or enlarge the disk"));
  }
}

}  // namespace cairn::diagnosis
