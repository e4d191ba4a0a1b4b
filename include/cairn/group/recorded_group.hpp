// SPDX-License-Identifier: Apache-2.0
// What consumer, share and streams groups have in common. Each is the sum of its records in
// `__consumer_offsets`. `Records` names six types: Metadata, TargetEpoch and Details for the group;
// Profile, Target and Assignment for each member. `Keyed` are further types with a key of their
// own. The maps are persistent, so a copy is cheap. Owned by GroupMachine.
//
// Invariant: apply() accepts every subsequence of records that log compaction can leave.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

#include <cairn/base/persistent_map.hpp>
#include <cairn/group/member_assignment.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/machine/prefixed.hpp>
#include <cairn/protocol/records/group/share_group_member_metadata_key.hpp>
#include <cairn/protocol/records/group/share_group_metadata_key.hpp>

namespace cairn::group {

/// For a value that is kept as Kafka's schema defines it.
template <class Value>
struct RecordCodec {
  static constexpr std::int16_t type = Value::type;
  static Result<Value> decode(BytesView bytes) { return machine::decode_value<Value>(bytes); }
  static Bytes encode(const Value& value) { return machine::prefixed(0, value, 0); }
};

/// For a value with a type of its own (src/group/member_records.cpp).
template <std::int16_t record_type, class Value>
struct ConvertingCodec {
  static constexpr std::int16_t type = record_type;
  static Result<Value> decode(BytesView bytes);
  static Bytes encode(const Value& value);
};

template <class Value>
struct Stored {
  std::string member;          // or another key; empty for a record of the whole group
  std::optional<Value> value;  // nothing: the tombstone
};

/// A parsed record of a group of type G.
template <class G>
struct RecordOf {
  std::string group;
  typename G::Entry entry;
};

template <class Map>
bool same_entries(const Map& a, const Map& b) {
  if (a.size() != b.size()) return false;
  for (const auto& [key, value] : a) {
    const auto* other = b.find(key);
    if (other == nullptr || *other != value) return false;
  }
  return true;
}

inline std::unexpected<Error> unknown_member() {
  return fail(ErrorCode::unknown_member_id, "The group has no member with this ID.");
}

template <class Records, class... Keyed>
class RecordedGroup {
 public:
  using Metadata = typename Records::Metadata;
  using TargetEpoch = typename Records::TargetEpoch;
  using Details = typename Records::Details;
  using Profile = typename Records::Profile;
  using Target = typename Records::Target;
  using Assignment = typename Records::Assignment;
  using Entry = std::variant<Stored<Metadata>, Stored<TargetEpoch>, Stored<Details>,
                             Stored<Profile>, Stored<Target>, Stored<Assignment>, Stored<Keyed>...>;
  template <class Value>
  using ByName = PersistentMap<std::string, Value>;

  static bool has_type(std::int16_t type) {
    return is_type_of<Metadata, TargetEpoch, Details, Profile, Target, Assignment, Keyed...>(type);
  }
  /// `key` is what follows the type. Returns nothing if the key is malformed, and CORRUPT_MESSAGE
  /// if the value is. REQUIRES: has_type(type).
  template <class G, std::size_t index = 0>
  static Result<std::optional<RecordOf<G>>> parse(std::int16_t type, BytesView key,
                                                  std::optional<BytesView> value) {
    std::variant_alternative_t<index, Entry> entry;
    using Value = typename decltype(entry.value)::value_type;
    if constexpr (index + 1 < std::variant_size_v<Entry>) {
      if (!is_type_of<Value>(type)) return parse<G, index + 1>(type, key, value);
    }
    auto id = protocol::decode<KeyOf<Value>>(key, 0);
    if (!id) return std::nullopt;
    if constexpr (!is_of_group<Value>) entry.member = std::move(id->member_id);
    if (value) {
      TRY(entry.value, RecordCodec<Value>::decode(*value));
    }
    return RecordOf<G>{std::move(id->group_id), std::move(entry)};
  }
  static machine::Record encode(const std::string& group, const Entry& entry) {
    const auto encode_one = [&group]<class Value>(const Stored<Value>& one) {
      KeyOf<Value> key{.group_id = group};
      if constexpr (!is_of_group<Value>) key.member_id = one.member;
      machine::Record record{machine::prefixed(RecordCodec<Value>::type, key, 0), std::nullopt};
      if (one.value) record.value = RecordCodec<Value>::encode(*one.value);
      return record;
    };
    return std::visit(encode_one, entry);
  }

