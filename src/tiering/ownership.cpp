// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/crc32c.hpp>
#include <cairn/base/json.hpp>
#include <cairn/base/json_fields.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/tiering/ownership.hpp>

namespace cairn::tiering {
namespace {

/// Only a start that the mark did not receive makes an earlier one necessary.
constexpr std::size_t most_recorded_starts = 32;

/// A snapshot of a volume keeps the file's birth, but cannot run beside the original at the same
/// address. An address may change while the machine stays up.
bool is_same_place(const std::optional<Site>& earlier, const std::optional<Site>& now) {
  if (!earlier || !now) return false;
  const bool is_copied =
      !earlier->birth.empty() && !now->birth.empty() && earlier->birth != now->birth;
  const bool is_same_file = !now->file.empty() && earlier->file == now->file;
  const bool shares_address =
      std::ranges::find_first_of(earlier->addresses, now->addresses) != earlier->addresses.end();
  return !is_copied && (is_same_file || shares_address);
}

/// A backup lacks the starts that followed it.
bool remembers_start(const OwnerMark& history, const Uuid& start) {
  return start == Uuid() ||
         std::ranges::count(history.brokers, start, &MarkedBroker::incarnation) > 0;
}

MarkedBroker& entry_of(OwnerMark& mark, BrokerId id) {
  const auto at = std::ranges::lower_bound(mark.brokers, id, {}, &MarkedBroker::id);
  if (at != mark.brokers.end() && at->id == id) return *at;
  return *mark.brokers.insert(at, MarkedBroker{.id = id});
}

void write_marked_broker(Json& json, const MarkedBroker& broker) {
  json.begin_object().field("id", broker.id.value()).field("epoch", broker.epoch.value());
  json.field("incarnation", broker.incarnation.text());
  json.field("recorded_start", broker.recorded_start.text());
  if (broker.awaits_mark) json.field("awaits_mark", true);
  if (broker.site) {
    json.key("site").begin_object();
    json.field("birth", broker.site->birth).field("file", broker.site->file);
    json.field("folder", broker.site->folder).field("mount", broker.site->mount);
    json.key("addresses").begin_array();
    for (const std::string& address : broker.site->addresses) json.value(address);
    json.end_array().end_object();
  }
  json.end_object();
}

MarkedBroker read_marked_broker(const nlohmann::json& json) {
  MarkedBroker broker{
      .id = BrokerId(static_cast<std::int32_t>(json_number(json_field(json, "id")).value_or(-1))),
      .epoch = BrokerEpoch(json_number(json_field(json, "epoch")).value_or(-1)),
      .incarnation = Uuid::parse(json_text(json, "incarnation")).value_or(Uuid()),
      .recorded_start = Uuid::parse(json_text(json, "recorded_start")).value_or(Uuid()),
      .awaits_mark = json_field(json, "awaits_mark") == true};
  const nlohmann::json& site = json_field(json, "site");
  if (!site.is_object()) return broker;
  broker.site = Site{.birth = json_text(site, "birth"),
                     .file = json_text(site, "file"),
                     .folder = json_text(site, "folder"),
                     .mount = json_text(site, "mount")};
  for (const nlohmann::json& address : json_field(site, "addresses")) {
    if (address.is_string()) broker.site->addresses.push_back(address.get<std::string>());
  }
  return broker;
}

std::string checksum_line(std::string_view json) {
  return fmt::format("\n{:08x}\n", crc32c(as_bytes(json)));
}

}  // namespace

Result<> check_unmarked_store(const Claimant& claimant) {
  if (!claimant.history_error || MUTANT("U32")) return {};
  return std::unexpected(*claimant.history_error);
}

bool expects_mark(const Claimant& claimant) {
  if (claimant.marked_claim) return claimant.claim <= *claimant.marked_claim;
  if (claimant.claim > claimant.history.claim || MUTANT("REP1")) return false;
  const std::string folder = claimant.self.site.value_or(Site()).folder;
  for (const MarkedBroker& start : claimant.history.brokers | std::views::reverse) {
    if (start.site && start.site->folder == folder) return !start.awaits_mark;
  }
  return false;
}

bool has_site_of(const OwnerMark& mark, BrokerId id) {
  const auto named = std::ranges::find(mark.brokers, id, &MarkedBroker::id);
  return named != mark.brokers.end() && named->site;
}

/// A new broker cannot know that the store had a mark, and writes one. That does not end the loss.
/// A missing site alone proves nothing, because concurrent writes of the mark replace each other.
bool is_mark_lost(const std::optional<OwnerMark>& mark, const Claimant& claimant) {
  if (!expects_mark(claimant) || MUTANT("U33")) return false;
  if (!mark) return true;
  if (mark->claim > claimant.claim) return false;  // the store has another owner
  return claimant.has_lost_mark && !has_site_of(*mark, claimant.self.id) && !MUTANT("REP2");
}

bool owns_store(const std::optional<OwnerMark>& mark, const Claimant& claimant) {
  if (MUTANT("U23")) return true;
  const OwnerMark& history = claimant.history;
  const MarkedBroker& self = claimant.self;
  if (!mark) {
    if (claimant.claim > history.claim && !history.brokers.empty()) return true;
    if (claimant.has_seen_other_owner) return false;
    return history.brokers.empty() || is_same_place(history.brokers.back().site, self.site);
  }
  if (claimant.claim != mark->claim) return claimant.claim > mark->claim;
  const auto named = std::ranges::find(mark->brokers, self.id, &MarkedBroker::id);
  if (named == mark->brokers.end()) return false;
  if (named->incarnation == self.incarnation) return true;
  if (named->site)
    return is_same_place(named->site, self.site) && remembers_start(history, named->recorded_start);
  // Another broker's write has dropped the site, so the start that the mark names must prove it.
  const auto start =
      std::ranges::find(history.brokers, named->incarnation, &MarkedBroker::incarnation);
  return start != history.brokers.end() && is_same_place(start->site, self.site);
}

std::optional<std::string> missing_mount(const OwnerMark& history, const Site& now) {
  if (history.brokers.empty() || now.mount.empty() || MUTANT("U29")) return std::nullopt;
  const Site earlier = history.brokers.back().site.value_or(Site());
  const bool is_beneath = earlier.mount != now.mount && earlier.mount.starts_with(now.mount);
  if (earlier.folder != now.folder || !is_beneath) return std::nullopt;
  return earlier.mount;
}

OwnerMark extended_history(const Claimant& claimant) {
  OwnerMark history{claimant.claim, claimant.history.brokers};
  std::vector<MarkedBroker>& starts = history.brokers;
  if (!starts.empty() && starts.back().incarnation == claimant.self.incarnation) starts.pop_back();
  starts.push_back({.id = claimant.self.id,
                    .incarnation = claimant.self.incarnation,
                    .site = claimant.self.site,
                    .awaits_mark = claimant.marked_claim != claimant.claim});
  if (starts.size() > most_recorded_starts) starts.erase(starts.begin());
  return history;
}

/// Brokers that are no longer registered stay in the mark: a writer's metadata may merely be late.
OwnerMark renewed_mark(const OwnerMark& mark, const Claimant& claimant) {
  OwnerMark renewed = mark.claim == claimant.claim ? mark : OwnerMark{.claim = claimant.claim};
  for (const MarkedBroker& broker : claimant.registered) {
    MarkedBroker& entry = entry_of(renewed, broker.id);
    const bool is_newer = broker.epoch > entry.epoch || broker.id == claimant.self.id;
    if (!is_newer || broker.incarnation == entry.incarnation) continue;
    entry.epoch = broker.epoch;
    entry.incarnation = broker.incarnation;
  }
  MarkedBroker& own = entry_of(renewed, claimant.self.id);
  own.site = claimant.self.site;
  const std::vector<MarkedBroker>& starts = claimant.history.brokers;
  own.recorded_start = starts.empty() ? Uuid() : starts.back().incarnation;
  return renewed;
}

std::string describe_owner(const OwnerMark& mark) {
  constexpr std::size_t most_named = 3;
  std::vector<std::string> named;
  for (const MarkedBroker& broker : mark.brokers) {
    if (named.size() < most_named && broker.site && !broker.site->addresses.empty())
      named.push_back(fmt::format("broker {} at {}", broker.id, broker.site->addresses.front()));
  }
  return named.empty() ? "unknown brokers" : fmt::format("{}", fmt::join(named, ", "));
}

/// One line of JSON, and one with its checksum.
Bytes encode_owner_mark(const OwnerMark& mark) {
  Json json;
  json.begin_object().field("version", 1).field("claim", mark.claim).key("brokers").begin_array();
  for (const MarkedBroker& broker : mark.brokers) write_marked_broker(json, broker);
  const std::string& line = json.end_array().end_object().text();
  return to_bytes(line + checksum_line(line));
}

Result<OwnerMark> decode_owner_mark(BytesView content) {
  const std::string_view text = as_text(content), line = text.substr(0, text.find('\n'));
  if (text.substr(line.size()) != checksum_line(line))
    return fail(ErrorCode::corrupt_message, "it has a wrong checksum");
  const nlohmann::json root = parse_json(line);
  if (json_number(json_field(root, "version")) != 1)
    return fail(ErrorCode::corrupt_message, "its version is not 1");
  OwnerMark mark{.claim = json_number(json_field(root, "claim")).value_or(0)};
  for (const nlohmann::json& broker : json_field(root, "brokers"))
    mark.brokers.push_back(read_marked_broker(broker));
  return mark;
}

}  // namespace cairn::tiering
