// SPDX-License-Identifier: Apache-2.0
// Findings about consumers that assign partitions themselves, and leave some of a topic unread.
#include <algorithm>

#include "group_lag.hpp"

namespace cairn::diagnosis {
namespace {

bool is_fetched_by(const GroupLag& lag, const TopicPartition& partition, status::ReaderId reader) {
  const auto fetches = lag.index.fetches.find(partition);
  return fetches != lag.index.fetches.end() &&
         std::ranges::any_of(fetches->second, [reader](const LagIndex::Fetch& fetch) {
           return fetch.reader->id == reader;
         });
}

/// The consumers that may be the group's: they are reading on from one of its offsets, and are not
/// members of any group.
std::vector<status::ReaderId> own_readers(const GroupLag& lag, std::string_view topic) {
  std::vector<status::ReaderId> readers;
  for (const GroupOffset& offset : lag.group.offsets) {
    const auto fetches = lag.index.fetches.find(offset.partition);
    if (offset.partition.topic != topic || fetches == lag.index.fetches.end()) continue;
    const status::Progress* const progress = lag.progress(offset);
    if (progress == nullptr || lag.unchanged_for(*progress) > lag.exam.longest_commit_interval())
      continue;
    for (const auto& [reader, broker] : fetches->second) {
      if (reader->offset >= offset.committed &&
          lag.facts.age(reader->time, broker) < lag.exam.question.stalled_after &&
          !lag.index.namesakes.contains({offset.partition, reader->id.client, reader->id.host}) &&
          std::ranges::count(readers, reader->id) == 0)
        readers.push_back(reader->id);
    }
  }
  return readers;
}

std::vector<TopicPartition> unread_partitions(const GroupLag& lag,
                                              const client::TopicMetadata& topic) {
  std::vector<TopicPartition> unread;
  const std::vector<status::ReaderId> readers = own_readers(lag, topic.name);
  if (readers.empty()) return unread;
  for (const client::PartitionMetadata& one : topic.partitions) {
    const TopicPartition partition{topic.name, one.index};
    const LogFacts& log = *lag.facts.log(partition);
    const auto complete = lag.index.knows_all_readers.find({partition, one.leader});
    if (lag.group.offset(partition) != nullptr || log.end <= log.start ||
        complete == lag.index.knows_all_readers.end() || !complete->second)
      continue;
    const auto reads = [&](status::ReaderId id) { return is_fetched_by(lag, partition, id); };
    if (std::ranges::none_of(readers, reads)) unread.push_back(partition);
  }
  return unread;
}

/// Null unless the group has offsets on exactly the partitions that the topic had before.
const ReportedEvent* growth_beyond_offsets(const GroupLag& lag, const std::string& topic) {
  const auto is_of_topic = [&](const GroupOffset& one) { return one.partition.topic == topic; };
  const auto committed = std::ranges::count_if(lag.group.offsets, is_of_topic);
  for (const ReportedEvent* event : lag.exam.events(EventKind::topic, std::chrono::days(30))) {
    if (event->code == event_code::partitions_added && event->topic == topic &&
        event->detail.starts_with(fmt::format("from {} to", committed)))
      return event;
  }
  return nullptr;
}

void add_unread(const GroupLag& lag, const std::vector<TopicPartition>& unread) {
  const std::string& topic = unread.front().topic;
  std::int64_t records = 0;
  for (const TopicPartition& one : unread)
    records += lag.facts.log(one)->end - lag.facts.log(one)->start;
  const ReportedEvent* const growth = growth_beyond_offsets(lag, topic);
  if (growth == nullptr && lag.exam.question.subject.kind == Subject::Kind::cluster) return;
  Finding finding = about_group(
      Code::partitions_unread, lag.group.id(),
      fmt::format("commits on some partitions of topic {}, but never reads the {} of {}", topic,
                  counted(records, "record"), partition_names(unread)),
      "its consumers assign partitions themselves, and leave those out on purpose or by mistake");
  if (growth != nullptr) {
    // Stream processors look for new partitions every five minutes.
    if (lag.exam.age(*growth) >= 5 * lag.exam.question.stalled_after)
      finding.code = Code::partition_unassigned;
    finding.cause =
        "its consumers assign partitions themselves, and have not assigned those that were added "
        "to the topic; assign them, or subscribe to the topic";
    finding.evidence = {as_evidence(*growth)};
    finding.since = growth->last;
  }
  for (const TopicPartition& one : unread) finding.related.push_back(partition_subject(one));
  lag.exam.add(std::move(finding));
}

}  // namespace

std::set<std::string_view> partly_committed_topics(const Facts& facts, const GroupFacts& group) {
  std::set<std::string_view> topics;
  if (!group.description.protocol_type.empty()) return topics;
  std::map<std::string_view, std::size_t> committed;
  for (const GroupOffset& offset : group.offsets) ++committed[offset.partition.topic];
  for (const auto& [name, count] : committed) {
    const client::TopicMetadata* const topic = facts.topic(name);
    if (topic != nullptr && count < topic->partitions.size()) topics.insert(name);
  }
  return topics;
}

void explain_unread_partitions(const GroupLag& lag) {
  for (const std::string_view name : partly_committed_topics(lag.facts, lag.group)) {
    const std::vector<TopicPartition> unread = unread_partitions(lag, *lag.facts.topic(name));
    if (!unread.empty()) add_unread(lag, unread);
  }
}

}  // namespace cairn::diagnosis
