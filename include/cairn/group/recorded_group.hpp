// SPDX-License-Identifier: Apache-2.0
// What share groups and streams groups have in common. Each is the sum of six types of records in
// `__consumer_offsets`, which it keeps as Kafka's schemas define them. `Records` names the types:
// Metadata, TargetEpoch and Details for the group; Profile, Target and Assignment for each member.
// The maps are persistent, so a copy is cheap. Owned by GroupMachine.
//
// Invariant: apply() accepts every subsequence of records that log compaction can leave.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <cairn/group/consumer/group.hpp>
#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/group/share_group_member_metadata_key.hpp>
#include <cairn/protocol/records/group/share_group_metadata_key.hpp>

namespace cairn::group {

template <class Value>
struct Stored {
  std::string member;          // empty for a record of the whole group
  std::optional<Value> value;  // nothing: the tombstone
};

/// A parsed record of a group of type G.
template <class G>
struct RecordOf {
  std::string group;
  typename G::Entry entry;
};

template <class Records>
class RecordedGroup {
 public:
  using Metadata = typename Records::Metadata;
  using TargetEpoch = typename Records::TargetEpoch;
  using Details = typename Records::Details;
  using Profile = typename Records::Profile;
  using Target = typename Records::Target;
  using Assignment = typename Records::Assignment;
  using Entry = std::variant<Stored<Metadata>, Stored<TargetEpoch>, Stored<Details>,
                             Stored<Profile>, Stored<Target>, Stored<Assignment>>;

  static bool has_type(std::int16_t type) {
    return type == Metadata::type || type == TargetEpoch::type || type == Details::type ||
           type == Profile::type || type == Target::type || type == Assignment::type;
  }
  /// `key` is what follows the type. Returns nothing if the key is malformed, and CORRUPT_MESSAGE
  /// if the value is. REQUIRES: has_type(type).
  template <class G, std::size_t index = 0>
  static Result<std::optional<RecordOf<G>>> parse(std::int16_t type, BytesView key,
                                                  std::optional<BytesView> value) {
    std::variant_alternative_t<index, Entry> entry;
    using Value = typename decltype(entry.value)::value_type;
    if constexpr (index + 1 < std::variant_size_v<Entry>) {
      if (type != Value::type) return parse<G, index + 1>(type, key, value);
    }
    auto id = protocol::decode<KeyOf<Value>>(key, 0);
    if (!id) return std::nullopt;
    if constexpr (is_of_member<Value>) entry.member = std::move(id->member_id);
    if (value) {
      TRY(entry.value, machine::decode_value<Value>(*value));
    }
    return RecordOf<G>{std::move(id->group_id), std::move(entry)};
  }
  static machine::Record encode(const std::string& group, const Entry& entry) {
    const auto encode_one = [&group]<class Value>(const Stored<Value>& one) {
      KeyOf<Value> key{.group_id = group};
      if constexpr (is_of_member<Value>) key.member_id = one.member;
      machine::Record record{machine::prefixed(Value::type, key, 0), std::nullopt};
      if (one.value) record.value = machine::prefixed(0, *one.value, 0);
      return record;
    };
    return std::visit(encode_one, entry);
  }

  void apply(Entry entry) {
    std::visit([this](auto& one) { this->change(std::move(one)); }, entry);
  }
  /// Appends the tombstones that delete the group, in the order that Kafka can load.
  void remove(const std::string& id, std::vector<machine::Record>& records) const {
    const auto add = [&](Entry tombstone) { records.push_back(encode(id, tombstone)); };
    for (const auto& [member, unused] : assignments_) add(Stored<Assignment>{member, {}});
    for (const auto& [member, unused] : targets_) add(Stored<Target>{member, {}});
    add(Stored<TargetEpoch>{});
    for (const auto& [member, unused] : members_) add(Stored<Profile>{member, {}});
    add(Stored<Details>{});
    add(Stored<Metadata>{});
  }

  const Metadata& metadata() const { return metadata_; }
  std::int32_t epoch() const { return metadata_.epoch; }
  const TargetEpoch& target_epoch() const { return target_epoch_; }
  bool needs_targets() const { return metadata_.epoch > target_epoch_.assignment_epoch; }
  bool has_details() const { return details_ != nullptr; }
  const Details& details() const { return or_default(details_.get()); }
  const PersistentMap<std::string, Profile>& members() const { return members_; }
  bool is_empty() const { return members_.empty(); }
  bool has_target(std::string_view member) const { return targets_.contains(member); }
  const Target& target(std::string_view member) const { return or_default(targets_.find(member)); }
  const Assignment& assignment(std::string_view member) const {
    return or_default(assignments_.find(member));
  }

  bool operator==(const RecordedGroup& other) const {
    return metadata_ == other.metadata_ && target_epoch_ == other.target_epoch_ &&
           details() == other.details() && same_entries(members_, other.members_) &&
           same_entries(targets_, other.targets_) && same_entries(assignments_, other.assignments_);
  }

 private:
  template <class Value>
  static constexpr bool is_of_member =
      std::same_as<Value, Profile> || std::same_as<Value, Target> ||
      std::same_as<Value, Assignment>;
  /// All keys have one of these two layouts.
  template <class Value>
  using KeyOf = std::conditional_t<is_of_member<Value>, protocol::ShareGroupMemberMetadataKey,
                                   protocol::ShareGroupMetadataKey>;

  template <class Value>
  static const Value& or_default(const Value* found) {
    static const Value none;
    return found != nullptr ? *found : none;
  }

  void change(Stored<Metadata> entry) {
    metadata_ = std::move(entry.value).value_or(Metadata{.epoch = first_group_epoch});
  }
  void change(Stored<TargetEpoch> entry) {
    target_epoch_ = entry.value.value_or(TargetEpoch{.assignment_epoch = first_group_epoch});
  }
  void change(Stored<Details> entry) {
    details_ = entry.value ? std::make_shared<const Details>(*std::move(entry.value)) : nullptr;
  }
  void change(Stored<Profile> entry) {
    if (!entry.value) {  // compaction may have removed the other two tombstones (KAFKA-21102)
      targets_.erase(entry.member);
      assignments_.erase(entry.member);
    }
    set_or_erase(members_, std::move(entry.member), std::move(entry.value));
  }
  void change(Stored<Target> entry) {
    set_or_erase(targets_, std::move(entry.member), std::move(entry.value));
  }
  void change(Stored<Assignment> entry) {
    set_or_erase(assignments_, std::move(entry.member), std::move(entry.value));
  }

  Metadata metadata_{.epoch = first_group_epoch};
  TargetEpoch target_epoch_{.assignment_epoch = first_group_epoch};
  std::shared_ptr<const Details> details_;
  PersistentMap<std::string, Profile> members_;
  PersistentMap<std::string, Target> targets_;
  PersistentMap<std::string, Assignment> assignments_;
};

}  // namespace cairn::group
