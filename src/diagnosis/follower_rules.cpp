// SPDX-License-Identifier: Apache-2.0
// Followers that are in the ISR although they cannot fetch. A leader removes a follower only when
// it lacks records, so the ISR of an idle partition does not show the failure.
#include <cairn/base/mutant.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {

std::vector<FailingFollower> failing_followers(const ClusterStatus& status,
                                               const StorageStatus& storage) {
  if (storage.failing_fetches.empty() || MUTANT("STOP8")) return {};
  std::map<std::pair<BrokerId, BrokerId>, FailingFollower> by_brokers;
  for (const client::TopicMetadata& topic : status.topics) {
    for (const client::PartitionMetadata& partition : topic.partitions) {
      if (status.silent.contains(partition.leader)) continue;
      const TopicPartition id{topic.name, partition.index};
      for (const BrokerId member : partition.isr) {
        const status::FailingFetch* const fetch =
            storage.fetch_failure(member, partition.leader, id);
        if (fetch == nullptr) continue;
        FailingFollower& follower = by_brokers[{member, partition.leader}];
        if (follower.partitions.empty()) follower = {.id = member, .fetch = *fetch};
        follower.partitions.push_back(id);
      }
    }
  }
  std::vector<FailingFollower> followers;
  for (auto& [brokers, follower] : by_brokers) {
    put_user_topics_first(follower.partitions);
    followers.push_back(std::move(follower));
  }
  return followers;
}

void examine_failing_followers(Examination& exam) {
  for (FailingFollower& follower : failing_followers(exam.facts.status, exam.storage)) {
    std::erase_if(follower.partitions, [&](const TopicPartition& id) { return !exam.covers(id); });
    if (follower.partitions.empty()) continue;
    const status::FailingFetch& fetch = follower.fetch;
    Finding finding{
        .code = Code::follower_fetch_failing,
        .subject = broker_subject(follower.id),
        .summary = fmt::format("broker {} does not replicate {}, although it is in the ISR",
                               follower.id, partition_names(follower.partitions)),
        .cause = fmt::format("broker {} cannot fetch from broker {}: {}", follower.id, fetch.leader,
                             fetch.error),
        .next_command = "cairn cluster health --wait 300"};
    finding.evidence = {
        "its fetches have failed for " +
            human_duration(std::chrono::milliseconds(fetch.failing_ms)),
        "the next acks=all write waits until the follower leaves the ISR; check the network, the "
        "inter-broker listener and the ACLs between the two brokers"};
    finding.related.push_back(broker_subject(fetch.leader));
    if (!exam.question.subject.topic().empty()) finding.related.push_back(exam.question.subject);
    exam.add(std::move(finding));
  }
}

}  // namespace cairn::diagnosis
