// SPDX-License-Identifier: Apache-2.0
// The order of a survey: the cluster and its topics; then each broker, concurrently with the
// controller; then the lag; and last the details of what looks wrong.
#include <cairn/base/display.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/survey/surveyor.hpp>
#include <cairn/survey/transaction_search.hpp>

#include "record_times.hpp"

namespace cairn::survey {
namespace {

using client::Admin;
using runtime::Task;

/// A quorum without a leader, and a broker that has stalled, do not respond at all.
constexpr Duration longest_wait = std::chrono::milliseconds(2'500);
/// Of groups, and of topics, in one survey.
constexpr std::size_t most_examined = 200;

client::ClientOptions with_short_timeouts(client::ClientOptions options) {
  options.api_timeout = std::min(options.api_timeout, longest_wait);
  options.request_timeout = std::min(options.request_timeout, longest_wait);
  return options;
}

Task<Result<>> add_cluster(Inquiry& inquiry, Admin& admin) {
  client::Cluster& cluster = inquiry.cluster;
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  CO_TRY(inquiry.facts.status.cluster, co_await admin.describe_cluster());
  protocol::DescribeClusterRequest request{.include_cluster_authorized_operations = true};
  const auto response = co_await cluster.call_any(std::move(request), cluster.api_deadline());
  if (response) inquiry.cluster_operations = response->cluster_authorized_operations;
  co_return co_await add_topics(inquiry, std::nullopt);
}

Task<> attempt(Inquiry& inquiry, std::string what, Task<Result<>> step) {
  const Result<> done = co_await std::move(step);
  if (!done) inquiry.note_unavailable(what, done.error());
}

using Steps = std::vector<std::pair<const char*, Task<Result<>>>>;

Task<> take_steps(Inquiry& inquiry, BrokerId id, Steps steps) {
  for (auto& [what, step] : steps) {
    const Result<> done = co_await std::move(step);
    if (done) continue;
    inquiry.note_unavailable(fmt::format("the {} of broker {}", what, id), done.error());
    if (done.error().code == ErrorCode::request_timed_out) break;
  }
}

Task<> survey_broker(Inquiry& inquiry, BrokerId id) {
  co_await add_broker(inquiry, id);
  const diagnosis::BrokerFacts* const broker = inquiry.facts.broker(id);
  if (broker == nullptr) co_return;
  if (!broker->cluster_id.empty() && broker->cluster_id != inquiry.facts.status.cluster.cluster_id)
    co_return;
  const bool is_first = inquiry.facts.brokers.size() == 1;
  // With two requests in flight, the broker works on one while the other's response is read.
  Steps of_node, of_topics;
  if (inquiry.facts.knows_reports) of_node.emplace_back("history", add_node_report(inquiry, id));
  if (inquiry.may(AclOperation::describe))
    of_node.emplace_back("log directories", add_directories(inquiry, id));
  of_node.emplace_back("groups", add_groups(inquiry, id, Members::wanted));
  of_topics.emplace_back("offsets", add_offsets(inquiry, id));
  if (is_first) of_topics.emplace_back("topic settings", add_min_isr(inquiry, id));
  std::vector<Task<>> both;
  both.push_back(take_steps(inquiry, id, std::move(of_node)));
  both.push_back(take_steps(inquiry, id, std::move(of_topics)));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(both));
}

Task<> survey_controller(Inquiry& inquiry, Admin& admin) {
  Facts& facts = inquiry.facts;
  auto features = co_await admin.describe_features();
  if (features) facts.features = *std::move(features);
  if (!facts.knows_quorum) co_return;
  facts.status.quorum = co_await admin.describe_quorum_as_known();
  if (facts.status.is_as_last_known()) co_return;
  auto moves = co_await admin.list_reassignments();
  if (!moves) co_return inquiry.note_unavailable("the reassignments", moves.error());
  facts.status.moves = *std::move(moves);
  // The response also names topics that the user may not describe.
  std::erase_if(facts.status.moves,
                [&](const auto& move) { return facts.partition(move.first) == nullptr; });
}

Task<Result<>> add_transactions(Inquiry& inquiry, Admin& admin) {
  if (inquiry.undecided.empty()) co_return Result<>{};
  PartitionsByLeader where;
  for (const TopicPartition& id : inquiry.undecided)
    where[inquiry.facts.partition(id)->leader].push_back(id);
  CO_TRY(auto open, co_await find_open_transactions(admin, std::move(where)));
  // A user who may not describe the transactional ID cannot tell an open transaction from one
  // that no coordinator knows.
  for (OpenTransaction& one : open.all) {
    if (!one.owner && !inquiry.may(AclOperation::alter)) one.fate = OpenTransaction::Fate::unknown;
  }
  inquiry.facts.status.open = std::move(open.all);
  co_return Result<>{};
}

std::vector<std::string> first_examined(Inquiry& inquiry, std::vector<std::string> names,
                                        const char* noun) {
  if (names.size() > most_examined) {
    inquiry.facts.unavailable.push_back(
        fmt::format("the details of {} {}: one survey examines {}; use `cairn why` for another",
                    names.size() - most_examined, noun, most_examined));
    names.resize(most_examined);
  }
  return names;
}

Task<> survey_details(Inquiry& inquiry, const diagnosis::Question& question) {
  const Facts& facts = inquiry.facts;
  const auto groups = first_examined(inquiry, groups_to_examine(facts, question), "groups");
  const auto topics = first_examined(inquiry, topics_to_examine(facts, question), "topics");
  std::vector<Task<>> steps;
  for (const auto& [id, broker] : facts.brokers) {
    if (broker.report.node() == nullptr) continue;
    if (steps.empty())
      steps.push_back(
          attempt(inquiry, "the topic settings", add_topic_settings(inquiry, id, topics)));
    std::vector<std::string> keys;
    if (needs_connections(facts)) keys.emplace_back(config::status_connections_key);
    for (const std::string& name : topics)
      keys.push_back(std::string(config::status_topic_prefix) + name);
    for (const std::string& name : groups) {
      const diagnosis::GroupFacts* const group = facts.group(name);
      if (group == nullptr || group->description.coordinator != id ||
          name.size() > History::longest_text)
        continue;
      keys.push_back(std::string(config::status_group_prefix) + name);
    }
    steps.push_back(attempt(inquiry, fmt::format("the details of broker {}", id),
                            add_details(inquiry, id, std::move(keys))));
  }
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(steps));
}

void note_permissions(Inquiry& inquiry) {
  Facts& facts = inquiry.facts;
  facts.knows_quorum = inquiry.may(AclOperation::describe);
  facts.knows_reports = inquiry.may(AclOperation::describe_configs);
  if (!facts.knows_quorum)
    facts.unavailable.emplace_back(
        "the quorum, disks and reassignments: they need the Describe permission on the cluster");
  if (!facts.knows_reports)
    facts.unavailable.emplace_back(
        "the brokers' histories: they need the DescribeConfigs permission on the cluster");
}

void note_unknown_ages(Facts& facts) {
  const auto unknown = std::ranges::count_if(
      facts.groups, [&facts](const auto& group) { return !facts.lag_of(group).seconds; });
  if (unknown == 0) return;
  facts.unavailable.push_back(fmt::format(
      "the age of the lag of {}: it needs the Read permission on their topics, a leader, "
      "and record timestamps, and each survey reads only a limited number of records",
      counted(unknown, "group")));
}

}  // namespace

