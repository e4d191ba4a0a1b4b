// SPDX-License-Identifier: Apache-2.0
#include "election_metrics.hpp"

#include <cairn/base/log.hpp>
#include <cairn/metadata/elections.hpp>

namespace cairn::controller {

// Kafka's quorum controllers no longer count all elections; the first name is what it was before.
ElectionMetrics::ElectionMetrics(Metrics& metrics)
    : all_(metrics.counter("kafka_controller_controllerstats_leaderelectionrateandtimems_count",
                           "Partition leader changes while this node was the active controller. "
                           "Durations are not measured.")),
      eligible_(metrics.counter(
          "kafka_controller_controllerstats_electionfromeligibleleaderreplicas_total",
          "Leaders elected from the eligible leader replicas (KIP-966) instead of the ISR.")),
      unclean_(metrics.counter("kafka_controller_controllerstats_uncleanleaderelections_total",
                               "Unclean leader elections while this controller was active. Each "
                               "may have lost records; the server log names the partition.")) {}

void ElectionMetrics::note(const metadata::Image& before,
                           std::span<const metadata::Record> records) {
  for (const auto& [topic, partition, leader, from] : metadata::elections(before, records)) {
    all_.add();
    if (from == metadata::ElectedFrom::eligible) eligible_.add();
    if (from != metadata::ElectedFrom::out_of_sync) continue;
    unclean_.add();
    logging::warn("unclean leader election: records may be lost partition={}-{} leader={}", topic,
                  partition, leader);
  }
}

}  // namespace cairn::controller
