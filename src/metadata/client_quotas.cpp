// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include <cairn/base/ip_address.hpp>
#include <cairn/base/required.hpp>
#include <cairn/metadata/client_quotas.hpp>

#include "assignments.hpp"

namespace cairn::metadata {
namespace {

using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;

constexpr const char* of_user = "user";
constexpr const char* of_client = "client-id";
constexpr const char* of_address = "ip";

constexpr std::string_view keys[] = {"producer_byte_rate", "consumer_byte_rate",
                                     "request_percentage", "controller_mutation_rate",
                                     "connection_creation_rate"};

/// How a quota entity matches the user or the client ID.
enum class Part : std::uint8_t { named, any, absent };

void add_part(QuotaEntity& entity, const char* type, Part part, const std::string& name) {
  if (part == Part::absent) return;
  entity.emplace(type, part == Part::named ? std::optional(name) : std::nullopt);
}

/// Largest value of a key whose values are whole numbers; none: fractions are fine.
std::optional<double> most_of(QuotaKey key) {
  switch (key) {
    case QuotaKey::producer_byte_rate:
    case QuotaKey::consumer_byte_rate:
      return static_cast<double>(std::numeric_limits<std::int64_t>::max());
    case QuotaKey::connection_creation_rate:
      return static_cast<double>(std::numeric_limits<std::int32_t>::max());
    default:
      return std::nullopt;
  }
}

ApiError refuse(std::string why) { return error(ErrorCode::invalid_request, std::move(why)); }

ApiError read_entity(const std::vector<AlterClientQuotasRequest::EntityData>& parts,
                     QuotaEntity& entity) {
  if (parts.empty()) return refuse("Invalid empty client quota entity");
  for (const auto& part : parts) {
    if (part.entity_type != of_user && part.entity_type != of_client &&
        part.entity_type != of_address) {
      return refuse("Unhandled client quota entity type: " + part.entity_type);
    }
    if (part.entity_name == "")
      return refuse(fmt::format("Empty {} not supported", part.entity_type));
    if (!entity.emplace(part.entity_type, part.entity_name).second) {
      return refuse(fmt::format("Duplicate entity type {}", part.entity_type));
    }
  }
  const auto address = entity.find(of_address);
  if (address == entity.end()) return {};
  if (entity.size() > 1) {
    return refuse(
        "Invalid quota entity combination, IP entity should not be combined with User or ClientId");
  }
  if (address->second && !parse_address(required(address->second))) {
    return refuse(required(address->second) + " is not an IP address; host names are not resolved");
  }
  return {};
}

ApiError check_value(const QuotaEntity& entity, const std::string& name, double value) {
  const auto found = std::ranges::find(keys, name);
  const auto key = QuotaKey(found - std::begin(keys));
  const bool of_connections = key == QuotaKey::connection_creation_rate;
  if (found == std::end(keys) || of_connections != entity.contains(of_address)) {
    return refuse("Invalid configuration key " + name);
  }
  if (!std::isfinite(value)) return refuse(fmt::format("Quota {} must be a finite number", name));
  if (value <= 0) return refuse(fmt::format("Quota {} must be greater than 0", name));
  const std::optional<double> most = most_of(key);
  if (!most) return {};
  if (value > *most) return refuse(fmt::format("Proposed value for {} is too large", name));
  constexpr double tolerance = 1e-6;
  if (std::fmod(value, 1.0) <= tolerance) return {};
  return refuse(name + " cannot be a fractional value.");
}

protocol::ClientQuotaRecord record_of(const QuotaEntity& entity,
                                      const AlterClientQuotasRequest::OpData& change) {
  protocol::ClientQuotaRecord record;
  for (const auto& [type, name] : entity) {
    auto& part = record.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
  record.key = change.key;
  record.value = change.remove ? 0 : change.value;
  record.remove = change.remove;
  return record;
}

/// Emits records only for values that change.
ApiError alter(const Image& image, const QuotaEntity& entity,
               const std::vector<AlterClientQuotasRequest::OpData>& changes,
               std::vector<Record>& records) {
  static const std::map<std::string, double> none;
  const auto* there = image.quotas.find(entity);
  const auto& now = there == nullptr ? none : *there;
  std::set<std::string_view> changed;
  std::vector<Record> made;
  for (const auto& change : changes) {
    if (!changed.insert(change.key).second) {
      return refuse(fmt::format("Duplicate quota key {}", change.key));
    }
    const auto old = now.find(change.key);
    if (change.remove) {
      if (old != now.end()) made.push_back({record_of(entity, change)});
      continue;
    }
    if (ApiError wrong = check_value(entity, change.key, change.value); !wrong.ok()) return wrong;
    if (old == now.end() || old->second != change.value) {
      made.push_back({record_of(entity, change)});
    }
  }
  std::ranges::move(made, std::back_inserter(records));
  return {};
}

}  // namespace

std::string_view to_string(QuotaKey key) { return keys[static_cast<std::size_t>(key)]; }

std::optional<Quota> quota_for(const Image& image, QuotaKey key, const std::string& user,
                               const std::string& client_id) {
  using enum Part;
  constexpr std::pair<Part, Part> by_rank[] = {{named, named},  {named, any}, {named, absent},
                                               {any, named},    {any, any},   {any, absent},
                                               {absent, named}, {absent, any}};
  if (image.quotas.empty()) return std::nullopt;
  const std::string name(to_string(key));
  for (const auto& [of_users, of_clients] : by_rank) {
    QuotaEntity entity;
    add_part(entity, of_user, of_users, user);
    add_part(entity, of_client, of_clients, client_id);
    const auto* quotas = image.quotas.find(entity);
    if (quotas == nullptr) continue;
    const auto limit = quotas->find(name);
    if (limit == quotas->end()) continue;
    return Quota{.limit = limit->second,
                 .user = of_users == absent ? "" : user,
                 .client_id = of_clients == absent ? "" : client_id};
  }
  return std::nullopt;
}

/// The length prefix keeps the concatenation of user and client ID unambiguous.
std::string name_of_share(const Quota& quota) {
  return fmt::format("{} {}{}", quota.user.size(), quota.user, quota.client_id);
}

ConnectionRates connection_rates(const Image& image) {
  const std::string key(to_string(QuotaKey::connection_creation_rate));
  ConnectionRates rates;
  for (const auto& [entity, quotas] : image.quotas) {
    const auto part = entity.find(of_address);
    const auto limit = quotas.find(key);
    if (part == entity.end() || limit == quotas.end()) continue;
    if (!part->second) {
      rates.of_others = limit->second;
    } else if (const auto address = parse_address(required(part->second))) {
      rates.by_address[address_text(*address)] = limit->second;
    } else {
      rates.host_names.push_back(required(part->second));
    }
  }
  return rates;
}

Decision<AlterClientQuotasResponse> alter_client_quotas(const Image& image,
                                                        const AlterClientQuotasRequest& request) {
  Decision<AlterClientQuotasResponse> decision{
      .records = {}, .response = error_response(request, ErrorCode::none, "")};
  std::map<QuotaEntity, int> times;
  for (const auto& entry : request.entries) {
    QuotaEntity entity;
    if (read_entity(entry.entity, entity).ok()) ++times[entity];
  }
  for (std::size_t i = 0; i < request.entries.size(); ++i) {
    QuotaEntity entity;
    ApiError wrong = read_entity(request.entries[i].entity, entity);
    if (wrong.ok() && times[entity] > 1) wrong = refuse("Duplicate entity in the request");
    if (wrong.ok()) wrong = alter(image, entity, request.entries[i].ops, decision.records);
    decision.response.entries[i].error_code = wrong.code;
    decision.response.entries[i].error_message = to_message(wrong);
  }
  if (request.validate_only) decision.records.clear();
  return decision;
}

}  // namespace cairn::metadata
