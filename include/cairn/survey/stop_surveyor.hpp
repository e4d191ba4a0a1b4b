// SPDX-License-Identifier: Apache-2.0
// Collects the input of diagnosis::stop_risks(), on Cairn and on Apache Kafka. Invariant: a broker
// that is cut off from the controllers responds with old metadata, so the topics come from one that
// has just been seen to follow the metadata log. It keeps no connection between surveys. Owner: the
// caller.
#pragma once

#include <cairn/diagnosis/stop_check.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::survey {

class StopSurveyor {
 public:
  StopSurveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options);

  /// Fails if no broker responds, or the user may not describe the cluster and all topics.
  runtime::Task<Result<diagnosis::StopFacts>> survey();
  /// The outcome at each address that the last survey tried. Those include the brokers that an
  /// earlier survey found.
  const std::vector<Result<>>& contacts() const { return contacts_; }

 private:
  runtime::Shard& shard_;
  runtime::Network& network_;
  client::ClientOptions options_;
  std::vector<client::BrokerNode> known_brokers_;
  std::vector<Result<>> contacts_;
};

}  // namespace cairn::survey
