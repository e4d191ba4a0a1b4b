// SPDX-License-Identifier: Apache-2.0
#include "loggers.hpp"

#include <array>

#include <cairn/base/log_level.hpp>

#include "config_targets.hpp"

namespace cairn::broker {
namespace {

using Request = protocol::IncrementalAlterConfigsRequest;
using Resource = Request::AlterConfigsResource;
using config::AlterOperation;
using config::Validation;
using logging::Level;

constexpr std::string_view root = "root";

struct LevelName {
  std::string_view name;
  Level level;
};
constexpr std::array<LevelName, 5> level_names = {{{"DEBUG", Level::debug},
                                                   {"ERROR", Level::error},
                                                   {"INFO", Level::info},
                                                   {"TRACE", Level::trace},
                                                   {"WARN", Level::warn}}};

std::unexpected<config::ConfigError> refuse_level(ErrorCode code, std::string message) {
  return std::unexpected(config::ConfigError{code, std::move(message)});
}

/// The level that an entry sets, or what Kafka says of it.
std::expected<Level, config::ConfigError> level_of(const Request::AlterableConfig& entry) {
  const auto operation = AlterOperation(entry.config_operation);
  if (operation == AlterOperation::append || operation == AlterOperation::subtract) {
    return refuse_level(ErrorCode::invalid_request,
                        fmt::format("{} operation is not allowed for the BROKER_LOGGER resource",
                                    operation == AlterOperation::append ? "APPEND" : "SUBTRACT"));
  }
  if (entry.name != root) {
    return refuse_level(ErrorCode::invalid_config,
                        fmt::format("Logger {} does not exist!", entry.name));
  }
  if (operation == AlterOperation::remove) {
    return refuse_level(ErrorCode::invalid_request,
                        "Removing the log level of the root logger is not allowed");
  }
  if (!entry.value) {
    return refuse_level(ErrorCode::invalid_request, "Null value not supported for : root");
  }
  const auto* named = std::ranges::find(level_names, *entry.value, &LevelName::name);
  if (named != level_names.end()) return named->level;
  return refuse_level(
      ErrorCode::invalid_config,
      fmt::format("Cannot set the log level of root to {} as it is not a supported log "
                  "level. Valid log levels are DEBUG, ERROR, INFO, TRACE, WARN",
                  *entry.value));
}

Validation alter(BrokerId self, const Resource& resource, bool validate_only) {
  if (auto why = why_not_this_node(self, resource.resource_name)) {
    return refuse_level(ErrorCode::invalid_request, *std::move(why));
  }
  std::optional<Level> wanted;
  for (const auto& entry : resource.configs) {
    const auto level = level_of(entry);
    if (!level) return std::unexpected(level.error());
    wanted = *level;
  }
  if (wanted && !validate_only) logging::set_lowest_level(*wanted);
  return {};
}

}  // namespace

std::vector<config::Entry> describe_loggers() {
  const auto* named = std::ranges::find(level_names, logging::lowest_level(), &LevelName::level);
  config::Entry entry;
  entry.name = root;
  entry.value = named->name;
  entry.source = config::ConfigSource::dynamic_broker_logger;
  entry.type = config::Type{};  // Kafka tells none
  return {std::move(entry)};
}

void alter_loggers(BrokerId self, Request& request,
                   protocol::IncrementalAlterConfigsResponse& response) {
  const auto altered = [&](const Resource& resource) {
    const auto type = config::ResourceType(resource.resource_type);
    if (type != config::ResourceType::broker_logger) return false;
    const Validation done = alter(self, resource, request.validate_only);
    auto& answer = response.responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_message.reset();
    if (!done) {
      answer.error_code = done.error().code;
      answer.error_message = done.error().message;
    }
    return true;
  };
  std::erase_if(request.resources, altered);
}

}  // namespace cairn::broker
