// SPDX-License-Identifier: Apache-2.0
// A group of any protocol, and what its committed offsets ask of it. Each protocol's group answers
// in its own way: classic/group.hpp, consumer/group.hpp, and below those that are not served.
#pragma once

#include <optional>
#include <string_view>
#include <variant>

#include <cairn/group/classic/group.hpp>
#include <cairn/group/consumer/group.hpp>
#include <cairn/group/decision.hpp>

namespace cairn::group {

/// A share or streams group with members, as Kafka left it in a log that was taken over.
/// Its offsets can be read and nothing else: the members cannot be heard here.
class UnservedGroup {
 public:
  bool is_empty() const { return false; }
  Result<> may_commit(const Committer&) const {
    return fail(ErrorCode::unknown_member_id, "the group's protocol is not supported");
  }
  bool offsets_may_expire() const { return false; }
  bool offsets_may_be_deleted() const { return false; }
  std::optional<std::int64_t> empty_since() const { return std::nullopt; }
  bool is_subscribed(std::string_view) const { return true; }
};

using Group = std::variant<ClassicGroup, ConsumerGroup, UnservedGroup>;

inline bool is_empty(const Group& group) {
  return std::visit([](const auto& of) { return of.is_empty(); }, group);
}

inline Result<> may_commit(const Group& group, const Committer& who) {
  return std::visit([&](const auto& of) { return of.may_commit(who); }, group);
}

/// Whether offsets of topics without subscribers may be forgotten in time.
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
