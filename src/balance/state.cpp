// SPDX-License-Identifier: Apache-2.0
// Values are lists with commas, whose elements have fields with colons.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/balance/state.hpp>
#include <cairn/base/text.hpp>

namespace cairn::balance {
namespace {

/// A value holds at most 32,767 bytes.
constexpr std::size_t most_manual = 800;

/// The key is cairn.balancer.NAME.
std::string_view entry_of(const Entries& entries, std::string_view name) {
  const auto found = entries.find(fmt::format("cairn.balancer.{}", name));
  return found == entries.end() ? "" : text::trim(found->second);
}

void set_entry(Entries& entries, std::string_view name, std::string value) {
  if (!value.empty()) entries[fmt::format("cairn.balancer.{}", name)] = std::move(value);
}

std::vector<std::string_view> elements_of(const Entries& entries, std::string_view name) {
  std::vector<std::string_view> elements = text::split(entry_of(entries, name), ',');
  for (std::string_view& element : elements) element = text::trim(element);
  std::erase(elements, "");
  return elements;
}

std::int32_t field_of(std::string_view element, std::size_t index) {
  const auto fields = text::split(element, ':');
  return index < fields.size() ? text::number<std::int32_t>(fields[index]).value_or(-1) : -1;
}

PartitionKey partition_of(std::string_view element) {
  return {Uuid::parse(element.substr(0, element.find(':'))).value_or(Uuid()),
          PartitionIndex(field_of(element, 1))};
}

std::set<BrokerId> ids_of(const Entries& entries, std::string_view name) {
  std::set<BrokerId> ids;
  for (const std::string_view element : elements_of(entries, name))
    ids.emplace(field_of(element, 0));
  ids.erase(no_broker);
  return ids;
}

BrokerSet brokers_of(const Entries& entries, std::string_view name) {
  return {entry_of(entries, name) == "*", ids_of(entries, name)};
}

std::string text_of(const BrokerSet& brokers) {
  return brokers.all ? "*" : fmt::format("{}", fmt::join(brokers.ids, ","));
}

template <class Elements, class Format>
std::string list_of(const Elements& elements, Format format) {
  std::string list;
  for (const auto& element : elements) list += (list.empty() ? "" : ",") + format(element);
  return list;
}

Reason reason_named(std::string_view name) {
  auto reason = Reason::drain;
  while (reason < Reason::bytes && to_string(reason) != name) {
    reason = static_cast<Reason>(static_cast<int>(reason) + 1);
  }
  return reason;
}

}  // namespace

Settings Settings::decode(const Entries& entries) {
  const auto number = [&](std::string_view name, std::int64_t otherwise) {
    return text::parse_integer(entry_of(entries, name)).value_or(otherwise);
  };
  // A year at most, so that it can be added to any time.
  const auto time = [&](std::string_view name) {
    return std::min<std::chrono::milliseconds>(std::chrono::milliseconds(number(name, 0)),
                                               std::chrono::days(365));
  };
  Settings settings{.enable = text::parse_boolean(entry_of(entries, "enable")),
                    .requested = std::string(entry_of(entries, "requested")),
                    .repair_delay = time("repair.delay.ms"),
                    .settle = time("settle.ms"),
                    .max_disk_percent = static_cast<int>(number("max.disk.percent", 85)),
                    .min_bytes_per_second = static_cast<double>(number("min.bytes.per.second", 0)),
                    .max_bytes_per_second = static_cast<double>(number("max.bytes.per.second", 0))};
  for (const auto topic : elements_of(entries, "excluded.topics"))
    settings.excluded_topics.emplace_back(topic);
  for (const std::string_view element : elements_of(entries, "drain")) {
    if (auto drain = Drain::parse(element)) settings.drains.insert(*std::move(drain));
  }
  return settings;
}

bool Settings::excludes(std::string_view topic) const {
  return std::ranges::any_of(excluded_topics, [topic](std::string_view name) {
    return name.ends_with('*') ? topic.starts_with(name.substr(0, name.size() - 1)) : topic == name;
  });
}

State State::decode(const Entries& entries) {
  State state{.receivers = brokers_of(entries, "state.receivers"),
              .lost = ids_of(entries, "state.lost"),
              .served = std::string(entry_of(entries, "state.served")),
              .is_new_cluster = entry_of(entries, "state.new.cluster") == "true"};
  for (const std::string_view member : elements_of(entries, "state.members")) {
    state.members[BrokerId(field_of(member, 0))] =
        static_cast<std::size_t>(std::max(field_of(member, 1), 0));
  }
  for (const std::string_view move : elements_of(entries, "state.moves")) {
    state.moves[partition_of(move)] = {BrokerId(field_of(move, 2)), BrokerId(field_of(move, 3)),
                                       reason_named(text::split(move, ':').back())};
  }
  for (const auto manual : elements_of(entries, "state.manual"))
    state.manual.insert(partition_of(manual));
  for (const std::string_view one : elements_of(entries, "state.settling"))
    state.settling[BrokerId(field_of(one, 0))] = std::chrono::milliseconds(field_of(one, 1));
  state.unreported = ids_of(entries, "state.unreported");
  return state;
}

Entries State::encode() const {
  const auto partition = [](const PartitionKey& key) {
    return fmt::format("{}:{}", key.first.text(), key.second);
  };
  const auto member = [](const auto& one) { return fmt::format("{}:{}", one.first, one.second); };
  const auto move = [&](const auto& one) {
    return fmt::format("{}:{}:{}:{}", partition(one.first), one.second.from, one.second.to,
                       to_string(one.second.reason));
  };
  const auto settle = [](const auto& one) {
    return fmt::format("{}:{}", one.first, std::min<std::int64_t>(one.second.count(), INT32_MAX));
  };
  Entries entries;
  set_entry(entries, "state.members", list_of(members, member));
  set_entry(entries, "state.receivers", text_of(receivers));
  set_entry(entries, "state.lost", text_of({.ids = lost}));
  set_entry(entries, "state.moves", list_of(moves, move));
  set_entry(entries, "state.manual", list_of(manual, partition));
  set_entry(entries, "state.settling", list_of(settling, settle));
  set_entry(entries, "state.unreported", text_of({.ids = unreported}));
  set_entry(entries, "state.served", served);
  set_entry(entries, "state.new.cluster", is_new_cluster ? "true" : "");
  return entries;
}

std::set<BrokerId> State::emptied() const {
  std::set<BrokerId> ids;
  for (const auto& [id, directories] : members) {
    if (directories == 0) ids.insert(id);
  }
  return ids;
}

bool State::is_manual(const PartitionKey& key) const {
  return manual.contains(key) || manual.contains({key.first, whole_topic});
}

void State::add_manual(const PartitionKey& key) {
  if (!has_round() || is_manual(key)) return;
  manual.insert(key);
  if (manual.size() <= most_manual) return;
  std::set<PartitionKey> topics;
  for (const PartitionKey& one : manual) topics.emplace(one.first, whole_topic);
  manual = std::move(topics);
  if (manual.size() > most_manual / 2) end_round();
}

void State::end_round() {
  receivers = {};
  settling.clear();
  unreported.clear();
  manual.clear();
}

std::string_view to_string(Mode mode) {
  constexpr std::string_view names[] = {"unavailable", "proposing", "paused", "on"};
  return names[static_cast<std::size_t>(mode)];
}

std::string_view explain(Mode mode) {
  constexpr std::string_view texts[] = {
      "the controller is Apache Kafka or an earlier Cairn, so replicas move only while a command "
      "runs",
      "this cluster was upgraded or migrated, or has other brokers; enable the balancer with "
      "`cairn config set broker default cairn.balancer.enable=true`",
      "cairn.balancer.enable is false, so replicas move only while a command runs",
      "it acts when a broker joins or is lost, and when a disk fills"};
  return texts[static_cast<std::size_t>(mode)];
}

Entries Status::encode(Mode mode, const std::set<BrokerId>& agents, Entries entries) {
  set_entry(entries, "mode", std::string(to_string(mode)));
  set_entry(entries, "agents", text_of({.ids = agents}));
  return entries;
}

Status Status::decode(const Entries& entries) {
  Status status{.settings = Settings::decode(entries),
                .state = State::decode(entries),
                .agents = ids_of(entries, "agents")};
  for (const Mode mode : {Mode::proposing, Mode::paused, Mode::on}) {
    if (entry_of(entries, "mode") == to_string(mode)) status.mode = mode;
  }
  return status;
}

Goals Status::current_goals() const {
  return {.receivers = state.receivers,
          .directories = state.receivers,
          .tolerates = state.receivers.all,
          .max_disk_percent = settings.max_disk_percent,
          .returned = state.emptied()};
}

Goals Status::requested_goals() const {
  return {.receivers = {.all = true},
          .directories = {.all = true},
          .tolerates = true,
          .max_disk_percent = settings.max_disk_percent};
}

}  // namespace cairn::balance
