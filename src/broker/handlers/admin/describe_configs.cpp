// SPDX-License-Identifier: Apache-2.0
// DescribeConfigs (key 32), versions 1-4. 1: sources and synonyms; 3: types and documentation.
// Values, sources and synonyms come from the config module; overrides from the image this shard has
// applied.
#include <algorithm>
#include <set>

#include <cairn/config/describe.hpp>
#include <cairn/metadata/topics.hpp>

#include "admin.hpp"
#include "config_targets.hpp"
#include "handlers/security/security_configs.hpp"
#include "loggers.hpp"
#include "status/status_report.hpp"

namespace cairn::broker {
namespace {

using protocol::DescribeConfigsRequest;
using protocol::DescribeConfigsResponse;
using Described = DescribeConfigsResponse::DescribeConfigsResult;
using config::ResourceType;

/// So many resources are described before others on the shard have their turn.
constexpr std::size_t resources_of_a_turn = 32;

struct Found {
  ErrorCode error = ErrorCode::none;
  std::string message;
  std::vector<config::Entry> entries;
};

Found refuse(ErrorCode code, std::string message) { return {code, std::move(message), {}}; }

Found describe(const Broker& broker, const metadata::Image& image,
               const config::ServerConfig& server, ResourceType type, const std::string& name,
               std::span<const std::string> keys) {
  const auto overrides = image.overrides(type, name);
  switch (type) {
    case ResourceType::topic:
      if (auto wrong = metadata::check_topic_name(name); !wrong.ok()) {
        return refuse(wrong.code, std::move(wrong.message));
      }
      if (image.topic(name) == nullptr) return refuse(ErrorCode::unknown_topic_or_partition, "");
      return {ErrorCode::none, "", config::describe_topic(server, *overrides, keys)};
    case ResourceType::broker:
      if (name.empty()) return {ErrorCode::none, "", config::describe_cluster_default(*overrides)};
      if (auto why = why_not_this_node(broker.node_id(), name)) {
        return refuse(ErrorCode::invalid_request, *std::move(why));
      }
      return {ErrorCode::none, "", config::describe_broker(server)};
    case ResourceType::client_metrics:
      if (name.empty()) {
        return refuse(ErrorCode::invalid_request,
                      "Client metrics subscription name must not be empty");
      }
      return {ErrorCode::none, "", config::describe_client_metrics(*overrides)};
    case ResourceType::group:
      if (name.empty()) return refuse(ErrorCode::invalid_request, "Group name must not be empty");
      return {ErrorCode::none, "", config::describe_group(server, *overrides)};
    case ResourceType::broker_logger:
      if (name.empty()) return refuse(ErrorCode::invalid_request, "Broker id must not be empty");
      if (auto why = why_not_this_node(broker.node_id(), name)) {
        return refuse(ErrorCode::invalid_request, *std::move(why));
      }
      return {ErrorCode::none, "", describe_loggers()};
    case ResourceType::unknown:
      break;
  }
  return refuse(ErrorCode::invalid_request,
                fmt::format("Unsupported resource type: {}", static_cast<int>(type)));
}

void add_entry(config::Entry& entry, const DescribeConfigsRequest& request, Described& to) {
  auto& shown = to.configs.emplace_back();
  shown.name = std::move(entry.name);
  shown.value = std::move(entry.value);
  shown.read_only = entry.read_only;
  shown.config_source = static_cast<std::int8_t>(entry.source);
  shown.is_sensitive = entry.sensitive;
  shown.config_type = static_cast<std::int8_t>(entry.type);
  shown.documentation.reset();
  if (request.include_documentation) shown.documentation = std::string(entry.documentation);
  if (!request.include_synonyms) return;
  for (config::Synonym& synonym : entry.synonyms) {
    auto& listed = shown.synonyms.emplace_back();
    listed.name = std::move(synonym.name);
    listed.value = std::move(synonym.value);
    listed.source = static_cast<std::int8_t>(synonym.source);
  }
}

/// Kafka fails the whole request over a resource of a type it does not know.
bool has_unknown_type(const DescribeConfigsRequest& request) {
  static constexpr ResourceType known[] = {ResourceType::topic, ResourceType::broker,
                                           ResourceType::broker_logger,
                                           ResourceType::client_metrics, ResourceType::group};
  return std::ranges::any_of(request.resources, [](const auto& resource) {
    return std::ranges::find(known, ResourceType(resource.resource_type)) == std::end(known);
  });
}

/// A topic without configurations. Kafka's tools ask for those of all topics at once.
bool has_nothing_of_its_own(const metadata::Image& image, const auto& resource) {
  const auto type = ResourceType(resource.resource_type);
  return type == ResourceType::topic && image.topic(resource.resource_name) != nullptr &&
         image.overrides(type, resource.resource_name)->empty();
}

/// A name of a few bytes has a description of many kilobytes. Only the first mention of each topic
/// is free, because the cluster's size bounds those.
class ResponseBudget {
 public:
  explicit ResponseBudget(const config::ServerConfig& server)
      : left_(std::max(server.socket.queued_max_request_bytes, std::int64_t{64} << 20)) {}

