// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/text.hpp>
#include <cairn/diagnosis/facts.hpp>

namespace cairn::diagnosis {
namespace {

template <class Sorted, class Key, class Projection>
auto find_sorted(const Sorted& sorted, const Key& key, Projection projection) {
  const auto found = std::ranges::lower_bound(sorted, key, std::less<>(), projection);
  return found != sorted.end() && std::invoke(projection, *found) == key ? &*found : nullptr;
}

template <class Element>
const Element* element_at(const std::vector<Element>& all, PartitionIndex index) {
  const auto place = static_cast<std::size_t>(index.value());
  return place < all.size() ? &all[place] : nullptr;
}

}  // namespace

std::optional<std::int64_t> number_in(const Settings& settings, std::string_view key) {
  const auto found = settings.find(key);
  if (found == settings.end()) return std::nullopt;
  return text::leading_number<std::int64_t>(found->second);
}

bool BrokerFacts::is_full(std::string_view directory) const {
  const status::Directory* const health = health_of(directory);
  if (health != nullptr && health->state == log::DiskState::full) return true;
  return std::ranges::count(report.full_directories, directory, &status::FullDirectory::path) > 0;
}

const status::Directory* BrokerFacts::health_of(std::string_view directory) const {
  const auto found = std::ranges::find(report.directories, directory, &status::Directory::path);
  return found == report.directories.end() ? nullptr : &*found;
}

const GroupOffset* GroupFacts::offset(const TopicPartition& partition) const {
  return find_sorted(offsets, partition, &GroupOffset::partition);
}

std::map<TopicPartition, const client::GroupMember*> GroupFacts::owners() const {
  std::map<TopicPartition, const client::GroupMember*> owners;
  for (const client::GroupMember& member : description.members) {
    for (const TopicPartition& partition : member.partitions) owners.emplace(partition, &member);
  }
  return owners;
}

std::optional<std::int64_t> GroupOffset::waiting_since(WallTime now) const {
  if (!first_unread || !arrived) return first_unread;
  // The offset may be that of a transaction marker, which arrived long before the record.
  return *first_unread > to_timestamp(now) ? arrived : std::max(first_unread, arrived);
}

void Lag::add(const GroupOffset& offset, WallTime now) {
  records = records && offset.lag ? std::optional(*records + *offset.lag) : std::nullopt;
  if (offset.lag == 0) return;
  const auto raise = [now](std::optional<double>& longest, std::optional<std::int64_t> since) {
    if (!longest || !since) return longest.reset();
    const double ms = static_cast<double>(to_timestamp(now)) - static_cast<double>(*since);
    longest = std::max(*longest, ms / 1000);
  };
  raise(seconds, offset.first_unread);
  raise(waited, offset.waiting_since(now));
}

const client::TopicMetadata* Facts::topic(std::string_view name) const {
  return find_sorted(status.topics, name, &client::TopicMetadata::name);
}

const client::PartitionMetadata* Facts::partition(const TopicPartition& id) const {
  const client::TopicMetadata* const found = topic(id.topic);
  return found == nullptr ? nullptr : element_at(found->partitions, id.partition);
}

const std::vector<LogFacts>& Facts::logs_of(const client::TopicMetadata& topic) const {
  return logs[static_cast<std::size_t>(&topic - status.topics.data())];
}

const LogFacts* Facts::log(const TopicPartition& id) const {
  const client::TopicMetadata* const found = topic(id.topic);
  return found == nullptr ? nullptr : element_at(logs_of(*found), id.partition);
}

const GroupFacts* Facts::group(std::string_view id) const {
  return find_sorted(groups, id, &GroupFacts::id);
}

const BrokerFacts* Facts::broker(BrokerId id) const {
  const auto found = brokers.find(id);
  return found == brokers.end() ? nullptr : &found->second;
}

Lag Facts::lag_of(const GroupFacts& group, std::string_view topic) const {
  Lag lag;
  for (const GroupOffset& offset : group.offsets) {
    if (topic.empty() || offset.partition.topic == topic) lag.add(offset, taken);
  }
  return lag;
}

std::vector<BrokerId> Facts::out_of_sync(const std::string& topic,
                                         const client::PartitionMetadata& partition) const {
  if (partition.isr.size() == partition.replicas.size()) return {};
  const auto move = status.moves.find({topic, partition.index});
  return missing_replicas(partition, move == status.moves.end() ? nullptr : &move->second);
}

std::vector<std::string> Facts::groups_blocked_by(const OpenTransaction& open) const {
  std::vector<std::string> blocked;
  for (const GroupFacts& one : groups) {
    const GroupOffset* const offset = one.offset(open.partition);
    if (offset != nullptr && offset->committed == open.producer.open_since)
      blocked.push_back(one.id());
  }
  return blocked;
}

Duration Facts::age(std::int64_t timestamp, BrokerId by) const {
  constexpr std::int64_t century_ms = std::int64_t{100} * 365 * 24 * 3600 * 1000;
  const BrokerFacts* const reporter = broker(by);
  const std::int64_t now =
      to_timestamp(taken) + (reporter == nullptr ? 0 : reporter->clock_ahead_ms);
  // Producers choose timestamps freely, and a Duration holds only about 290 years.
  return std::chrono::milliseconds(now - clamp_value(timestamp, now - century_ms, now));
}

double Facts::rate(std::int64_t change) const {
  return static_cast<double>(change) / std::max(to_seconds(taken - earlier->taken), 0.001);
}

}  // namespace cairn::diagnosis
