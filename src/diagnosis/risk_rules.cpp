// SPDX-License-Identifier: Apache-2.0
// Latent risks: nothing fails yet, but the next incident or date will make it.
#include <algorithm>

#include <cairn/config/remote_storage.hpp>
#include <cairn/diagnosis/remote_metadata_replicas.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

void add_for_topics(Examination& exam, Finding finding, const std::vector<std::string>& topics,
                    std::string_view risk) {
  if (topics.empty()) return;
  const auto others = std::ssize(topics) - 1;
  finding.subject = {Subject::Kind::topic, topics.front()};
  finding.summary = others == 0 ? fmt::format("topic {} {}", topics.front(), risk)
                                : fmt::format("topic {}, like {}, {}", topics.front(),
                                              counted(others, "other topic"), risk);
  finding.next_command += " " + shell_word(topics.front());
  exam.add(std::move(finding));
}

void examine_placement(Examination& exam) {
  const ClusterStatus& status = exam.facts.status;
  std::map<BrokerId, std::string> racks;
  std::set<std::string> all_racks;
  for (const auto* brokers : {&status.cluster.brokers, &status.cluster.fenced}) {
    for (const client::BrokerNode& broker : *brokers)
      all_racks.insert(racks[broker.id] = broker.rack.value_or(""));
  }
  const std::string_view subject = exam.question.subject.topic();
  std::vector<std::string> single, in_one_rack, too_strict;
  for (const client::TopicMetadata& topic : status.topics) {
    if (!subject.empty() && topic.name != subject) continue;
    std::size_t fewest = SIZE_MAX;
    bool shares_rack = false;
    for (const client::PartitionMetadata& partition : topic.partitions) {
      const auto& replicas = partition.replicas;
      fewest = std::min(fewest, replicas.size());
      shares_rack |= all_racks.size() > 1 && replicas.size() > 1 &&
                     std::ranges::all_of(replicas, [&](BrokerId id) {
                       return racks[id] == racks[replicas.front()];
                     });
    }
    const auto min_isr = status.min_isr.find(topic.name);
    if (fewest == 1 && racks.size() > 1) single.push_back(topic.name);
    if (shares_rack) in_one_rack.push_back(topic.name);
    // The internal topics of a small cluster keep Kafka's default of two.
    if (!topic.internal && min_isr != status.min_isr.end() &&
        std::cmp_greater(min_isr->second, fewest))
      too_strict.push_back(topic.name);
  }
  add_for_topics(
      exam,
      {.code = Code::single_replica,
       .cause = "its replication factor is 1",
       .next_command = fmt::format("cairn cluster reassign --replication-factor {} --topic",
                                   std::min<std::size_t>(racks.size(), 3))},
      single, "loses records if one disk fails");
  add_for_topics(exam,
                 {.code = Code::single_rack,
                  .cause = "all replicas of a partition are in the same rack",
                  .next_command = "cairn topic describe"},
                 in_one_rack, "goes offline if one rack fails");
  add_for_topics(exam,
                 {.code = Code::min_isr_exceeds_replicas,
                  .cause = "min.insync.replicas exceeds its replication factor, so acks=all needs "
                           "every replica and gives fewer copies than configured",
                  .next_command = "cairn config get topic"},
                 too_strict, "cannot meet its min.insync.replicas");
}

void examine_remote_metadata_replicas(Examination& exam) {
  const Facts& facts = exam.facts;
  const RemoteMetadataReplicas replicas = compare_with_remote_metadata(facts);
  const std::string name(config::remote_metadata_topic);
  Finding finding{.code = Code::remote_metadata_few_replicas,
                  .subject = {Subject::Kind::topic, name}};
  std::size_t most = 0;
  for (const auto& [topic, count] : replicas.topics_with_more) {
    const auto settings = facts.topic_settings.find(topic);
    if (settings == facts.topic_settings.end()) continue;
    const auto tiered = settings->second.find("remote.storage.enable");
    if (tiered == settings->second.end() || tiered->second != "true") continue;
    finding.related.push_back({Subject::Kind::topic, topic});
    if (count <= most) continue;
    most = count;
    finding.summary = fmt::format(
        "the remote records of topic {} are less safe than its {} replicas suggest", topic, count);
  }
  if (most == 0) return;
  finding.cause = fmt::format("{} lists the remote segments, and its replication factor is only {}",
                              name, replicas.fewest);
  finding.next_command =
      fmt::format("cairn cluster reassign --replication-factor {} --topic {}", most, name);
  exam.add(std::move(finding));
}

/// Tools renew a short-lived certificate when a third of its life is left.
Duration warning_period(const status::Certificate& certificate) {
  constexpr std::chrono::days longest(30);
  if (certificate.valid_from == no_timestamp) return longest;
  const std::chrono::milliseconds life(certificate.expires - certificate.valid_from);
  return std::min<std::chrono::milliseconds>(longest, life / 4);
}

