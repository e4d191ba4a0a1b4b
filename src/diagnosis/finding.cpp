// SPDX-License-Identifier: Apache-2.0
// Runs the rules, selects the findings of a subject, and says which facts the rules need.
#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/mutant.hpp>
#include <cairn/base/text.hpp>
#include <cairn/diagnosis/tier_sizes.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

constexpr std::string_view subject_kinds[] = {"cluster",   "broker", "topic",
                                              "partition", "group",  "client"};

bool is_number(std::string_view text) { return text::number<std::int32_t>(text) >= 0; }

/// A finding about a topic explains its partitions, and the other way round.
bool overlaps(const Subject& a, const Subject& b) {
  if (a.kind == b.kind) return a.name == b.name;
  return !a.topic().empty() && a.topic() == b.topic();
}

bool concerns(const Finding& finding, const Subject& subject) {
  using enum Subject::Kind;
  if (subject.kind == cluster) return true;
  if (finding.code == Code::too_few_brokers_for_groups)
    return subject.kind == group || subject.kind == client;
  if (finding.code == Code::too_few_brokers_for_transactions) return subject.kind == client;
  if (finding.subject.kind == cluster && severity_of(finding.code) == Severity::critical)
    return true;
  const auto matches = [&subject](const Subject& other) { return overlaps(other, subject); };
  return matches(finding.subject) || std::ranges::any_of(finding.related, matches);
}

bool is_rebalancing(const GroupFacts& group) {
  const std::string& state = group.description.state;
  return state != "Stable" && state != "Empty" && state != "Dead";
}

bool has_late_offset(const Facts& facts, const GroupFacts& group, const Question& question) {
  return std::ranges::any_of(group.offsets, [&](const GroupOffset& offset) {
    const LogFacts* const log = facts.log(offset.partition);
    return is_late(facts, offset, question) || (log != nullptr && offset.committed < log->start);
  });
}

bool has_low_disk(const Facts& facts) {
  return std::ranges::any_of(facts.brokers, [](const auto& broker) {
    return std::ranges::any_of(broker.second.directories, &DirectoryFacts::is_low) ||
           std::ranges::any_of(broker.second.report.directories, &status::Directory::is_filling);
  });
}

/// Keeps the order in which names are first added.
struct NameList {
  void add(const std::string& name) {
    if (seen.insert(name).second) names.push_back(name);
  }

  std::vector<std::string> names;
  std::set<std::string> seen;
};

void add_troubled_topics(const Facts& facts, NameList& topics) {
  for (const client::TopicMetadata& topic : facts.status.topics) {
    const bool is_troubled = std::ranges::any_of(topic.partitions, [](const auto& partition) {
      return partition.leader == no_broker || partition.isr.size() < partition.replicas.size();
    });
    if (is_troubled) topics.add(topic.name);
  }
}

void write_remedies(Json& json, const Finding& finding) {
  json.key("later_steps").begin_array();
  for (const LaterStep& step : finding.later)
    json.begin_object().field("purpose", step.purpose).field("command", step.command).end_object();
  json.end_array();
  if (!finding.record) return;
  const auto& [partition, offset] = *finding.record;
  json.key("record").begin_object().field("topic", partition.topic);
  json.field("partition", partition.partition.value()).field("offset", fmt::format("{}", offset));
  json.end_object();
}

}  // namespace

std::string_view to_string(Subject::Kind kind) {
  return subject_kinds[static_cast<std::size_t>(kind)];
}

Result<Subject> Subject::parse(std::string_view kind, std::string name) {
  const auto* const found = std::ranges::find(subject_kinds, kind);
  if (found == std::end(subject_kinds)) {
    return invalid(
        fmt::format("unknown kind '{}': expected one of {}", kind, fmt::join(subject_kinds, ", ")));
  }
  Subject subject{static_cast<Kind>(found - std::begin(subject_kinds)), std::move(name)};
  if (subject.kind == Kind::cluster) return Subject{};
  if (subject.name.empty()) return invalid(fmt::format("the name of the {} is empty", kind));
  if (subject.kind == Kind::broker && !is_number(subject.name)) {
    return invalid(fmt::format("expected a broker ID such as 1, found '{}'", subject.name));
  }
  const std::size_t dash = subject.name.rfind('-');
  if (subject.kind == Kind::partition &&
      (dash == std::string::npos || dash == 0 || !is_number(subject.name.substr(dash + 1)))) {
    return invalid(fmt::format("expected a partition such as orders-2, found '{}'", subject.name));
  }
  return subject;
}

