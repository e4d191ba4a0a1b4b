// SPDX-License-Identifier: Apache-2.0
// Limits how many partitions a request may create and delete, by its client's quota (KIP-599). A
// newer client gets an error for each topic over the quota, and retries it. An older client does
// not know that error, so its whole request is applied and it is throttled afterwards. Owner: the
// task that serves the request.
#pragma once

#include <cairn/config/server_config.hpp>
#include <cairn/controller/change_caller.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/metadata/topics.hpp>
#include <cairn/runtime/shared_rates.hpp>

namespace cairn::controller {

class MutationQuota {
 public:
  /// Requests from version `first_strict_version` on get the quota error.
  MutationQuota(const config::ServerConfig& config, runtime::NamedRates& rates, ChangeCaller caller,
                std::int16_t first_strict_version, Instant now)
      : config_(config),
        rates_(rates),
        caller_(std::move(caller)),
        is_strict_(caller_.version >= first_strict_version),
        now_(now) {}

  /// The quota check for a decision on `image`. This object must outlive the result.
  metadata::TakePartitions by(const metadata::Image& image);
  /// The throttle time that results from the accepted and rejected mutations.
  std::int32_t throttle_time_ms() const;

 private:
  bool take(runtime::SharedRate& rate, std::size_t count);

  const config::ServerConfig& config_;
  runtime::NamedRates& rates_;
  ChangeCaller caller_;
  bool is_strict_;
  Instant now_;  // fixed for the whole request
  Duration wait_{};
};

}  // namespace cairn::controller
