// SPDX-License-Identifier: Apache-2.0
// The order of a survey: the cluster and its topics; then each broker, concurrently with the
// controller; then the lag; and last the details of what looks wrong.
#include <cairn/base/clamp.hpp>
#include <cairn/base/display.hpp>
#include <cairn/config/status_keys.hpp>
#include <cairn/protocol/messages/describe_cluster.hpp>
#include <cairn/survey/surveyor.hpp>
#include <cairn/survey/transaction_search.hpp>

#include "ended_moves.hpp"
#include "record_times.hpp"

namespace cairn::survey {
namespace {

using client::Admin;
using runtime::Task;

constexpr Duration longest_wait = std::chrono::milliseconds(2'500);
/// A status has no later survey to correct it, so it waits longer for the quorum's leader.
constexpr Duration longest_wait_for_status = std::chrono::milliseconds(3'500);
/// Records with a younger timestamp cannot have waited long.
constexpr Duration least_age_of_arrivals = std::chrono::seconds(10);
/// Of groups, and of topics, in one survey.
constexpr std::size_t most_examined = 200;

client::ClientOptions with_timeouts(client::ClientOptions options, Duration longest) {
  options.api_timeout = std::min(options.api_timeout, longest);
  options.request_timeout = std::min(options.request_timeout, longest);
  return options;
}

Task<Result<>> try_to_add_cluster(Inquiry& inquiry, Admin& admin) {
  client::Cluster& cluster = inquiry.cluster;
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  CO_TRY(inquiry.facts.status.cluster, co_await admin.describe_cluster());
  co_await add_cluster_operations(inquiry);
  co_return co_await add_topics(inquiry, std::nullopt);
}

Task<Result<>> add_cluster(Inquiry& inquiry, Admin& admin) {
  Result<> added = co_await try_to_add_cluster(inquiry, admin);
  // The first attempt may have gone to a broker that has just failed.
  if (!added && is_retriable(added.error().code))
    added = co_await try_to_add_cluster(inquiry, admin);
  co_return added;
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
  if (inquiry.facts.knows_reports)
    of_topics.emplace_back("balancer", add_balancer_status(inquiry, id));
  of_topics.emplace_back("offsets", add_offsets(inquiry, id));
  if (is_first) of_topics.emplace_back("topic settings", add_min_isr(inquiry, id));
  std::vector<Task<>> both;
  both.push_back(take_steps(inquiry, id, std::move(of_node)));
  both.push_back(take_steps(inquiry, id, std::move(of_topics)));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(both));
}

/// Fails only for the reassignments.
Task<Result<>> add_quorum_and_moves(diagnosis::ClusterStatus& status, Admin& admin) {
  status.quorum = co_await admin.describe_quorum_as_known();
  if (status.is_as_last_known()) co_return Result<>{};
  CO_TRY(status.moves, co_await query_reassignments(admin));
  co_return Result<>{};
}

Task<> survey_controller(Inquiry& inquiry, Admin& admin) {
  Facts& facts = inquiry.facts;
  auto features = co_await admin.describe_features();
  if (features) {
    facts.features = *std::move(features);
  } else {
    inquiry.note_unavailable("the features", features.error());
  }
  if (!facts.knows_quorum) co_return;
  co_await attempt(inquiry, "the reassignments", add_quorum_and_moves(facts.status, admin));
  // The response also names topics that the user may not describe.
  std::erase_if(facts.status.moves,
                [&](const auto& move) { return facts.partition(move.first) == nullptr; });
}

Task<Result<>> add_candidates(Inquiry& inquiry, BrokerId broker) {
  diagnosis::ClusterStatus& status = inquiry.facts.status;
  std::vector<std::string> keys;
  for (const client::TopicMetadata& topic : status.topics) {
    if (std::ranges::count(topic.partitions, no_broker, &client::PartitionMetadata::leader) > 0)
      keys.push_back(fmt::format("{}{}", config::status_topic_prefix, topic.name));
  }
  if (keys.empty()) co_return Result<>();
  CO_TRY(const status::Report report,
         co_await query_report(inquiry.cluster, broker, std::move(keys)));
  for (const status::Candidate& one : report.candidates)
    status.candidates[one.partition].push_back(one);
  co_return Result<>();
}

/// For a status. A broker that lacks the feature, such as Apache Kafka, has nothing to report.
Task<> check(Inquiry& inquiry, BrokerId broker, const char* what, Task<Result<>> step) {
  const Result<> done = co_await std::move(step);
  if (done || done.error().code == ErrorCode::unsupported_version) co_return;
  inquiry.facts.status.unexamined.emplace(broker,
                                          fmt::format("{}: {}", what, done.error().message()));
}

Task<> add_selected(Inquiry& inquiry, runtime::Network& network, Selection selection) {
  diagnosis::ClusterStatus& status = inquiry.facts.status;
  std::map<BrokerId, const status::Report*> reports;
  constexpr const char* in_report = "disk, storage and security problems";
  constexpr const char* in_hidden_topics = "problems of all topics";
  const bool may_read_reports = inquiry.may(AclOperation::describe_configs);
  if (selection.reports && !may_read_reports) {
    status.unexamined.emplace(
        no_broker,
        fmt::format("{}: the user lacks the DescribeConfigs permission on the cluster", in_report));
  }
  std::vector<Task<>> steps;
  for (const client::BrokerNode& broker : status.cluster.brokers) {
    reports[broker.id] = &inquiry.facts.brokers[broker.id].report;
    if (selection.reports && may_read_reports)
      steps.push_back(check(inquiry, broker.id, in_report, add_node_report(inquiry, broker.id)));
    if (selection.hidden_topics && inquiry.is_restricted()) {
      steps.push_back(
          check(inquiry, broker.id, in_hidden_topics, add_directories(inquiry, broker.id)));
    }
    if (selection.certificates) steps.push_back(add_certificate(inquiry, network, broker));
  }
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(steps));
  co_await check(inquiry, no_broker, in_hidden_topics, check_hidden_topics(inquiry));
  if (selection.reports) status.storage = diagnosis::merge_storage(status.cluster, reports);
  const auto responding =
      std::ranges::find_if(reports, [](const auto& one) { return one.second->node() != nullptr; });
  if (responding != reports.end()) {
    co_await attempt(inquiry, "a report", add_candidates(inquiry, responding->first));
    co_await check(inquiry, responding->first, "the spread over racks",
                   add_balancer_status(inquiry, responding->first));
    status.awaits_share = balance::State::decode(inquiry.balancer).awaits_share();
  }
  std::ranges::sort(status.ending, {}, &diagnosis::ExpiringCertificate::broker);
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
  co_return open.completeness;
}

Task<> survey_details(Inquiry& inquiry, const diagnosis::Question& question, std::size_t most) {
  const Facts& facts = inquiry.facts;
  const auto groups = limit_groups(inquiry, question, most);
  const auto topics = limit_topics(inquiry, question, most);
  std::vector<Task<>> steps;
  for (const auto& [id, broker] : facts.brokers) {
    if (broker.report.node() == nullptr) continue;
    if (steps.empty())
      steps.push_back(
          attempt(inquiry, "the topic settings", add_topic_settings(inquiry, id, topics)));
    std::vector<std::string> keys;
    if (needs_connections(facts, question)) keys.emplace_back(config::status_connections_key);
    for (const std::string& name : topics)
      keys.push_back(std::string(config::status_topic_prefix) + name);
    for (const std::string& name : question.topics())
      keys.push_back(std::string(config::status_cleanup_prefix) + name);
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

/// The rules compare the brokers' timestamps with Facts::taken, so that follows the median of all
/// clocks if this machine's differs from it.
void use_median_clock(Facts& facts) {
  constexpr std::int64_t measuring_error_ms = 5'000;
  std::vector<std::int64_t> leads(1, 0);
  for (const auto& [id, broker] : facts.brokers) {
    if (broker.report.node() != nullptr) leads.push_back(broker.clock_ahead_ms);
  }
  std::ranges::sort(leads);
  const auto lead =
      clamp_value<std::int64_t>(0, leads[(leads.size() - 1) / 2], leads[leads.size() / 2]);
  if (std::abs(lead) <= measuring_error_ms) return;
  facts.taken += std::chrono::milliseconds(lead);
  for (auto& [id, broker] : facts.brokers) {
    if (broker.report.node() != nullptr) broker.clock_ahead_ms -= lead;
  }
}

}  // namespace

client::ClientOptions with_short_timeouts(client::ClientOptions options) {
  return with_timeouts(std::move(options), longest_wait);
}

Task<> add_cluster_operations(Inquiry& inquiry) {
  client::Cluster& cluster = inquiry.cluster;
  protocol::DescribeClusterRequest request{.include_cluster_authorized_operations = true};
  const auto response = co_await cluster.call_any(std::move(request), cluster.api_deadline());
  if (response) inquiry.cluster_operations = response->cluster_authorized_operations;
}

Task<Result<Reassignments>> query_reassignments(Admin& admin) {
  auto moves = co_await admin.list_reassignments();
  if (code_of(moves) == ErrorCode::unsupported_version) co_return Reassignments{};
  co_return moves;
}

Surveyor::Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options)
    : network_(network),
      admin_(shard, network, with_timeouts(options, longest_wait_for_status)),
      controller_admin_(shard, network, with_timeouts(std::move(options), longest_wait_for_status)),
      record_times_(std::make_unique<RecordTimes>(Duration::zero())) {}

Surveyor::Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options,
                   Duration time_for_ages)
    : network_(network),
      admin_(shard, network, options),
      controller_admin_(shard, network, std::move(options)),
      record_times_(std::make_unique<RecordTimes>(time_for_ages)) {}

Surveyor::~Surveyor() = default;

Task<> Surveyor::stop() {
  co_await admin_.stop();
  co_await controller_admin_.stop();
}

Task<Result<Facts>> Surveyor::survey(diagnosis::Question question) {
  Inquiry inquiry{admin_.cluster()};
  CO_TRY(co_await add_cluster(inquiry, admin_));
  note_permissions(inquiry, question);
  Facts& facts = inquiry.facts;
  runtime::Shard& shard = inquiry.cluster.shard();
  std::vector<Task<>> steps;
  steps.push_back(survey_controller(inquiry, controller_admin_));
  for (const client::BrokerNode& broker : facts.status.cluster.brokers)
    steps.push_back(survey_broker(inquiry, broker.id));
  co_await runtime::do_all(shard.context(), std::move(steps));
  co_await confirm_ends(inquiry);
  note_silent_brokers(inquiry);
  facts.taken = shard.clock().wall();
  use_median_clock(facts);
  finish_groups(facts);
  finish_balance(inquiry);
  facts.events = merge_events(facts.brokers);
  co_await record_times_->fill_in(inquiry, question.stalled_after);
  co_await add_arrivals(inquiry, std::min(least_age_of_arrivals, question.stalled_after));
  note_unknown_store_owners(inquiry);
  note_unknown_topics(inquiry, question);
  note_unknown_groups(inquiry, question);
  if (question.subject.kind == diagnosis::Subject::Kind::cluster && inquiry.is_restricted())
    co_await attempt(inquiry, "some topics", check_hidden_topics(inquiry));
  co_await attempt(inquiry, "the open transactions", add_transactions(inquiry, admin_));
  co_await survey_details(inquiry, question, most_examined * record_times_->scale());
  std::ranges::sort(facts.unavailable);
  co_return std::move(facts);
}

Task<Result<StatusSurvey>> Surveyor::survey_status(Selection selection) {
  Inquiry inquiry{admin_.cluster()};
  diagnosis::ClusterStatus& status = inquiry.facts.status;
  CO_TRY(co_await add_cluster(inquiry, admin_));
  CO_TRY(co_await add_min_isr(inquiry, no_broker));
  CO_TRY(auto features, co_await admin_.describe_features());
  Result<> added = co_await add_quorum_and_moves(status, controller_admin_);
  // The leader may have lost its majority between the two requests.
  if (!added && is_retriable(added.error().code))
    added = co_await add_quorum_and_moves(status, controller_admin_);
  CO_TRY(added);
  co_await settle_ended_moves(status, admin_);
  if (!status.is_as_last_known()) co_await add_selected(inquiry, network_, selection);
  std::ranges::move(inquiry.undescribed, std::back_inserter(status.topics));
  co_return StatusSurvey{std::move(status), std::move(features)};
}

Task<Result<Facts>> Surveyor::survey_balance() {
  Inquiry inquiry{admin_.cluster()};
  Facts& facts = inquiry.facts;
  CO_TRY(co_await add_cluster(inquiry, admin_));
  if (!inquiry.may(AclOperation::describe) || !inquiry.may(AclOperation::describe_configs)) {
    co_return fail(ErrorCode::cluster_authorization_failed,
                   "the Describe and DescribeConfigs permissions on the cluster are required");
  }
  CO_TRY(co_await add_quorum_and_moves(facts.status, controller_admin_));
  co_await await_ended_moves(facts.status, admin_);
  std::vector<Task<>> brokers;
  for (const client::BrokerNode& broker : facts.status.cluster.brokers) {
    facts.brokers[broker.id] = {};
    Steps steps;
    steps.emplace_back("balancer", add_balancer_status(inquiry, broker.id));
    steps.emplace_back("log directories", add_directories(inquiry, broker.id));
    steps.emplace_back("history", add_node_report(inquiry, broker.id));
    brokers.push_back(take_steps(inquiry, broker.id, std::move(steps)));
  }
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(brokers));
  finish_balance(inquiry);
  if (facts.balance) co_return std::move(facts);
  co_return fail(ErrorCode::not_controller,
                 "the controller quorum has no leader, or no broker responds");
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
  if (topics.empty()) co_return std::move(facts);
  CO_TRY(co_await add_topics(inquiry, std::move(topics)));
  std::vector<Task<>> steps;
  for (const auto& [id, node] : inquiry.cluster.metadata().brokers())
    steps.push_back(attempt(inquiry, "offsets", add_offsets(inquiry, id)));
  co_await runtime::do_all(inquiry.cluster.shard().context(), std::move(steps));
  facts.taken = inquiry.cluster.shard().clock().wall();
  finish_groups(facts);
  co_await record_times_->fill_in(inquiry, Duration::zero());
  co_await add_arrivals(inquiry, least_age_of_arrivals);
  co_return std::move(facts);
}

}  // namespace cairn::survey
