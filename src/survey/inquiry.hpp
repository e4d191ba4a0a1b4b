// SPDX-License-Identifier: Apache-2.0
// One survey in progress: the facts so far, what the user may do, and the steps that fill the facts
// in. A step that fails notes why in Facts::unavailable. Steps for different brokers run
// concurrently, so none adds or removes topics. Owner: Surveyor, for one survey.
#pragma once

#include <set>
#include <span>

#include <cairn/diagnosis/finding.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/needs.hpp>
#include <cairn/runtime/task.hpp>

namespace cairn::survey {

using diagnosis::Facts;
using protocol::AclOperation;

struct Inquiry {
  client::Cluster& cluster;
  Facts facts = {};
  /// Kafka's bit sets of authorized operations; those of topics are parallel to the topics.
  std::int32_t cluster_operations = -1;
  std::vector<std::int32_t> topic_operations = {};
  std::set<TopicPartition> undecided = {};  // the last stable offset is below the high watermark
  std::set<std::string> unreadable_transactions = {};   // such topics that the user may not read
  std::vector<client::TopicMetadata> undescribed = {};  // topics with an error and no partitions
  std::map<std::string, ErrorCode> group_errors = {};   // their members or offsets are unknown
  /// The committed offsets that may be late, and whose age a limit has left unknown.
  std::set<std::pair<TopicPartition, Offset>> skipped_ages = {};
  std::map<BrokerId, protocol::DescribeLogDirsResponse> log_dirs = {};
  balance::Entries balancer = {};             // from the first broker that reports any
  std::optional<Duration> longest_wait = {};  // of submit(), if it is below the API timeout

  bool may(AclOperation operation) const { return allows(cluster_operations, operation); }
  bool may(AclOperation operation, const client::TopicMetadata& topic) const {
    return allows(topic_operations[index_of(topic)], operation);
  }
  /// False for a super user, and without an authorizer.
  bool is_restricted() const { return !may(AclOperation::cluster_action); }
  std::size_t index_of(const client::TopicMetadata& topic) const {
    return static_cast<std::size_t>(&topic - facts.status.topics.data());
  }
  /// Null if the partition is not among the facts.
  diagnosis::LogFacts* log(const client::TopicMetadata* topic, std::int32_t partition);
  void note_unavailable(std::string_view what, const Error& error);

  template <class Request>
  auto submit(BrokerId broker, Request request) {
    Instant deadline = cluster.api_deadline();
    if (longest_wait) deadline = std::min(deadline, cluster.now() + *longest_wait);
    return cluster.call(broker, client::Channel::control, std::move(request), deadline);
  }

 private:
  /// INT32_MIN means that the broker did not report the operations.
  static bool allows(std::int32_t operations, AclOperation operation) {
    return operations == INT32_MIN || (operations >> static_cast<int>(operation) & 1) != 0;
  }
};

inline std::unexpected<Error> rejected(ErrorCode code) {
  return fail(code, "the broker rejected the request", to_string(code));
}

/// Pieces of at most `size` elements.
template <class T>
std::vector<std::span<const T>> in_pieces(const std::vector<T>& all, std::size_t size) {
  std::vector<std::span<const T>> pieces;
  for (std::size_t at = 0; at < all.size(); at += size) {
    pieces.push_back(std::span(all).subspan(at, std::min(size, all.size() - at)));
  }
  return pieces;
}

// surveyor.cpp
runtime::Task<> add_cluster_operations(Inquiry& inquiry);

// gaps.cpp
/// Each adds to Facts::unavailable what the survey has not found out.
void note_permissions(Inquiry& inquiry, const diagnosis::Question& question);
void note_silent_brokers(Inquiry& inquiry);
void note_unknown_store_owners(Inquiry& inquiry);
void note_unknown_topics(Inquiry& inquiry, const diagnosis::Question& question);
void note_unknown_groups(Inquiry& inquiry, const diagnosis::Question& question);
/// Each returns the first `most` names, whose details the survey collects, and notes the others.
std::vector<std::string> limit_groups(Inquiry& inquiry, const diagnosis::Question& question,
                                      std::size_t most);
std::vector<std::string> limit_topics(Inquiry& inquiry, const diagnosis::Question& question,
                                      std::size_t most);
/// Fails if Inquiry::log_dirs has topics that the user may not describe.
runtime::Task<Result<>> check_hidden_topics(Inquiry& inquiry);

// topic_steps.cpp
/// All topics if `names` is nothing.
runtime::Task<Result<>> add_topics(Inquiry& inquiry, std::optional<std::set<std::string>> names);
/// With no_broker, from any broker.
runtime::Task<Result<>> add_min_isr(Inquiry& inquiry, BrokerId broker);
runtime::Task<Result<>> add_topic_settings(Inquiry& inquiry, BrokerId broker,
                                           std::vector<std::string> topics);
runtime::Task<Result<>> add_offsets(Inquiry& inquiry, BrokerId leader);
runtime::Task<> add_local_starts(Inquiry& inquiry, BrokerId leader,
                                 std::set<TopicPartition> partitions);

/// The commits and the log ends are read concurrently, so a commit can be newer than the end. This
/// reads such ends again.
runtime::Task<> confirm_ends(Inquiry& inquiry);

// arrival_steps.cpp
/// Finds out when the first unread records reached their logs, for those whose timestamps are at
/// least `least_age` old, or in the future.
runtime::Task<> add_arrivals(Inquiry& inquiry, Duration least_age);

// broker_steps.cpp
/// Adds the broker to the facts if it responds, and else to the silent ones.
runtime::Task<> add_broker(Inquiry& inquiry, BrokerId broker);
runtime::Task<Result<>> add_node_report(Inquiry& inquiry, BrokerId broker);
runtime::Task<Result<>> add_details(Inquiry& inquiry, BrokerId broker,
                                    std::vector<std::string> keys);
runtime::Task<Result<>> add_directories(Inquiry& inquiry, BrokerId broker);
runtime::Task<Result<>> add_balancer_status(Inquiry& inquiry, BrokerId broker);

// balance_steps.cpp
/// Builds the planner's input from the topics, the reassignments and the directories.
void finish_balance(Inquiry& inquiry);

// certificate_steps.cpp
/// Adds the broker's certificate to the facts if it expires soon.
runtime::Task<> add_certificate(Inquiry& inquiry, runtime::Network& network,
                                client::BrokerNode broker);

// group_steps.cpp
enum class Members : std::uint8_t { wanted, not_wanted };
runtime::Task<Result<>> add_groups(Inquiry& inquiry, BrokerId coordinator, Members members);
/// Sorts the groups, and computes their lag from the offsets of the logs.
void finish_groups(Facts& facts);

}  // namespace cairn::survey