std::string_view Subject::topic() const {
  if (kind == Kind::topic) return name;
  return kind == Kind::partition ? std::string_view(name).substr(0, name.rfind('-')) : "";
}

std::vector<std::string> Question::topics() const {
  std::vector<std::string> names;
  if (!subject.topic().empty()) names.emplace_back(subject.topic());
  for (const Subject& other : others) {
    if (!other.topic().empty()) names.emplace_back(other.topic());
  }
  return names;
}

std::vector<std::string> Question::groups() const {
  std::vector<std::string> names;
  if (subject.kind == Subject::Kind::group) names.push_back(subject.name);
  for (const Subject& other : others) {
    if (other.kind == Subject::Kind::group) names.push_back(other.name);
  }
  return names;
}

std::vector<std::string> notes_on(const Facts& facts, const Question& question) {
  Examination exam{facts, question};
  if (question.subject.kind == Subject::Kind::group) examine_lag(exam);
  note_topic_changes(exam);
  examine_cleanup(exam);
  note_kept_tombstones(exam);
  note_client_activity(exam);
  note_shared_group(exam);
  return std::move(exam.notes);
}

std::vector<Finding> diagnose(const Facts& facts, const Question& question) {
  Examination exam{facts, question};
  // Some rules stay silent about what an earlier one has explained.
  for (const auto examine :
       {examine_cluster,     examine_partitions,       examine_backups,     examine_traffic,
        examine_disks,       examine_cleanup,          examine_disk_health, examine_damage,
        examine_membership,  examine_positions,        examine_lag,         examine_clients,
        examine_topics,      examine_errors,           examine_connections, examine_risks,
        examine_clock_steps, examine_invalid_settings, examine_balance,     examine_tiering}) {
    examine(exam);
  }
  std::erase_if(exam.findings,
                [&](const Finding& finding) { return !concerns(finding, question.subject); });
  std::ranges::sort(exam.findings, {}, [](const Finding& finding) {
    return std::tie(finding.code, finding.subject, finding.summary);
  });
  return std::move(exam.findings);
}

std::vector<std::string> groups_to_examine(const Facts& facts, const Question& question) {
  NameList groups;
  for (const std::string& id : question.groups()) groups.add(id);
  for (const ReportedEvent& event : facts.events) {
    if (is_exit(event) && event.count > 1) groups.add(event.group);
  }
  for (const bool has_members : {true, false}) {
    for (const GroupFacts& group : facts.groups) {
      if (group.description.members.empty() == has_members) continue;
      if (is_rebalancing(group) || has_late_offset(facts, group, question)) groups.add(group.id());
    }
  }
  std::set<std::string_view> grown = {question.subject.topic()};
  for (const ReportedEvent& event : facts.events) {
    if (event.code == event_code::partitions_added) grown.insert(event.topic);
  }
  for (const GroupFacts& group : facts.groups) {
    const auto has_grown = [&grown](std::string_view topic) { return grown.contains(topic); };
    if (std::ranges::any_of(partly_committed_topics(facts, group), has_grown))
      groups.add(group.id());
  }
  return std::move(groups.names);
}

std::vector<std::string> topics_to_examine(const Facts& facts, const Question& question) {
  constexpr std::size_t largest_logs = 5;
  NameList topics;
  for (const std::string& name : question.topics()) topics.add(name);
  const std::vector<std::string> named_groups = question.groups();
  for (const std::string& id : groups_to_examine(facts, question)) {
    const GroupFacts* const group = facts.group(id);
    if (group == nullptr || group->is_abandoned()) continue;
    for (const GroupOffset& offset : group->offsets) {
      if (is_late(facts, offset, question)) topics.add(offset.partition.topic);
    }
    for (const std::string_view name : partly_committed_topics(facts, *group))
      topics.add(std::string(name));
    if (std::ranges::count(named_groups, id) == 0) continue;
    for (const auto& [partition, owner] : group->owners()) topics.add(partition.topic);
  }
  add_troubled_topics(facts, topics);
  for (const client::TopicMetadata& topic : facts.status.topics) {
    if (depends_on_details(facts, topic)) topics.add(topic.name);
  }
  for (const OpenTransaction& open : facts.status.open) {
    if (open_for(facts, open) >= question.stalled_after) topics.add(open.partition.topic);
  }
  for (const auto& [id, broker] : facts.brokers) {
    for (const DirectoryFacts& directory : broker.directories) {
      std::multimap<std::int64_t, const TopicPartition*, std::greater<>> by_size;
      for (const auto& [partition, size] : directory.sizes) by_size.emplace(size, &partition);
      while (by_size.size() > largest_logs) by_size.erase(std::prev(by_size.end()));
      for (const auto& [size, partition] : by_size) topics.add(partition->topic);
    }
  }
  return std::move(topics.names);
}

