// SPDX-License-Identifier: Apache-2.0
// Collects the facts of the diagnosis as an ordinary client, so it sees what its user may see, on
// Cairn and on Apache Kafka. Invariants: it requests nothing that the user is known to be denied,
// each request is small enough not to delay a broker's other work, and a broker that fails costs
// one timeout. One survey at a time, on one shard. Owner: the caller; stop() it before it is
// destroyed.
#pragma once

#include <memory>

#include <cairn/diagnosis/finding.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::survey {

class RecordTimes;

class Surveyor {
 public:
  /// `time_for_ages` bounds the fetches that find the age of unread records. What they find is
  /// remembered, so later surveys complete it.
  Surveyor(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options,
           Duration time_for_ages);
  ~Surveyor();
  runtime::Task<> stop();

  /// Fails only if no broker responds.
  runtime::Task<Result<diagnosis::Facts>> survey(diagnosis::Question question);
  /// Only the groups of one coordinator, with their lag.
  runtime::Task<Result<diagnosis::Facts>> survey_lag(BrokerId coordinator);

 private:
  client::Admin admin_;
  client::Admin controller_admin_;  // without a quorum, its requests block their connection
  std::unique_ptr<RecordTimes> record_times_;
};

/// The parts of a broker's status report that `keys` name (config/status_keys.hpp).
runtime::Task<Result<status::Report>> query_report(client::Cluster& cluster, BrokerId broker,
                                                   std::vector<std::string> keys);

}  // namespace cairn::survey
