// SPDX-License-Identifier: Apache-2.0
// Deletions that a broker delays on purpose: what waits, why, and what ends the wait.
#include <algorithm>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

bool has_replica_of_subject(const Examination& exam, BrokerId id) {
  const client::TopicMetadata* const topic = exam.facts.topic(exam.question.subject.topic());
  return topic != nullptr &&
         std::ranges::any_of(topic->partitions, [&](const client::PartitionMetadata& one) {
           return exam.covers({topic->name, one.index}) && std::ranges::count(one.replicas, id) > 0;
         });
}

bool is_compacted_topic(const Facts& facts, const std::string& name) {
  const auto settings = facts.topic_settings.find(name);
  if (settings == facts.topic_settings.end()) return false;
  const auto policy = settings->second.find("cleanup.policy");
  return policy != settings->second.end() && policy->second.contains("compact");
}

Finding clock_finding(BrokerId id, const status::IgnoredStep& step) {
  Finding finding{
      .code = step.is_step() ? Code::retention_clock_step : Code::retention_clock_unconfirmed,
      .subject = broker_subject(id),
      .summary = fmt::format("retention and compaction are delayed on broker {}", id),
      .cause = fmt::format("it {}{} a wrong clock would expire records early; {}",
                           describe_ignored_step(step), step.is_step() ? ", because" : ", and",
                           remedy_of_ignored_step(step))};
  if (step.is_step()) {
    finding.next_command = fmt::format("cairn cluster can-stop {}", id);
    finding.later = {
        {"end the wait on that node, if its clock is right", "systemctl restart cairnd"}};
  } else if (step.kind == "unconfirmed") {
    finding.next_command = "cairn cluster health";
    finding.later = {{"end the wait, on a node that is down", "systemctl start cairnd"}};
  } else {
    finding.next_command = fmt::format("cairn why broker {}", id);
    finding.later = {
        {"end the wait, on the node whose clock is wrong", "timedatectl set-ntp true"}};
  }
  return finding;
}

Finding invalid_settings_finding(const std::string& topic, BrokerId broker,
                                 const Settings& settings) {
  Finding finding{.code = Code::retention_setting_invalid};
  std::string target = "broker default";
  if (!topic.empty()) {
    finding.subject = {Subject::Kind::topic, topic};
    target = command_on("topic", topic);
  } else if (broker != no_broker) {
    finding.subject = broker_subject(broker);
    target = fmt::format("broker {}", broker);
  }
  finding.summary = fmt::format("{} has an invalid retention or compaction setting", target);
  finding.cause =
      "the setting deletes no records until you correct it, because a default could delete records "
      "that must be kept";
  finding.next_command = "cairn config get " + target;
  std::string correction = "cairn config set " + target;
  for (const auto& [key, value] : settings) {
    finding.evidence.push_back(fmt::format("{} is {}", key, shell_word(value)));
    correction += fmt::format(" {}=VALUE", key);
  }
  finding.later = {{"set a valid value", correction}};
  return finding;
}

}  // namespace

void examine_clock_steps(Examination& exam) {
  for (const auto& [id, step] : exam.storage.ignored_steps) {
    Finding finding = clock_finding(id, step);
    if (const status::Node* const node = exam.report(id).node())
      finding.evidence.push_back("its clock shows " + utc_text(node->now));
    if (const auto* disk = exam.storage.full_within(id, std::chrono::milliseconds(step.left_ms))) {
      finding.evidence.push_back(
          fmt::format("at this rate, its {} is full in {}", directory_name(*disk),
                      human_duration(std::chrono::seconds(disk->seconds_left))));
    }
    if (has_replica_of_subject(exam, id)) finding.related.push_back(exam.question.subject);
    exam.add(std::move(finding));
  }
}

void examine_invalid_settings(Examination& exam) {
  std::map<std::pair<std::string, BrokerId>, Settings> by_resource;
  for (const auto& [id, broker] : exam.facts.brokers) {
    for (const status::InvalidSetting& one : broker.report.invalid_settings)
      by_resource[{one.topic, one.broker}][one.key] = one.value;
  }
  for (const auto& [resource, settings] : by_resource) {
    const auto& [topic, broker] = resource;
    Finding finding = invalid_settings_finding(topic, broker, settings);
    if (topic.empty() && (broker == no_broker || has_replica_of_subject(exam, broker)))
      finding.related.push_back(exam.question.subject);
    exam.add(std::move(finding));
  }
}

/// The missing replicas have findings of their own.
void note_kept_tombstones(Examination& exam) {
  if (exam.question.subject.kind != Subject::Kind::cluster && exam.question.subject.topic().empty())
    return;
  std::vector<TopicPartition> partitions;
  std::set<BrokerId> awaited;
  for (const client::TopicMetadata& topic : exam.facts.status.topics) {
    if (!is_compacted_topic(exam.facts, topic.name)) continue;
    for (const client::PartitionMetadata& one : topic.partitions) {
      const std::vector<BrokerId> missing = missing_replicas(one, nullptr);
      if (missing.empty() || !exam.covers({topic.name, one.index})) continue;
      partitions.push_back({topic.name, one.index});
      awaited.insert(missing.begin(), missing.end());
    }
  }
  if (partitions.empty()) return;
  put_user_topics_first(partitions);
  exam.notes.push_back(fmt::format(
      "compaction keeps the tombstones of {} while the ISR lacks {}, which would otherwise miss "
      "deletions; if a broker will not return, run `cairn cluster decommission ID`",
      partition_names(partitions), name_all("broker", {awaited.begin(), awaited.end()})));
}

}  // namespace cairn::diagnosis
