// SPDX-License-Identifier: Apache-2.0
// A group of any protocol, and the interface that committed offsets need from it. Each protocol
// implements that interface: see group.hpp in classic/, consumer/, share/ and streams/.
#pragma once

#include <optional>
#include <string_view>
#include <variant>

#include <cairn/group/classic/group.hpp>
#include <cairn/group/consumer/group.hpp>
#include <cairn/group/decision.hpp>
#include <cairn/group/share/group.hpp>
#include <cairn/group/streams/group.hpp>

namespace cairn::group {

using Group = std::variant<ClassicGroup, ConsumerGroup, ShareGroup, StreamsGroup>;

inline bool is_empty(const Group& group) {
  return std::visit([](const auto& of) { return of.is_empty(); }, group);
}

inline Result<> may_commit(const Group& group, const Committer& who) {
  return std::visit([&](const auto& of) { return of.may_commit(who); }, group);
}

/// Whether offsets of topics without subscribers may expire.
inline bool offsets_may_expire(const Group& group) {
  return std::visit([](const auto& of) { return of.offsets_may_expire(); }, group);
}

/// Whether an administrator may delete offsets of topics without subscribers.
inline bool offsets_may_be_deleted(const Group& group) {
  return std::visit([](const auto& of) { return of.offsets_may_be_deleted(); }, group);
}

/// When its last member left, ms since 1970; nothing if it has members or never had any.
inline std::optional<std::int64_t> empty_since(const Group& group) {
  return std::visit([](const auto& of) { return of.empty_since(); }, group);
}

inline bool is_subscribed(const Group& group, std::string_view topic) {
  return std::visit([&](const auto& of) { return of.is_subscribed(topic); }, group);
}

}  // namespace cairn::group
