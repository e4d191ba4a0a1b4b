// SPDX-License-Identifier: Apache-2.0
// Findings about the controller quorum, brokers, coordinators and open transactions.
#include <algorithm>

#include <cairn/base/internal_topics.hpp>
#include <cairn/base/required.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

std::optional<WallTime> fenced_since(const Examination& exam, BrokerId id) {
  for (const ReportedEvent& event : exam.facts.events) {
    if (event.code == event_code::broker_fenced && event.broker == id) return event.last;
  }
  return std::nullopt;
}

std::string address_of(const Facts& facts, BrokerId id) {
  const auto& brokers = facts.status.cluster.brokers;
  const auto found = std::ranges::find(brokers, id, &client::BrokerNode::id);
  return found == brokers.end() ? ""
                                : fmt::format("{}:{}", found->endpoint.host, found->endpoint.port);
}

void add_no_controller(Examination& exam, const Problem& problem) {
  Finding finding{
      .code = Code::no_controller,
      .summary = "the cluster has no active controller: it cannot elect leaders or change topics",
      .cause = problem.what,
      .next_command = "cairn cluster quorum"};
  for (const auto& [id, why] : exam.facts.status.silent) {
    finding.evidence.push_back(fmt::format("broker {} cannot be reached: {}", id, why));
  }
  finding.evidence.emplace_back(
      "retention and compaction wait until a majority of the controllers runs, or a disk has "
      "used half of its free space");
  exam.add(std::move(finding));
}

void explain_timeout(const Examination& exam, BrokerId id, Finding& finding) {
  constexpr std::int64_t longer_by = 8;
  finding.summary = fmt::format("broker {} at {} has not responded within the timeout of {}", id,
                                address_of(exam.facts, id), human_duration(exam.facts.timeout));
  finding.evidence = {std::exchange(
      finding.cause,
      "unknown: the cluster lists it as running, so it is overloaded or paused, or the network "
      "drops packets to that address; try a longer timeout")};
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(exam.facts.timeout);
  finding.next_command = fmt::format("cairn doctor --timeout {}", longer_by * seconds.count());
}

/// The problems of nodes that `cairn cluster health` reports too.
void add_node_problem(Examination& exam, const Problem& problem) {
  using enum Problem::Kind;
  const bool follows_from_stall = problem.kind == lagging_voter || problem.kind == fenced_broker ||
                                  problem.kind == silent_broker;
  if (follows_from_stall && exam.storage.find(problem.node, log::DiskState::stalled) != nullptr)
    return;
  Finding finding{.subject = broker_subject(problem.node),
                  .summary = problem.subject + " " + problem.what,
                  .next_command = "cairn cluster quorum"};
  switch (problem.kind) {
    case no_quorum_leader:
      return add_no_controller(exam, problem);
    case lagging_voter:
      finding.code = Code::voter_lagging;
      finding.cause =
          exam.is_fenced(problem.node) && exam.facts.broker(problem.node) == nullptr
              ? "the voter does not fetch the metadata log, and no broker with its ID is running"
              : "unknown: the log of that node shows why it does not fetch the metadata log";
      break;
    case voteless_controller:
      finding.code = Code::controller_not_voter;
      finding.cause =
          "it follows the quorum, but has not been added to the voters; if it was decommissioned, "
          "stop it instead";
      finding.next_command = fmt::format("cairn cluster add-controller {}", problem.node);
      break;
    case fenced_broker:
      finding.code = Code::broker_fenced;
      finding.cause = "it has stopped, is starting, or cannot reach the active controller";
      finding.evidence = {"if it does not return, its own log has the reason"};
      finding.since = fenced_since(exam, problem.node);
      finding.next_command = "cairn cluster health --wait 300";
      break;
    case silent_broker:
      finding.code = Code::broker_unreachable;
      finding.summary =
          fmt::format("broker {} cannot be reached from here at its advertised address {}",
                      problem.node, address_of(exam.facts, problem.node));
      finding.cause = exam.facts.status.silent.at(problem.node);
      finding.evidence = {
          "the cluster lists the broker as running; if it is, check its advertised.listeners"};
      finding.next_command = "cairn cluster info";
      if (exam.facts.timed_out.contains(problem.node)) explain_timeout(exam, problem.node, finding);
      break;
    case security:
      finding.code = Code::security_problem;
      finding.summary = problem.subject +
                        " has an expired certificate, or a security setting that it has rejected";
      finding.cause = problem.what;
      finding.next_command = fmt::format("cairn config get broker {}", problem.node);
      break;
    default:
      return;
  }
  exam.add(std::move(finding));
}

