// SPDX-License-Identifier: Apache-2.0
#include "examination.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include <cairn/base/internal_topics.hpp>
#include <cairn/base/text.hpp>

namespace cairn::diagnosis {
namespace {

/// "broker-1-coordinator". A client chooses its ID freely, so this only tidies the output.
bool is_client_of_broker(std::string_view client_id) {
  const auto words = text::split(client_id, '-');
  return words.size() >= 3 && words[0] == "broker" && text::number<std::int32_t>(words[1]);
}

}  // namespace

bool Examination::has(Code code, const Subject& subject) const {
  return std::ranges::any_of(
      findings, [&](const Finding& one) { return one.code == code && one.subject == subject; });
}

bool Examination::covers(const TopicPartition& partition) const {
  const Subject& subject = question.subject;
  if (subject.kind == Subject::Kind::topic) return partition.topic == subject.name;
  if (subject.kind == Subject::Kind::partition) return partition_subject(partition) == subject;
  if (subject.kind != Subject::Kind::group) return true;
  const GroupFacts* const group = facts.group(subject.name);
  return partition.topic == internal_topics::offsets_topic ||
         (group != nullptr && group->offset(partition) != nullptr);
}

bool Examination::is_about(const HistoryEvent& client) const {
  return question.subject.kind == Subject::Kind::client &&
         std::ranges::count(client_subjects(client), question.subject) > 0;
}

std::vector<const ReportedEvent*> Examination::events(EventKind kind, Duration within) const {
  std::vector<const ReportedEvent*> found;
  for (const ReportedEvent& event : facts.events) {
    if (event.kind == kind && age(event) <= within) found.push_back(&event);
  }
  return found;
}

const status::Report& Examination::report(BrokerId id) const {
  static const status::Report none;
  const BrokerFacts* const broker = facts.broker(id);
  return broker == nullptr ? none : broker->report;
}

/// Brokers older than Kafka 4.0 do not list fenced brokers, so the list of the others decides.
bool Examination::is_fenced(BrokerId id) const {
  return std::ranges::count(facts.status.cluster.brokers, id, &client::BrokerNode::id) == 0;
}

bool Examination::affects(const status::Directory& directory,
                          const TopicPartition& partition) const {
  if (may_hold(directory, partition)) return true;
  if (directory.state != log::DiskState::stalled) return false;
  // A broker that has withdrawn, or cannot apply metadata, serves none of its partitions.
  if (is_absent(directory.broker) || !directory.holds_partitions) return true;
  return std::ranges::all_of(storage.directories, [&](const status::Directory& other) {
    return other.broker != directory.broker || !other.holds_partitions ||
           other.state == log::DiskState::stalled;
  });
}

const status::Directory* Examination::disk_fault(BrokerId id,
                                                 const TopicPartition& partition) const {
  const status::Directory* found = nullptr;
  for (const status::Directory& directory : storage.directories) {
    if (directory.state == log::DiskState::healthy || directory.broker != id) continue;
    if (!affects(directory, partition)) continue;
    if (directory.state == log::DiskState::stalled) return &directory;
    if (found == nullptr) found = &directory;
  }
  return found;
}

bool Examination::may_hold(const status::Directory& directory,
                           const TopicPartition& partition) const {
  if (!directory.holds_partitions) return false;
  const BrokerFacts* const broker = facts.broker(directory.broker);
  if (broker == nullptr || broker->directories.size() < 2) return true;
  const auto found = std::ranges::find(broker->directories, directory.path, &DirectoryFacts::path);
  return found == broker->directories.end() || found->sizes.contains(partition);
}

StorageStatus storage_of(const Facts& facts) {
  std::map<BrokerId, const status::Report*> reports;
  for (const auto& [id, broker] : facts.brokers) reports[id] = &broker.report;
  return merge_storage(facts.status.cluster, reports);
}

std::optional<std::int64_t> throttle_of(const Facts& facts, std::span<const BrokerId> brokers) {
  std::int64_t lowest = INT64_MAX;
  for (const BrokerId id : brokers) {
    const BrokerFacts* const broker = facts.broker(id);
    if (broker == nullptr) continue;
    for (const char* key :
         {"leader.replication.throttled.rate", "follower.replication.throttled.rate"}) {
      lowest = std::min(lowest, number_in(broker->settings, key).value_or(INT64_MAX));
    }
  }
  return lowest == INT64_MAX ? std::nullopt : std::optional(lowest);
}

std::set<std::string_view> dropped_topics(const GroupFacts& group) {
  std::set<std::string_view> read, dropped;
  for (const client::GroupMember& member : group.description.members) {
    for (const TopicPartition& partition : member.partitions) read.insert(partition.topic);
  }
  if (read.empty() || group.description.state != "Stable") return dropped;
  for (const GroupOffset& offset : group.offsets) {
    if (!read.contains(offset.partition.topic)) dropped.insert(offset.partition.topic);
  }
  return dropped;
}

bool is_same_client(const client::GroupMember& member, const HistoryEvent& event) {
  return status::reader_id(member.client_id, member.host) ==
         status::reader_id(event.client_id, event.host);
}

FetchWait::FetchWait(const HistoryEvent& event) {
  const auto words = text::split(event.detail, ' ');
  if (words.size() != 2) return;
  min_bytes = text::number<std::int32_t>(words.front()).value_or(0);
  longest = std::chrono::milliseconds(text::number<std::int32_t>(words.back()).value_or(0));
}

void relate_to_groups(const Facts& facts, const HistoryEvent& event, Finding& finding) {
  const auto is_client = [&](const auto& member) { return is_same_client(member, event); };
  for (const GroupFacts& group : facts.groups) {
    if (std::ranges::any_of(group.description.members, is_client))
      finding.related.push_back(group_subject(group.id()));
  }
}

bool is_exit(const HistoryEvent& event) {
  return event.code == event_code::member_left || event.code == event_code::last_member_left ||
         event.code == event_code::session_expired;
}

Subject broker_subject(BrokerId id) { return {Subject::Kind::broker, fmt::format("{}", id)}; }

Subject partition_subject(const TopicPartition& partition) {
  return {Subject::Kind::partition, fmt::format("{}", partition)};
}

Subject group_subject(const std::string& id) { return {Subject::Kind::group, id}; }

std::vector<Subject> client_subjects(const HistoryEvent& event) {
  if (is_client_of_broker(event.client_id)) return {{Subject::Kind::client, event.client_id}};
  const std::string user = event.principal.substr(event.principal.find(':') + 1);
  std::vector<Subject> subjects;
  for (const std::string& name : {event.client_id, user, event.principal, event.host}) {
    if (!name.empty()) subjects.push_back({Subject::Kind::client, name});
  }
  return subjects;
}

Finding about_group(Code code, const std::string& group, std::string_view symptom,
                    std::string cause) {
  return {.code = code,
          .subject = group_subject(group),
          .summary = fmt::format("group {} {}", group, symptom),
          .cause = std::move(cause),
          .next_command = command_on("cairn group describe", group)};
}

Finding about_client(Code code, const ReportedEvent& event, std::string_view symptom,
                     std::string cause, std::string next_command) {
  Finding finding{.code = code,
                  .summary = fmt::format("{} {}", client_name(event), symptom),
                  .cause = std::move(cause),
                  .evidence = {as_evidence(event)},
                  .since = event.first,
                  .next_command = std::move(next_command),
                  .related = client_subjects(event)};
  if (!finding.related.empty()) finding.subject = finding.related.front();
  if (!event.topic.empty()) finding.related.push_back({Subject::Kind::topic, event.topic});
  if (!event.group.empty()) finding.related.push_back(group_subject(event.group));
  return finding;
}

std::string client_name(const HistoryEvent& event) {
  const bool has_user = !event.principal.empty() && event.principal != "User:ANONYMOUS";
  if (event.client_id.empty()) {
    return with_detail("a client at " + event.host, has_user ? event.principal : "");
  }
  return with_detail("client " + event.client_id,
                     has_user ? event.principal + ", " + event.host : event.host);
}

std::string resource_of(const HistoryEvent& event) {
  if (!event.group.empty()) return " for group " + event.group;
  if (!event.topic.empty()) return " for topic " + event.topic;
  return event.transactional_id.empty() ? "" : " for transactional ID " + event.transactional_id;
}

std::string member_name(std::string_view client_id, std::string_view host) {
  if (host.starts_with('/')) host.remove_prefix(1);
  return with_detail(client_id, host);
}

std::string partition_names(std::span<const TopicPartition> partitions) {
  constexpr std::size_t most_named = 3;
  if (partitions.size() == 1) return fmt::format("{}", partitions.front());
  if (partitions.size() <= most_named + 1) {
    return fmt::format("{} and {}", fmt::join(partitions.first(partitions.size() - 1), ", "),
                       partitions.back());
  }
  return fmt::format("{} and {} more partitions", fmt::join(partitions.first(most_named), ", "),
                     human_count(static_cast<std::int64_t>(partitions.size() - most_named)));
}

void put_user_topics_first(std::vector<TopicPartition>& partitions) {
  std::ranges::sort(partitions, {}, [](const TopicPartition& id) {
    return std::pair<bool, const TopicPartition&>(id.topic.starts_with("__"), id);
  });
}

std::string milliseconds_text(double ms) {
  return human_duration(std::chrono::microseconds(static_cast<std::int64_t>(ms * 1000)));
}

std::string with_detail(std::string_view text, std::string_view detail) {
  return detail.empty() ? std::string(text) : fmt::format("{} ({})", text, detail);
}

std::string as_evidence(const ReportedEvent& event) {
  const std::string text =
      fmt::format("{}: {}", utc_text(to_timestamp(event.last)), describe(event));
  return event.count == 1 ? text : with_detail(text, counted(event.count, "time"));
}

std::string reset_command(const std::string& group, const TopicPartition& partition,
                          std::string_view to) {
  return command_on(fmt::format("cairn group reset --topic={}:{} --to {}", partition.topic,
                                partition.partition, to),
                    group);
}

std::string command_on(std::string_view command, std::string_view name) {
  return fmt::format("{} {}{}", command, name.starts_with('-') ? "-- " : "", shell_word(name));
}

}  // namespace cairn::diagnosis
