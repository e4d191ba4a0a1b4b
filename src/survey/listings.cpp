// SPDX-License-Identifier: Apache-2.0
#include <cairn/survey/listings.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using runtime::Task;

/// A listing is still useful without the figures of a broker that hangs.
constexpr Duration longest_wait_for_figures = std::chrono::milliseconds(2'500);

Task<> add_or_note(Inquiry& inquiry, const char* what, BrokerId broker, Task<Result<>> step) {
  const Result<> done = co_await std::move(step);
  if (!done)
    inquiry.note_unavailable(fmt::format("the {} of broker {}", what, broker), done.error());
}

/// Returns false if the brokers are not known.
Task<bool> find_brokers(Inquiry& inquiry) {
  const Result<> refreshed = co_await inquiry.cluster.refresh(inquiry.cluster.api_deadline());
  if (!refreshed) inquiry.note_unavailable("the brokers", refreshed.error());
  for (const auto& [id, node] : inquiry.cluster.metadata().brokers())
    inquiry.facts.brokers[id] = {};
  co_return refreshed.has_value();
}

}  // namespace

Task<Facts> survey_logs(client::Cluster& cluster, std::vector<client::TopicMetadata> topics) {
  Inquiry inquiry{.cluster = cluster, .longest_wait = longest_wait_for_figures};
  std::ranges::sort(topics, {}, &client::TopicMetadata::name);
  std::set<BrokerId> holders;
  for (const client::TopicMetadata& topic : topics) {
    inquiry.facts.logs.emplace_back(topic.partitions.size());
    for (const client::PartitionMetadata& partition : topic.partitions)
      holders.insert(partition.isr.begin(), partition.isr.end());
  }
  inquiry.topic_operations.resize(topics.size());
  inquiry.facts.status.topics = std::move(topics);
  if (holders.empty()) co_return std::move(inquiry.facts);
  if (!co_await find_brokers(inquiry)) co_return std::move(inquiry.facts);
  co_await add_cluster_operations(inquiry);
  std::vector<Task<>> steps;
  for (const auto& [id, broker] : inquiry.facts.brokers) {
    if (!holders.contains(id)) continue;
    steps.push_back(add_or_note(inquiry, "offsets", id, add_offsets(inquiry, id)));
    if (inquiry.may(AclOperation::describe))
      steps.push_back(add_or_note(inquiry, "sizes", id, add_directories(inquiry, id)));
  }
  co_await runtime::do_all(cluster.shard().context(), std::move(steps));
  co_return std::move(inquiry.facts);
}

Task<Facts> survey_groups(client::Cluster& cluster) {
  Inquiry inquiry{.cluster = cluster, .longest_wait = longest_wait_for_figures};
  Facts& facts = inquiry.facts;
  if (!co_await find_brokers(inquiry)) co_return std::move(facts);
  std::vector<Task<>> of_groups, of_logs;
  of_groups.reserve(facts.brokers.size());
  of_logs.reserve(facts.brokers.size());
  for (const auto& [id, broker] : facts.brokers)
    of_groups.push_back(
        add_or_note(inquiry, "groups", id, add_groups(inquiry, id, Members::wanted)));
  co_await runtime::do_all(cluster.shard().context(), std::move(of_groups));
  std::set<std::string> topics;
  for (const diagnosis::GroupFacts& group : facts.groups) {
    for (const diagnosis::GroupOffset& offset : group.offsets)
      topics.insert(offset.partition.topic);
  }
  Result<> described;
  if (!topics.empty()) described = co_await add_topics(inquiry, std::move(topics));
  if (!described) inquiry.note_unavailable("the topics", described.error());
  for (const auto& [id, broker] : facts.brokers)
    of_logs.push_back(add_or_note(inquiry, "offsets", id, add_offsets(inquiry, id)));
  co_await runtime::do_all(cluster.shard().context(), std::move(of_logs));
  facts.taken = cluster.shard().clock().wall();
  finish_groups(facts);
  co_return std::move(facts);
}

}  // namespace cairn::survey