  /// False if the resource must be refused.
  bool admits(const DescribeConfigsRequest::DescribeConfigsResource& resource) {
    is_free_ = ResourceType(resource.resource_type) == ResourceType::topic &&
               topics_.insert(resource.resource_name).second;
    return is_free_ || left_ > 0;
  }

  /// Counts the texts twice, because the encoded response has them too.
  void charge(const Described& admitted) {
    if (is_free_) return;
    const auto size_of = [](const auto& one) {
      return sizeof one + 2 * (one.name.size() + (one.value ? one.value->size() : 0));
    };
    std::size_t bytes = 0;
    for (const auto& entry : admitted.configs) {
      bytes += size_of(entry) + (entry.documentation ? 2 * entry.documentation->size() : 0);
      for (const auto& synonym : entry.synonyms) bytes += size_of(synonym);
    }
    left_ -= static_cast<std::int64_t>(bytes);
  }

 private:
  std::int64_t left_;
  std::set<std::string_view> topics_;
  bool is_free_ = false;
};

DescribeConfigsResponse refuse_all(const DescribeConfigsRequest& request) {
  DescribeConfigsResponse response;
  for (const auto& resource : request.resources) {
    Described& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    result.error_code = ErrorCode::invalid_request;
    result.error_message = "Unsupported resource type in the request.";
  }
  return response;
}

}  // namespace

runtime::Task<DescribeConfigsResponse> handle(Broker& broker, const RequestContext& context,
                                              DescribeConfigsRequest request) {
  if (has_unknown_type(request)) co_return refuse_all(request);
  const auto image = broker.image();
  const auto server = broker.effective_config();
  DescribeConfigsResponse response;
  response.results.reserve(request.resources.size());
  const Described* usual = nullptr;  // all of a topic that has nothing of its own
  ResponseBudget budget(*server);
  bool has_status = false;
  for (const auto& resource : request.resources) {
    const std::size_t described = response.results.size();
    if (described > 0) budget.charge(response.results.back());
    if (described > 0 && described % resources_of_a_turn == 0) co_await runtime::let_others();
    Described& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    if (!budget.admits(resource)) {
      result.error_code = ErrorCode::invalid_request;
      result.error_message = "The response is too large. Describe fewer resources per request.";
      continue;
    }
    std::span<const std::string> keys;
    if (resource.configuration_keys) keys = *resource.configuration_keys;
    const bool is_usual = keys.empty() && has_nothing_of_its_own(*image, resource);
    if (is_usual && usual != nullptr) {
      result.configs = usual->configs;
      continue;
    }
    Found found = describe(broker, *image, *server, ResourceType(resource.resource_type),
                           resource.resource_name, keys);
    result.error_code = found.error;
    result.error_message = std::move(found.message);
    if (keys.empty())
      result.configs.reserve(found.entries.size());  // of all topics at once that is much
    for (config::Entry& entry : found.entries) {
      if (config::is_asked_for(keys, entry.name)) add_entry(entry, request, result);
    }
    if (is_usual) usual = &result;
    const bool is_this_node = ResourceType(resource.resource_type) == ResourceType::broker &&
                              !resource.resource_name.empty() && found.error == ErrorCode::none;
    if (!is_this_node) continue;
    std::vector<config::Entry> status = co_await describe_security(broker, keys);
    for (config::Entry& entry : status) add_entry(entry, request, result);
    if (has_status) continue;
    status = co_await describe_status(broker, context, keys);
    has_status = !status.empty();
    for (config::Entry& entry : status) add_entry(entry, request, result);
  }
  co_return response;
}

}  // namespace cairn::broker
