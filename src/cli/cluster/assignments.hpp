// SPDX-License-Identifier: Apache-2.0
// Plans and applies reassignments for `cairn cluster reassign` and kafka-reassign-partitions, which
// only parse and print. The functions without an Admin are pure. Owner: the command.
#pragma once

#include <cairn/survey/surveyor.hpp>

#include "reassignment_file.hpp"

namespace cairn::cli {

using survey::Reassignments;

/// During a reassignment, these are the old and the new replicas.
Plan replicas_of(const std::vector<client::TopicMetadata>& topics);
/// Leaves the replicas that a cancellation would restore.
Plan without_adding(Plan replicas, const Reassignments& in_progress);
std::vector<std::string> topics_of(const Plan& plan);

struct SpreadTarget {
  BrokerId id;
  std::optional<std::string> rack;  // counts only if every target has one
};
/// A topic that needs more brokers than there are.
struct TooFewBrokers {
  std::string topic;
  std::size_t replicas = 0;
};
/// Spreads the replicas and leaders evenly over the targets and their racks, with few moves.
/// Without a replication factor, each partition keeps its own.
std::expected<Plan, TooFewBrokers> plan_spread(const Plan& current,
                                               std::vector<SpreadTarget> targets,
                                               std::optional<std::size_t> replication_factor);

runtime::Task<Result<client::PartitionAnswers>> start_reassignments(client::Admin& admin,
                                                                    const Plan& plan);
runtime::Task<Result<client::PartitionAnswers>> cancel_reassignments(client::Admin& admin,
                                                                     const Plan& plan);

}  // namespace cairn::cli
