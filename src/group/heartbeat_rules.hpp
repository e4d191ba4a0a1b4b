// SPDX-License-Identifier: Apache-2.0
// What the heartbeats of consumer, share and streams groups have in common: the checks of a
// request, and the timing of assignments and heartbeats. Pure functions.
#pragma once

#include <algorithm>

#include <fmt/format.h>

#include <cairn/config/group_settings.hpp>
#include <cairn/group/config.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/group/member_assignment.hpp>

namespace cairn::group {

inline constexpr Milliseconds interval_in_rebalance{250}, interval_of_small_group{1'000};
inline constexpr Milliseconds retry_after_rejected_write{1'000};
/// Half of the default max.message.bytes, which limits a batch of `__consumer_offsets`.
inline constexpr std::size_t most_target_bytes_at_once = 512 << 10;

inline std::size_t bytes_in_batch(const machine::Record& record) {
  constexpr std::size_t overhead = 12;
  return record.key.size() + (record.value ? record.value->size() : 0) + overhead;
}

inline bool is_blank(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
}

/// Checks the fields that the requests of consumer and streams groups share. Null if they are
/// well-formed.
inline const char* why_malformed_membership(const auto& request) {
  if (is_blank(request.group_id)) return "GroupId is empty.";
  if (request.instance_id && is_blank(*request.instance_id)) return "InstanceId is empty.";
  if (request.rack_id && is_blank(*request.rack_id)) return "RackId is empty.";
  if (request.member_epoch < static_leaving_epoch) return "MemberEpoch is below -2.";
  if (request.member_epoch == static_leaving_epoch && !request.instance_id) {
    return "MemberEpoch -2 requires an InstanceId.";
  }
  if (request.member_epoch == joining_epoch && request.rebalance_timeout_ms == -1) {
    return "A join requires RebalanceTimeoutMs.";
  }
  return nullptr;
}

/// `exists`: a group of another type has the ID. Kafka's tools print these texts.
inline std::unexpected<Error> no_such_group(std::string_view id, std::string_view type,
                                            bool exists) {
  return fail(ErrorCode::group_id_not_found, "there is no such group",
              exists ? fmt::format("Group {:.30000} is not a {} group.", id, type)
                     : fmt::format("Group {:.30000} not found.", id));
}

inline std::unexpected<Error> fenced_member(std::int32_t current, std::int32_t received) {
  return fail(ErrorCode::fenced_member_epoch, "the member epoch is not the current one",
              fmt::format("The member epoch is {}, not {}. Release all partitions and rejoin.",
                          current, received));
}

inline std::unexpected<Error> full_group(std::string_view type, std::int32_t max_size) {
  return fail(ErrorCode::group_max_size_reached, "the group is full",
              fmt::format("The group has reached group.{}.max.size, which is {}.", type, max_size));
}

inline std::unexpected<Error> unreleased_instance() {
  return fail(ErrorCode::unreleased_instance_id,
              "Another member uses this group.instance.id. Stop it, or wait until its session "
              "timeout has expired.");
}

/// The gap between the two sizes keeps the heartbeat interval from alternating; the Java client
/// logs each change.
inline bool is_large_group(std::size_t members, bool was_large) {
  constexpr std::size_t becomes_large_above = 1'200, becomes_small_at = 1'000;
  return members > (was_large ? becomes_small_at : becomes_large_above);
}

enum class Pace : std::uint8_t { rebalancing, small_group, large_group };

/// A rebalance advances only with heartbeats. Clients adopt the interval of every response, so a
/// shorter one speeds it up without changing the protocol.
inline Milliseconds fast_interval(const config::MembershipSettings& settings, Pace pace) {
  const Milliseconds configured = settings.heartbeat_interval;
  if (pace == Pace::rebalancing) return std::min(configured, interval_in_rebalance);
  if (pace == Pace::large_group || settings.heartbeat_interval_is_set) return configured;
  return std::min(configured, interval_of_small_group);
}

}  // namespace cairn::group
