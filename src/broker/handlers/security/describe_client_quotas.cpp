// SPDX-License-Identifier: Apache-2.0
// DescribeClientQuotas (key 48), versions 0-1. Returns the quotas in the metadata that match the
// filter.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <cairn/base/required.hpp>

#include "handlers/admin/admin.hpp"

namespace cairn::broker {
namespace {

using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using Component = DescribeClientQuotasRequest::ComponentData;

enum class Match : std::int8_t { exact = 0, unnamed = 1, any = 2 };

constexpr std::string_view ip = "ip";
constexpr std::string_view entity_types[] = {"user", "client-id", ip};

struct QuotaFilterError {
  ErrorCode code = ErrorCode::invalid_request;
  std::string message{};
};

std::optional<QuotaFilterError> check_match(const Component& component) {
  switch (Match(component.match_type)) {
    case Match::exact:
      if (component.match) return std::nullopt;
      return QuotaFilterError{
          .message = "Request specified MATCH_TYPE_EXACT, but set match string to null."};
    case Match::unnamed:
    case Match::any:
      if (!component.match) return std::nullopt;
      return QuotaFilterError{
          .message =
              fmt::format("Request specified MATCH_TYPE_{}, but also specified a match string.",
                          Match(component.match_type) == Match::any ? "SPECIFIED" : "DEFAULT")};
  }
  return QuotaFilterError{.message = fmt::format("Unknown match type {}", component.match_type)};
}

std::optional<QuotaFilterError> check(const std::vector<Component>& components) {
  std::set<std::string_view> types;
  for (const Component& component : components) {
    const std::string& type = component.entity_type;
    if (type.empty()) return QuotaFilterError{.message = "Invalid empty entity type."};
    if (!types.insert(type).second) {
      return QuotaFilterError{
          .message =
              fmt::format("Entity type {} cannot appear more than once in the filter.", type)};
    }
    if (std::ranges::find(entity_types, type) == std::end(entity_types)) {
      return QuotaFilterError{.code = ErrorCode::unsupported_version,
                              .message = fmt::format("Unsupported entity type {}", type)};
    }
    if (auto wrong = check_match(component)) return wrong;
  }
  if (types.size() < 2 || !types.contains(ip)) return std::nullopt;
  return QuotaFilterError{
      .message =
          "Invalid entity filter component combination. IP filter component should not "
          "be used with user or clientId filter component."};
}

bool matches(const metadata::QuotaEntity& entity, const Component& component) {
  const auto part = entity.find(component.entity_type);
  return part != entity.end() &&
         (Match(component.match_type) == Match::any || part->second == component.match);
}

}  // namespace

runtime::Task<DescribeClientQuotasResponse> handle(Broker& broker, const RequestContext&,
                                                   DescribeClientQuotasRequest request) {
  DescribeClientQuotasResponse response;
  if (auto rejection = check(request.components)) {
    response.error_code = rejection->code;
    response.error_message = std::move(rejection->message);
    response.entries.reset();
    co_return response;
  }
  const auto image = broker.image();
  for (const auto& [entity, quotas] : image->quotas) {
    if (request.strict && entity.size() != request.components.size()) continue;
    const auto holds = [&](const Component& component) { return matches(entity, component); };
    if (!std::ranges::all_of(request.components, holds)) continue;
    auto& entry = required(response.entries).emplace_back();
    for (const auto& [type, name] : entity) {
      auto& part = entry.entity.emplace_back();
      part.entity_type = type;
      part.entity_name = name;
    }
    for (const auto& [key, value] : quotas) {
      auto& quota = entry.values.emplace_back();
      quota.key = key;
      quota.value = value;
    }
  }
  co_return response;
}

}  // namespace cairn::broker
