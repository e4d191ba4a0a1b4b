// SPDX-License-Identifier: Apache-2.0
#include "elections.hpp"

#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/replication.hpp>

namespace cairn::broker {
namespace {

constexpr Duration patience_for_election = std::chrono::milliseconds(500);

/// When to answer all the same.
std::optional<Instant> end_of_patience(const Broker& broker) {
  partition::Replication* replication = broker.partitions.replication();
  if (replication == nullptr) return std::nullopt;
  std::optional<Instant> last;
  for (const auto& [id, since] : replication->fetchers().unreachable()) {
    const metadata::Broker* lost = broker.image()->broker(id);
    if (lost == nullptr || lost->fenced || broker.now() >= since + patience_for_election) continue;
    last = std::max(last.value_or(since), since + patience_for_election);
  }
  return last;
}

}  // namespace

bool election_is_due(const Broker& broker) { return end_of_patience(broker).has_value(); }

runtime::Task<> wait_for_election(Broker& broker, const RequestContext& context) {
  const Instant began = broker.now();
  while (const std::optional<Instant> until = end_of_patience(broker)) {
    context.let_next_start();
    co_await broker.published().wait_until(broker.shard.clock(), *until);
    if (co_await runtime::cancelled()) break;
  }
  context.note_wait(broker.now() - began);
}

}  // namespace cairn::broker
