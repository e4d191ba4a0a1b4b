// SPDX-License-Identifier: Apache-2.0
// The console's Kafka client for one user, and the latest survey made with it. All of a user's
// pages share one survey, which is repeated only while they are open, and less often in a larger
// cluster. Invariant: nothing that one user may see is in another's workspace. Owner: Sessions;
// requests hold it by shared_ptr; stop() it before it is destroyed.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include <cairn/client/access_admin.hpp>
#include <cairn/survey/surveyor.hpp>

#include "lag_rates.hpp"

namespace cairn::console {

struct Rates {
  double records_in = 0, bytes_in = 0, bytes_out = 0;
};

struct Snapshot {
  std::shared_ptr<diagnosis::Facts> facts;
  std::vector<diagnosis::Finding> findings;  // of the whole cluster
  /// Nothing until there are two surveys with the brokers' reports.
  std::optional<std::map<std::string, Rates, std::less<>>> topic_rates;
  LagRates::Slopes lag_rates;
};

class Workspace {
 public:
  Workspace(runtime::Shard& shard, runtime::Network& network, client::ClientOptions options);
  runtime::Task<> stop();

  /// May be one refresh interval old; a newer one is then on its way.
  runtime::Task<Result<std::shared_ptr<const Snapshot>>> snapshot();
  /// After a change: the next snapshot() waits for a survey that begins later.
  void invalidate() { valid_from_ = shard_.clock().now(); }
  /// The surveys of the next minute collect the details of this subject too.
  void watch(const diagnosis::Subject& subject);
  /// The brokers' history, continued with this workspace's own samples. In a large cluster, a group
  /// is sampled only from its first call on. REQUIRES: both arguments outlive the task.
  runtime::Task<std::vector<diagnosis::LagSample>> lag_trend(const diagnosis::Facts& facts,
                                                             const diagnosis::GroupFacts& group);

  runtime::Shard& shard() { return shard_; }
  runtime::Network& network() { return network_; }
  client::Admin& admin() { return admin_; }
  client::AccessAdmin& access_admin() { return access_admin_; }

 private:
  struct Trend {
    std::vector<diagnosis::LagSample> history = {};  // from the brokers
    std::optional<Instant> queried = {};
    std::deque<diagnosis::LagSample> samples = {};
  };

  Trend& trend_of(const std::string& group);
  runtime::Task<> refresh();
  void adopt(diagnosis::Facts surveyed);
  void sample_lag(const diagnosis::Facts& facts);
  Duration refresh_interval() const;

  runtime::Shard& shard_;
  runtime::Network& network_;
  survey::Surveyor surveyor_;
  client::Admin admin_;
  client::AccessAdmin access_admin_;
  std::shared_ptr<const Snapshot> latest_;
  std::deque<std::shared_ptr<diagnosis::Facts>>
      baselines_;                   // for rates; at most two, the older first
  std::optional<Error> failure_;    // of the last survey
  Instant begun_{}, valid_from_{};  // begun_: of the last survey that ended
  Duration took_{};
  bool is_refreshing_ = false;
  runtime::Event refreshed_;
  std::map<std::string, Trend, std::less<>> trends_;
  LagRates lag_rates_;
  std::map<diagnosis::Subject, Instant> watched_;
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::console