/// The late records of an abandoned group are a finding without any details.
bool depends_on_details(const Facts& facts, const GroupFacts& group, const Question& question) {
  if (group.is_abandoned() || MUTANT("REP6")) return false;
  return is_rebalancing(group) || has_late_offset(facts, group, question);
}

/// The leaders of a topic that is being restored return no offsets.
bool depends_on_details(const Facts& facts, const client::TopicMetadata& topic) {
  const LogFacts* const log = facts.log({topic.name, PartitionIndex(0)});
  return log != nullptr && log->end == no_offset && topic.partitions.front().leader != no_broker;
}

bool needs_rates(const Facts& facts, const Question& question) {
  if (facts.exceeds_limits) return true;
  if (has_low_disk(facts) || hot_broker(facts) || !facts.status.moves.empty()) return true;
  Examination exam{facts, question};
  examine_partitions(exam);
  examine_lag(exam);
  return exam.lacks_rates || std::ranges::any_of(exam.findings, [&](const Finding& finding) {
           return finding.code == Code::under_replicated && concerns(finding, question.subject);
         });
}

bool needs_connections(const Facts& facts, const Question& question) {
  const auto is_client = [](const Subject& one) { return one.kind == Subject::Kind::client; };
  if (is_client(question.subject) || std::ranges::any_of(question.others, is_client)) return true;
  const auto is_crowded = [](const auto& broker) { return has_many_connections(broker.second); };
  return std::ranges::any_of(facts.brokers, is_crowded) ||
         std::ranges::any_of(facts.events, [&facts](const ReportedEvent& event) {
           return event.kind == EventKind::throttling || names_unknown_topic(facts, event) ||
                  event.code == event_code::after_loopback_address;
         });
}

namespace {

void write_backups(Json& json, const Facts& facts) {
  json.key("backups").begin_array();
  for (const GroupFacts& group : facts.groups) {
    if (!group.backup) continue;
    json.begin_object().field("url", group.backup->url);
    json.field("last_point", group.backup->point_time).key("last_exact_point");
    group.backup->exact_time == 0 ? json.null() : json.value(group.backup->exact_time);
    json.field("continuous", group.backup->interval_ms > 0).end_object();
  }
  json.end_array();
}

}  // namespace

void write_diagnosis(Json& json, const std::vector<Finding>& findings, const Facts& facts,
                     std::size_t most, const std::vector<std::string>& notes) {
  json.begin_object().key("findings").begin_array();
  // If not all fit, the findings of one code must not displace those of the others.
  const std::size_t most_of_a_code = findings.size() > most ? most / 10 : most;
  std::map<Code, std::size_t> by_code;
  std::size_t written = 0;
  for (const Finding& finding : findings) {
    if (++by_code[finding.code] > most_of_a_code || ++written > most) continue;
    json.begin_object().field("code", to_string(finding.code));
    json.field("severity", to_string(severity_of(finding.code))).key("subject").begin_object();
    json.field("kind", to_string(finding.subject.kind))
        .field("name", finding.subject.name)
        .end_object();
    json.field("summary", finding.summary)
        .field("cause", finding.cause)
        .key("evidence")
        .begin_array();
    for (const std::string& line : finding.evidence) json.value(line);
    json.end_array().key("since");
    finding.since ? json.value(to_timestamp(*finding.since)) : json.null();
    json.field("next_command", finding.next_command);
    write_remedies(json, finding);
    json.end_object();
  }
  json.end_array().field("total", static_cast<std::int64_t>(findings.size()));
  if (const std::optional<TierSizes> tiers = tier_sizes(facts)) {
    json.key("tiers").begin_object().field("url", tiers->url);
    json.field("local_bytes", tiers->local_bytes).field("remote_bytes", tiers->remote_bytes);
    json.field("backlog_segments", tiers->backlog_segments);
    json.field("backlog_bytes", tiers->backlog_bytes).end_object();
  }
  write_backups(json, facts);
  json.key("unavailable").begin_array();
  for (const std::string& line : facts.unavailable) json.value(line);
  json.end_array().field("complete", facts.is_conclusive()).key("notes").begin_array();
  for (const std::string& line : notes) json.value(line);
  json.end_array().end_object();
}

}  // namespace cairn::diagnosis