void examine_nodes(Examination& exam) {
  const ClusterStatus& all = exam.facts.status;
  ClusterStatus nodes;  // without partitions, which have rules of their own
  nodes.cluster = all.cluster;
  nodes.quorum = all.quorum;
  if (!exam.facts.knows_quorum) nodes.quorum = fail(ErrorCode::unsupported_version);
  nodes.silent = all.silent;
  nodes.security_problems = all.security_problems;
  for (const Problem& problem : judge(nodes)) add_node_problem(exam, problem);
}

void examine_identities(Examination& exam) {
  const std::string& own = exam.facts.status.cluster.cluster_id;
  std::map<BrokerId, std::vector<std::string>> foreign;
  for (const auto& [id, broker] : exam.facts.brokers) {
    if (!broker.cluster_id.empty() && broker.cluster_id != own) {
      foreign[id].push_back(fmt::format("the broker at {} belongs to cluster {}",
                                        address_of(exam.facts, id), broker.cluster_id));
    }
    for (const status::ForeignVoter& voter : broker.report.foreign_voters) {
      foreign[voter.id].push_back(
          fmt::format("voter {} responds to node {} with INCONSISTENT_CLUSTER_ID", voter.id, id));
    }
    if (broker.report.node() == nullptr || !broker.report.node()->metadata_disk_full) continue;
    exam.add(
        {.code = Code::metadata_disk_full,
         .summary = fmt::format(
             "node {} cannot extend its metadata log: as active controller, it rejects new topics",
             id),
         .cause = "the disk of its metadata.log.dir is full",
         .next_command = fmt::format("cairn why broker {}", id)});
  }
  for (auto& [id, evidence] : foreign) {
    exam.add({.code = Code::foreign_cluster_id,
              .summary = fmt::format(
                  "the process at the address of node {} is not a member of cluster {}", id, own),
              .cause = "it has another cluster ID: the address is wrong, or its log directory was "
                       "formatted for another cluster",
              .evidence = std::move(evidence),
              .next_command = "cairn cluster quorum"});
  }
}

void examine_addresses(Examination& exam) {
  std::map<std::string, std::vector<BrokerId>> by_address;
  for (const client::BrokerNode& broker : exam.facts.status.cluster.brokers)
    by_address[to_string(broker.endpoint)].push_back(broker.id);
  for (const auto& [address, ids] : by_address) {
    if (ids.size() < 2) continue;
    Finding finding{.code = Code::advertised_address_shared,
                    .summary = fmt::format("{} advertise the same address, {}",
                                           name_all("broker", ids), address),
                    .cause =
                        "clients reach only one of them there; give each broker its own "
                        "address in advertised.listeners",
                    .next_command = "cairn cluster info"};
    for (const BrokerId id : ids) finding.related.push_back(broker_subject(id));
    exam.add(std::move(finding));
  }
}

/// A fenced broker can be given a replica too.
std::int64_t count_registered(const Facts& facts) {
  return std::ssize(facts.status.cluster.brokers) + std::ssize(facts.status.cluster.fenced);
}