  void apply(Entry entry) {
    std::visit([this](auto& one) { this->change(std::move(one)); }, entry);
  }
  /// Appends the tombstones that delete the group, in the order that Kafka can load.
  void remove(const std::string& id, std::vector<machine::Record>& records) const {
    const auto add_all = [&]<class Value>(const ByName<Value>& map) {
      for (const auto& [key, unused] : map) records.push_back(encode(id, Stored<Value>{key, {}}));
    };
    add_all(all<Assignment>());
    add_all(all<Target>());
    records.push_back(encode(id, Stored<TargetEpoch>{}));
    add_all(all<Profile>());
    (add_all(all<Keyed>()), ...);
    records.push_back(encode(id, Stored<Details>{}));
    records.push_back(encode(id, Stored<Metadata>{}));
  }

  const Metadata& metadata() const { return metadata_; }
  std::int32_t epoch() const { return metadata_.epoch; }
  const TargetEpoch& target_epoch() const { return target_epoch_; }
  bool needs_targets() const { return metadata_.epoch > target_epoch_.assignment_epoch; }
  bool has_details() const { return details_ != nullptr; }
  const Details& details() const { return or_default(details_.get()); }
  const ByName<Profile>& members() const { return all<Profile>(); }
  bool is_empty() const { return members().empty(); }
  bool has_target(std::string_view member) const { return all<Target>().contains(member); }
  const Target& target(std::string_view member) const {
    return or_default(all<Target>().find(member));
  }
  const Assignment& assignment(std::string_view member) const {
    return or_default(all<Assignment>().find(member));
  }

  bool operator==(const RecordedGroup& other) const {
    const auto is_same = [&other]<class Value>(const ByName<Value>& map) {
      return same_entries(map, other.template all<Value>());
    };
    return metadata_ == other.metadata_ && target_epoch_ == other.target_epoch_ &&
           has_details() == other.has_details() && details() == other.details() &&
           std::apply([&](const auto&... map) { return (is_same(map) && ...); }, by_key_);
  }

 protected:
  template <class Value>
  const ByName<Value>& all() const {
    return std::get<ByName<Value>>(by_key_);
  }

 private:
  template <class Value>
  static constexpr bool is_of_group =
      std::same_as<Value, Metadata> || std::same_as<Value, TargetEpoch> ||
      std::same_as<Value, Details>;
  /// All keys have one of these two layouts.
  template <class Value>
  using KeyOf = std::conditional_t<is_of_group<Value>, protocol::ShareGroupMetadataKey,
                                   protocol::ShareGroupMemberMetadataKey>;

  template <class... Value>
  static bool is_type_of(std::int16_t type) {
    return ((type == RecordCodec<Value>::type) || ...);
  }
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
  template <class Value>
  void change(Stored<Value> entry) {
    auto& map = std::get<ByName<Value>>(by_key_);
    if (entry.value) return map.set(std::move(entry.member), *std::move(entry.value));
    map.erase(entry.member);
    if constexpr (std::same_as<Value, Profile>) {
      // Compaction may have removed the other two tombstones (KAFKA-21102).
      change(Stored<Target>{entry.member, {}});
      change(Stored<Assignment>{entry.member, {}});
    }
  }

  Metadata metadata_{.epoch = first_group_epoch};
  TargetEpoch target_epoch_{.assignment_epoch = first_group_epoch};
  std::shared_ptr<const Details> details_;
  std::tuple<ByName<Profile>, ByName<Target>, ByName<Assignment>, ByName<Keyed>...> by_key_;
};

}  // namespace cairn::group
