// SPDX-License-Identifier: Apache-2.0
#include <cairn/backup/state.hpp>

namespace cairn::backup {
namespace {

template <class Key, class Value>
void compare_rows(const Rows<Key, Value>& before, const Rows<Key, Value>& after,
                  ChangedRows<Key, Value>& changed) {
  auto old = before.begin();
  for (const auto& [key, value] : after) {
    for (; old != before.end() && old->first < key; ++old) changed[old->first].reset();
    const bool existed = old != before.end() && old->first == key;
    if (!existed || old->second != value) changed[key] = value;
    if (existed) ++old;
  }
  for (; old != before.end(); ++old) changed[old->first].reset();
}

template <class Key, class Value>
void change_rows(const ChangedRows<Key, Value>& changed, Rows<Key, Value>& rows) {
  for (const auto& [key, value] : changed) {
    if (value) {
      rows.insert_or_assign(key, *value);
    } else {
      rows.erase(key);
    }
  }
}

using EachTable =
    std::make_index_sequence<std::tuple_size_v<decltype(std::declval<State&>().fields())>>;

}  // namespace

Changes difference(const State& before, const State& after) {
  Changes changes;
  [&]<std::size_t... table>(std::index_sequence<table...>) {
    (compare_rows(std::get<table>(before.fields()), std::get<table>(after.fields()),
                  std::get<table>(changes.fields())),
     ...);
  }(EachTable());
  return changes;
}

void apply_changes(const Changes& changes, State& state) {
  [&]<std::size_t... table>(std::index_sequence<table...>) {
    (change_rows(std::get<table>(changes.fields()), std::get<table>(state.fields())), ...);
  }(EachTable());
}

}  // namespace cairn::backup