void examine_coordinators(Examination& exam) {
  const Facts& facts = exam.facts;
  const std::int64_t registered = count_registered(facts);
  bool lacks_brokers = false;
  for (const auto& [id, broker] : facts.brokers) {
    if (broker.is_loading_groups) {
      Finding finding{.code = Code::coordinator_loading,
                      .subject = broker_subject(id),
                      .summary = fmt::format("some groups of broker {} have no coordinator", id),
                      .cause = "the broker is loading partitions of __consumer_offsets",
                      .evidence = {"ListGroups fails with COORDINATOR_LOAD_IN_PROGRESS"},
                      .next_command = "cairn group list"};
      if (exam.question.subject.kind == Subject::Kind::group)
        finding.related = {exam.question.subject};
      exam.add(std::move(finding));
    }
    const std::int64_t wanted =
        number_in(broker.settings, "offsets.topic.replication.factor").value_or(0);
    if (wanted <= registered || facts.topic(internal_topics::offsets_topic) != nullptr ||
        std::exchange(lacks_brokers, true))
      continue;
    exam.add({.code = Code::too_few_brokers_for_groups,
              .summary = "no group has a coordinator: __consumer_offsets cannot be created",
              .cause = fmt::format("offsets.topic.replication.factor is {}, but the cluster has {}",
                                   wanted, counted(registered, "registered broker")),
              .next_command = "cairn cluster info"});
  }
}

/// The topic is created at its first use, so it is only missed if a client asks for a coordinator.
void examine_transaction_topic(Examination& exam) {
  const Facts& facts = exam.facts;
  const std::int64_t registered = count_registered(facts);
  if (facts.topic(internal_topics::transactions_topic) != nullptr ||
      exam.has(Code::too_few_brokers_for_groups, {}))
    return;
  for (const ReportedEvent* event :
       exam.events(EventKind::error_response, std::chrono::minutes(1))) {
    if (event->code != to_string(ErrorCode::coordinator_not_available) || event->count < 3 ||
        event->last - event->first < exam.shortest_loop() / 2)
      continue;
    const auto wanted = number_in(facts.broker(event->reported_by)->settings,
                                  "transaction.state.log.replication.factor");
    if (wanted <= registered) continue;
    return exam.add(
        {.code = Code::too_few_brokers_for_transactions,
         .summary = "no transaction has a coordinator: __transaction_state cannot be created",
         .cause =
             fmt::format("transaction.state.log.replication.factor is {}, but the cluster has {}",
                         required(wanted), counted(registered, "registered broker")),
         .evidence = {as_evidence(*event)},
         .next_command = "cairn cluster info",
         .related = client_subjects(*event)});
  }
}

/// Whether a consumer has last fetched the partition at the start of the transaction.
bool has_waiting_reader(const Facts& facts, const OpenTransaction& open) {
  return std::ranges::any_of(facts.brokers, [&](const auto& broker) {
    return std::ranges::any_of(broker.second.report.readers, [&](const status::Reader& reader) {
      return reader.partition == open.partition && reader.offset == open.producer.open_since;
    });
  });
}

bool is_still_written(const Examination& exam, const OpenTransaction& open) {
  return std::ranges::any_of(exam.facts.status.open, [&](const OpenTransaction& other) {
    return other.producer.id == open.producer.id &&
           exam.facts.age(other.producer.last_write, no_broker) < exam.question.stalled_after;
  });
}

