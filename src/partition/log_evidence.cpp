// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/partition/log_evidence.hpp>
#include <cairn/partition/partition.hpp>

namespace cairn::partition {
namespace {

metadata::LogEvidence evidence_of(const Partition& partition) {
  const storage::LogDamage& damage = partition.log().damage();
  const bool is_damaged = damage.loss() || damage.first_to_repair();
  if ((is_damaged && !MUTANT("D3")) || partition.is_ahead_of_metadata()) {
    return metadata::LogEvidence::loss;
  }
  return partition.is_accounted_for() ? metadata::LogEvidence::proven
                                      : metadata::LogEvidence::unproven;
}

}  // namespace

metadata::LogReport log_report(const Partition& partition) {
  const storage::PartitionLog& log = partition.log();
  const bool knows_epoch = log.earliest() < log.log_end() && !partition.is_ahead_of_metadata();
  const std::optional<Epoch> last = log.epochs().epoch_of(log.log_end() - 1);
  const Offset lost_up_to = MUTANT("D3") ? Offset(0) : log.damage().loss().value_or(Offset(0));
  return {.topic = partition.topic_id(),
          .partition = partition.id().partition,
          .leader_epoch = partition.leader_epoch(),
          .last_epoch = knows_epoch ? last.value_or(no_epoch) : no_epoch,
          .log_end = log.log_end(),
          .high_watermark = std::max(log.high_watermark(), lost_up_to),
          .evidence = evidence_of(partition)};
}

bool has_proven_log(const Partition& partition) {
  return evidence_of(partition) == metadata::LogEvidence::proven;
}

}  // namespace cairn::partition