void Inquiry::note_unavailable(std::string_view what, const Error& error) {
  facts.unavailable.push_back(fmt::format("{}: {}", what, error.message()));
}

Surveyor::Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options,
                   Duration time_for_ages)
    : admin_(shard, network, with_short_timeouts(options)),
      controller_admin_(shard, network, with_short_timeouts(std::move(options))),
      record_times_(std::make_unique<RecordTimes>(time_for_ages)) {}

Surveyor::~Surveyor() = default;

Task<> Surveyor::stop() {
  co_await admin_.stop();
  co_await controller_admin_.stop();
}

Task<Result<Facts>> Surveyor::survey(diagnosis::Question question) {
  Inquiry inquiry{admin_.cluster()};
  Result<> begun = co_await add_cluster(inquiry, admin_);
  // The first attempt may have gone to a broker that has just failed.
  if (!begun && is_retriable(begun.error().code)) begun = co_await add_cluster(inquiry, admin_);
  if (!begun) co_return std::unexpected(begun.error());
  note_permissions(inquiry);
  Facts& facts = inquiry.facts;
  runtime::Shard& shard = inquiry.cluster.shard();
  std::vector<Task<>> steps;
  steps.push_back(survey_controller(inquiry, controller_admin_));
  for (const client::BrokerNode& broker : facts.status.cluster.brokers)
    steps.push_back(survey_broker(inquiry, broker.id));
  co_await runtime::do_all(shard.context(), std::move(steps));
  facts.taken = shard.clock().wall();
  finish_groups(facts);
  facts.events = merge_events(facts.brokers);
  co_await record_times_->fill_in(inquiry);
  note_unknown_ages(facts);
  co_await attempt(inquiry, "the open transactions", add_transactions(inquiry, admin_));
  co_await survey_details(inquiry, question);
  std::ranges::sort(facts.unavailable);
  co_return std::move(facts);
}

Task<Result<Facts>> Surveyor::survey_lag(BrokerId coordinator) {
  Inquiry inquiry{admin_.cluster()};
  CO_TRY(co_await inquiry.cluster.refresh(inquiry.cluster.api_deadline()));
  CO_TRY(co_await add_groups(inquiry, coordinator, Members::not_wanted));
  Facts& facts = inquiry.facts;
  std::set<std::string> topics;
  for (const diagnosis::GroupFacts& group : facts.groups) {
    for (const diagnosis::GroupOffset& offset : group.offsets)
      topics.insert(offset.partition.topic);
  }
  if (topics.empty()) co_return Facts{};
  CO_TRY(co_await add_topics(inquiry, std::move(topics)));
  std::vector<Task<>> steps;
  for (const auto& [id, node] : inquiry.cluster.metadata().brokers())
    steps.push_back(attempt(inquiry, "offsets", add_offsets(inquiry, id)));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(steps));
  facts.taken = inquiry.cluster.shard().clock().wall();
  finish_groups(facts);
  co_await record_times_->fill_in(inquiry);
  co_return std::move(facts);
}

}  // namespace cairn::survey
