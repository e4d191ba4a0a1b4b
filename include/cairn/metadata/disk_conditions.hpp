// SPDX-License-Identifier: Apache-2.0
// The conditions of a broker's log directories, and what follows from them (ADR 0015). A broker
// amends its registration with one feature, which is never finalized, for each directory that is
// not both healthy and fast. Invariant: no rule here leaves fewer than min.insync.replicas healthy
// replicas in an ISR, and none moves leadership to a disk that is no better. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include <cairn/log/disk_state.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/protocol/messages/broker_registration.hpp>

namespace cairn::metadata {

/// Directories that are healthy and fast are omitted. Failed ones leave the registration instead.
using DiskConditions = std::map<DirectoryId, log::DiskCondition>;

/// Brokers and controllers declare this if they implement ADR 0015.
inline constexpr SupportedFeature disk_reports_feature{"cairn.disk.reports", {0, 1}};
bool reports_disks(const Image& image, BrokerId broker);
bool accepts_disk_reports(const Image& image, BrokerId controller);

DiskConditions disk_conditions(const Broker& broker);
/// The condition of the directory that holds a replica.
log::DiskCondition disk_condition(const Image& image, const Partition& partition, BrokerId replica);
/// The median latency of the other active brokers that report one; empty if there are none.
std::optional<std::chrono::milliseconds> peer_latency(const Image& image, BrokerId self);
bool has_stalled_disk(const DiskConditions& conditions);
bool has_unhealthy_disk(const Broker& broker);
/// Whether the broker has a healthy directory for a new replica.
bool has_healthy_disk(const Broker& broker);

/// Whether the replica stays outside the ISR because its disk is unhealthy and `isr` has enough
/// healthy members without it.
bool is_excluded_from_isr(const Image& image, const Partition& partition,
                          const std::vector<BrokerId>& isr, BrokerId replica, std::int32_t min_isr);

/// The request by which a registered broker publishes its conditions. Any controller accepts it as
/// a repetition of the registration.
protocol::BrokerRegistrationRequest condition_report(const Broker& broker,
                                                     const std::string& cluster_id,
                                                     const DiskConditions& conditions);
bool is_condition_report(const protocol::BrokerRegistrationRequest& request);
/// The amended registration; empty if the report changes nothing.
std::optional<Broker> with_reported_conditions(const Broker& broker,
                                               const protocol::BrokerRegistrationRequest& report);

/// Moves leadership and ISR membership from the broker's unhealthy directories to better replicas.
std::vector<Record> leave_unhealthy_disks(const Image& image, const config::ServerConfig& server,
                                          BrokerId id);

struct RestoredLeaders {
  std::vector<Record> records;
  bool complete = true;  // false: a partition still waits for its preferred replica
};
/// Elects the broker wherever it is the preferred replica, in sync and on a healthy disk.
RestoredLeaders restore_leaders(const Image& image, const config::ServerConfig& server,
                                BrokerId id);

}  // namespace cairn::metadata
