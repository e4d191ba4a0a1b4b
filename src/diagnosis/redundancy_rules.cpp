// SPDX-License-Identifier: Apache-2.0
// Risks in how a cluster is spread: over racks, over voters, and copies that it no longer uses.
#include <algorithm>

#include <cairn/base/display.hpp>
#include <cairn/diagnosis/partition_verdict.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

void examine_rack_spread(Examination& exam) {
  const ClusterStatus& status = exam.facts.status;
  const auto whole = status.awaits_share ? WholeInRack::risk : WholeInRack::intended;
  for (RackRisk& risk : rack_risks(status, whole)) {
    std::erase_if(risk.partitions, [&exam](const TopicPartition& id) { return !exam.covers(id); });
    if (risk.partitions.empty()) continue;
    put_user_topics_first(risk.partitions);
    exam.add({.code = Code::rack_failure_stops_writes,
              .subject = partition_subject(risk.partitions.front()),
              .summary = fmt::format("a failure of rack {} would stop the acks=all writes of {}",
                                     risk.rack, partition_names(risk.partitions)),
              .cause = "fewer than min.insync.replicas of the replicas are in other racks, "
                       "although the brokers allow a better spread",
              .next_command = "cairn cluster balance",
              .related = {exam.question.subject},
              .later = {{"spread the replicas, unless the balancer is doing so",
                         "cairn cluster balance --run"}}});
  }
}

void examine_missing_racks(Examination& exam) {
  const std::vector<client::BrokerNode>& brokers = exam.facts.status.cluster.brokers;
  std::vector<BrokerId> lacking;
  for (const client::BrokerNode& broker : brokers) {
    if (broker.rack.value_or("").empty()) lacking.push_back(broker.id);
  }
  if (lacking.empty() || lacking.size() == brokers.size()) return;
  Finding finding{
      .code = Code::broker_without_rack,
      .subject = broker_subject(lacking.front()),
      .summary = fmt::format("{} {} no rack, unlike the other brokers", name_all("broker", lacking),
                             lacking.size() == 1 ? "has" : "have"),
      .cause =
          "broker.rack is not set, so the broker gets few replicas and none is moved to "
          "spread it over racks; set the key, and restart the broker",
      .next_command = "cairn cluster info"};
  for (const BrokerId id : lacking) finding.related.push_back(broker_subject(id));
  exam.add(std::move(finding));
}

void examine_voter_count(Examination& exam) {
  const Result<client::QuorumDescription>& quorum = exam.facts.status.quorum;
  if (!exam.facts.knows_quorum || !quorum || quorum->voters.size() != 2) return;
  exam.add({.code = Code::two_voters,
            .summary = "the controller quorum stops if either of its two voters fails",
            .cause = "a majority of two voters is both; add a third controller",
            .next_command = "cairn cluster quorum"});
}

void examine_strays(Examination& exam, BrokerId id, const status::Report& report) {
  constexpr std::size_t most_named = 10;
  if (report.node() == nullptr || report.node()->strays == 0) return;
  const status::Node& node = *report.node();
  std::vector<std::string> evidence{"one of them is " + node.first_stray};
  for (const status::Stray& stray : report.strays) {
    if (stray.path != node.first_stray && evidence.size() < most_named)
      evidence.push_back("another is " + stray.path);
  }
  exam.add({.code = Code::stray_replicas,
            .subject = broker_subject(id),
            .summary = fmt::format("broker {} keeps {} that the metadata does not assign to it", id,
                                   counted(node.strays, "replica")),
            .cause = fmt::format(
                "a stray is deleted once all replicas of its partition are in sync, "
                "intact and proven to have its whole log; otherwise it may be the only copy "
                "of records, and stays until you run `rm -r {}` on that broker",
                shell_word(node.first_stray)),
            .evidence = std::move(evidence),
            .next_command = "cairn log dump " + shell_word(node.first_stray)});
}

}  // namespace

void examine_redundancy(Examination& exam) {
  examine_rack_spread(exam);
  examine_missing_racks(exam);
  examine_voter_count(exam);
  for (const auto& [id, broker] : exam.facts.brokers) examine_strays(exam, id, broker.report);
}

}  // namespace cairn::diagnosis