void examine_node_risks(Examination& exam, BrokerId id, const BrokerFacts& broker) {
  const std::string show = fmt::format("cairn config get broker {}", id);
  for (const status::Certificate& certificate : broker.report.certificates) {
    const auto left = from_timestamp(certificate.expires) - exam.facts.taken;
    // An expired certificate is a security_problem.
    if (left <= Duration::zero() || left >= warning_period(certificate)) continue;
    exam.add(
        {.code = Code::certificate_expiring,
         .subject = broker_subject(id),
         .summary = fmt::format("clients will reject broker {} in {}", id, human_duration(left)),
         .cause = fmt::format("its certificate {} expires at {}", certificate.subject,
                              utc_text(certificate.expires)),
         .next_command = show});
  }
  const status::Node* const node = broker.report.node();
  if (node != nullptr && node->max_files > 0 && node->open_files * 10 >= node->max_files * 8) {
    exam.add({.code = Code::few_file_descriptors,
              .subject = broker_subject(id),
              .summary = fmt::format("broker {} will soon reject connections", id),
              .cause = fmt::format(
                  "it uses {} of its {} file descriptors; raise ulimit -n or LimitNOFILE",
                  human_count(node->open_files), human_count(node->max_files)),
              .next_command = show});
  }
}

/// With automatic elections, such a state ends by itself.
void examine_preferred_leaders(Examination& exam, BrokerId id, const BrokerFacts& broker) {
  const auto automatic = broker.settings.find("auto.leader.rebalance.enable");
  if (automatic == broker.settings.end() || automatic->second != "false") return;
  Finding finding{
      .code = Code::leaders_not_preferred,
      .subject = broker_subject(id),
      .cause = "it has lost them, as in a restart, and auto.leader.rebalance.enable is false",
      .next_command = "cairn cluster elect preferred --all"};
  std::int64_t preferred = 0, lost = 0;
  for (const client::TopicMetadata& topic : exam.facts.status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      if (partition.replicas.empty() || partition.replicas.front() != id) continue;
      ++preferred;
      if (partition.leader == id || std::ranges::count(partition.isr, id) == 0) continue;
      ++lost;
      if (topic.name == exam.question.subject.topic()) finding.related = {exam.question.subject};
    }
  }
  if (lost < 2 || lost * 2 <= preferred) return;
  finding.summary =
      fmt::format("broker {} leads only {} of the {} of which it is the preferred leader", id,
                  preferred - lost, counted(preferred, "partition"));
  exam.add(std::move(finding));
}

void examine_clocks(Examination& exam) {
  constexpr std::int64_t tolerated_ms = 5'000;  // above the uncertainty of the measurement
  std::multimap<std::int64_t, BrokerId> clocks;
  for (const auto& [id, broker] : exam.facts.brokers) {
    if (broker.report.node() != nullptr) clocks.emplace(broker.clock_ahead_ms, id);
  }
  if (clocks.empty() || clocks.rbegin()->first - clocks.begin()->first <= tolerated_ms) return;
  const auto [slow_ms, slow] = *clocks.begin();
  const auto [fast_ms, fast] = *clocks.rbegin();
  exam.add(
      {.code = Code::clock_skew,
       .summary = "retention, timestamps and token expiry depend on the broker",
       .cause = fmt::format("the clock of broker {} is {} ahead of that of broker {}", fast,
                            human_duration(std::chrono::milliseconds(fast_ms - slow_ms)), slow),
       .next_command = "timedatectl timesync-status",
       .related = {broker_subject(slow), broker_subject(fast)}});
}

void examine_leftovers(Examination& exam) {
  const Facts& facts = exam.facts;
  std::vector<BrokerId> throttled;
  for (const auto& [id, broker] : facts.brokers) {
    if (throttle_of(facts, {&id, 1})) throttled.push_back(id);
  }
  if (!throttled.empty() && facts.status.moves.empty() && !facts.status.is_as_last_known()) {
    Finding finding{.code = Code::throttle_forgotten,
                    .summary = "replicas that fall behind may catch up slowly",
                    .cause = fmt::format(
                        "a replication throttle is set on {}, but no reassignment is in progress",
                        name_all("broker", throttled)),
                    .next_command = "cairn cluster reassign --unthrottle"};
    for (const BrokerId id : throttled) finding.related.push_back(broker_subject(id));
    exam.add(std::move(finding));
  }
  std::vector<std::string> outdated;
  for (const client::Feature& feature : facts.features) {
    // A static quorum is a choice of the configuration, not a pending upgrade.
    if (feature.level >= feature.max_supported || feature.name == "kraft.version") continue;
    outdated.push_back(fmt::format("{} is {}, and {} is supported", feature.name, feature.level,
                                   feature.max_supported));
  }
  if (outdated.empty()) return;
  exam.add(
      {.code = Code::features_outdated,
       .summary = "the cluster does not use all features of its version",
       .cause =
           "feature levels were not raised after an upgrade; raise them once no rollback is needed",
       .evidence = std::move(outdated),
       .next_command = "cairn feature upgrade --all --dry-run"});
}

}  // namespace

void examine_risks(Examination& exam) {
  examine_placement(exam);
  examine_redundancy(exam);
  examine_remote_metadata_replicas(exam);
  for (const auto& [id, broker] : exam.facts.brokers) {
    examine_node_risks(exam, id, broker);
    examine_preferred_leaders(exam, id, broker);
  }
  examine_clocks(exam);
  examine_leftovers(exam);
}

}  // namespace cairn::diagnosis