Finding about_transaction(const Examination& exam, const OpenTransaction& open, bool blocks_group) {
  const Facts& facts = exam.facts;
  const Duration age = open_for(facts, open);
  // Stream processors keep a transaction open until their next checkpoint.
  const bool is_awaited = open.fate == OpenTransaction::Fate::awaited;
  const bool is_in_use = is_awaited && is_still_written(exam, open);
  const bool is_usual = is_in_use || (is_awaited && age < exam.longest_commit_interval());
  const bool blocks = blocks_group || has_waiting_reader(facts, open);
  const bool is_tracked = open.owner && open.fate != OpenTransaction::Fate::hanging;
  Finding finding{
      .code = open.needs_operator() ? Code::transaction_hanging
              : blocks && !is_usual ? Code::transaction_blocks_readers
                                    : Code::transaction_open,
      .subject = partition_subject(open.partition),
      .summary =
          blocks
              ? fmt::format("read_committed consumers of {} have been blocked at offset {} for {}",
                            open.partition, open.producer.open_since, human_duration(age))
              : fmt::format("a transaction has been open on {} for {}; read_committed "
                            "consumers would stop at offset {}",
                            open.partition, human_duration(age), open.producer.open_since),
      .cause = describe_open(open),
      .since = std::chrono::floor<std::chrono::milliseconds>(facts.taken - age),
      .next_command = is_tracked ? command_on("cairn transaction describe", open.owner->id)
                                 : "cairn transaction find-hanging"};
  if (!is_awaited && finding.code != Code::transaction_open)
    finding.later = {{"end the transaction, if its producer will not", command_to_end(open)}};
  if (is_in_use) finding.evidence.emplace_back("its producer is still writing to it");
  if (open.fate == OpenTransaction::Fate::awaited && required(open.owner).timeout > age) {
    finding.evidence.push_back("the coordinator aborts it when its timeout expires, in " +
                               human_duration(required(open.owner).timeout - age));
  }
  return finding;
}

void examine_transactions(Examination& exam) {
  constexpr std::size_t most_examined = 200;  // each costs a pass over all groups
  std::size_t stuck = 0, slow = 0;  // slow transactions must not hide those that need an operator
  for (const OpenTransaction& open : exam.facts.status.open) {
    if (!open.needs_operator() && open_for(exam.facts, open) < exam.question.stalled_after)
      continue;
    std::size_t& examined = open.needs_operator() ? stuck : slow;
    if (!exam.covers(open.partition) || ++examined > most_examined) continue;
    std::vector<std::string> blocked = exam.facts.groups_blocked_by(open);
    std::erase_if(blocked, [&](const std::string& id) {
      return has_fetched_past(exam.facts, *exam.facts.group(id), open.partition,
                              open.producer.open_since);
    });
    Finding finding = about_transaction(exam, open, !blocked.empty());
    for (const std::string& group : blocked) {
      finding.related.push_back(group_subject(group));
      if (finding.evidence.size() < 5)
        finding.evidence.push_back(fmt::format("group {} waits at that offset", group));
    }
    for (const ReportedEvent& start : exam.facts.events) {
      if (start.code != event_code::producer_started || !open.owner ||
          start.transactional_id != open.owner->id)
        continue;
      finding.evidence.push_back(as_evidence(start));
      std::ranges::move(client_subjects(start), std::back_inserter(finding.related));
      break;
    }
    exam.add(std::move(finding));
  }
}

}  // namespace

bool has_fetched_past(const Facts& facts, const GroupFacts& group, const TopicPartition& partition,
                      Offset offset) {
  const auto& members = group.description.members;
  const auto owner = std::ranges::find_if(members, [&](const client::GroupMember& member) {
    return std::ranges::count(member.partitions, partition) > 0;
  });
  if (owner == members.end()) return false;
  const status::ReaderId id = status::reader_id(owner->client_id, owner->host);
  return std::ranges::any_of(facts.brokers, [&](const auto& broker) {
    return std::ranges::any_of(broker.second.report.readers, [&](const status::Reader& reader) {
      return reader.id == id && reader.partition == partition && reader.offset > offset;
    });
  });
}

Duration open_for(const Facts& facts, const OpenTransaction& open) {
  const bool has_start = open.owner && open.owner->started != no_timestamp;
  return has_start ? facts.age(open.owner->started, open.owner->coordinator)
                   : facts.age(open.producer.last_write, no_broker);
}

void examine_cluster(Examination& exam) {
  examine_nodes(exam);
  examine_identities(exam);
  examine_addresses(exam);
  examine_coordinators(exam);
  examine_transaction_topic(exam);
  examine_transactions(exam);
}

}  // namespace cairn::diagnosis
