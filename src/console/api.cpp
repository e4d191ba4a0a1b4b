// SPDX-License-Identifier: Apache-2.0
#include "api.hpp"

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>
#include <cairn/config/protected_topics.hpp>

#include "guards.hpp"

namespace cairn::console {

namespace {

Task<> add_report(client::Cluster& cluster, BrokerId id, std::vector<std::string> keys,
                  std::map<BrokerId, status::Report>& reports) {
  auto report = co_await survey::query_report(cluster, id, std::move(keys));
  if (report) reports[id] = *std::move(report);
}

}  // namespace

http::Response finish(Json& json) {
  return {.content_type = "application/json", .body = std::move(json.end_object().text())};
}

void write_exact(Json& json, const char* name, std::optional<std::int64_t> number) {
  number.value_or(-1) < 0 ? json.key(name).null()
                          : json.field(name, fmt::format("{}", required(number)));
}

void write_exact(Json& json, const char* name, Offset offset) {
  write_exact(json, name, offset.value());
}

void write_id(Json& json, const char* name, std::int64_t id) {
  id < 0 ? json.key(name).null() : json.field(name, id);
}

void write_text(Json& json, const char* name, std::string_view text) {
  text.empty() ? json.key(name).null() : json.field(name, text);
}

void write_number(Json& json, const char* name, std::optional<double> number) {
  number ? json.field(name, *number) : json.key(name).null();
}

void write_count(Json& json, const char* name, std::size_t count) {
  json.field(name, static_cast<std::int64_t>(count));
}

void write_brokers(Json& json, const char* name, const std::vector<BrokerId>& ids) {
  json.key(name).begin_array();
  for (const BrokerId id : ids) json.value(id.value());
  json.end_array();
}

void write_strings(Json& json, const char* name, const std::vector<std::string>& texts) {
  json.key(name).begin_array();
  for (const std::string& text : texts) json.value(text);
  json.end_array();
}

std::unexpected<Error> not_found(ErrorCode code, std::string_view kind, std::string_view name) {
  return fail(code, "not found",
              fmt::format("{} {:.250} does not exist, or you may not describe it", kind, name));
}

Result<> check_reports(const Facts& facts) {
  if (facts.knows_reports) return {};
  return fail(ErrorCode::cluster_authorization_failed,
              "this needs the Describe and the DescribeConfigs permission on the cluster");
}

Task<std::map<BrokerId, status::Report>> query_reports(Workspace& workspace, const Facts& facts,
                                                       std::string key) {
  client::Cluster& cluster = workspace.admin().cluster();
  std::map<BrokerId, status::Report> reports;
  if (!co_await cluster.refresh(cluster.api_deadline())) co_return reports;
  std::vector<Task<>> requests;
  requests.reserve(facts.brokers.size());
  for (const auto& [id, broker] : facts.brokers)
    requests.push_back(add_report(cluster, id, {key}, reports));
  co_await runtime::do_all(workspace.shard().context(), std::move(requests));
  co_return reports;
}

std::vector<std::string> protections_of(const Call& call) {
  return config::protected_topics(*call.image.overrides(metadata::ResourceType::broker, ""));
}

Task<Result<client::TopicMetadata>> describe_topic(Workspace& workspace, std::string name) {
  client::Cluster& cluster = workspace.admin().cluster();
  CO_TRY(co_await cluster.refresh(cluster.api_deadline()));
  std::vector<std::string> names = {name};
  CO_TRY(auto topics, co_await workspace.admin().describe_topics(std::move(names)));
  const ErrorCode error = topics.front().error;
  if (error == ErrorCode::none) co_return std::move(topics.front());
  if (error == ErrorCode::topic_authorization_failed)
    co_return fail(error, "this needs the Describe permission on the topic");
  co_return not_found(ErrorCode::unknown_topic_or_partition, "topic", name);
}

Listing Listing::paging(Arguments& arguments) {
  constexpr std::int64_t usual_limit = 50, largest_limit = 500;
  return {.offset = static_cast<std::size_t>(arguments.integer("offset").value_or(0)),
          .limit = static_cast<std::size_t>(
              arguments.integer("limit", 1, largest_limit).value_or(usual_limit))};
}

Listing Listing::of(Arguments& arguments, const std::vector<std::string_view>& sorts) {
  Listing listing = paging(arguments);
  listing.search = text::lower(arguments.text("search"));
  if (sorts.empty()) return listing;
  listing.sort = arguments.choice("sort", sorts);
  listing.is_descending = arguments.choice("order", {"asc", "desc"}) == 1;
  return listing;
}

bool Listing::matches(std::initializer_list<std::string_view> texts) const {
  return search.empty() || std::ranges::any_of(texts, [this](std::string_view text) {
           return text::lower(text).contains(search);
         });
}

}  // namespace cairn::console
