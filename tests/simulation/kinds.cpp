// SPDX-License-Identifier: Apache-2.0
#include "kinds.hpp"

#include "cluster_run.hpp"
#include "group_run.hpp"
#include "operator_run.hpp"
#include "quorum_run.hpp"
#include "replica_run.hpp"
#include "silence_run.hpp"
#include "storage_run.hpp"
#include "transaction_run.hpp"
#include "twin_run.hpp"

namespace cairn::simulation {
namespace {

RunResult simulate_storage_rounds(const RunOptions& options) {
  return simulate_storage({.seed = options.seed, .rounds = options.rounds});
}

RunResult simulate_faulty_disk(const RunOptions& options) {
  if (options.seed % 4 == 0) return simulate_transactions_with_faulty_disk(options);
  return simulate_cluster_with_faulty_disk(options);
}

RunResult simulate_tiering(const RunOptions& untiered) {
  RunOptions options = untiered;
  options.is_tiered = true;
  if (options.seed % 4 == 0) return simulate_transactions(options);
  if (options.seed % 8 == 1) return simulate_cluster_with_faulty_disk(options);
  return simulate_cluster(options);
}

RunResult simulate_backup(const RunOptions& without) {
  RunOptions options = without;
  options.has_backup = true;
  options.is_tiered = options.seed % 3 == 0;
  if (options.seed % 8 == 0) return simulate_transactions_with_faulty_disk(options);
  return simulate_transactions(options);
}

constexpr SimulatedKind all_kinds[] = {
    {RunKind::node, "node", simulate},
    {RunKind::storage, "storage", simulate_storage_rounds},
    {RunKind::quorum, "quorum", simulate_quorum},
    {RunKind::cluster, "cluster", simulate_cluster},
    {RunKind::transactions, "transactions", simulate_transactions},
    {RunKind::replicas, "replicas", simulate_replicas},
    {RunKind::silence, "silence", simulate_silence},
    {RunKind::consumer_groups, "consumer-groups", simulate_consumer_groups},
    {RunKind::share_groups, "share-groups", simulate_share_groups},
    {RunKind::streams_groups, "streams-groups", simulate_streams_groups},
    {RunKind::disks, "disks", simulate_faulty_disk},
    {RunKind::balancer, "balancer", simulate_cluster_with_balancer},
    {RunKind::twins, "twins", simulate_twins},
    {RunKind::tiering, "tiering", simulate_tiering},
    {RunKind::operations, "operator", simulate_operator},
    {RunKind::backup, "backup", simulate_backup},
};

}  // namespace

std::span<const SimulatedKind> simulated_kinds() { return all_kinds; }

std::string_view name_of(RunKind kind) {
  const auto found = std::ranges::find(all_kinds, kind, &SimulatedKind::kind);
  if (found != std::end(all_kinds)) return found->name;
  return kind == RunKind::cleaning ? "cleaning" : "unit test";
}

}  // namespace cairn::simulation
