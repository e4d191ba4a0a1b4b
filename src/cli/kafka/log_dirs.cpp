// SPDX-License-Identifier: Apache-2.0
// kafka-log-dirs
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

constexpr Option log_dirs_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"describe", Takes::nothing, "Show the log directories"},
    {"topic-list", Takes::text, "Topics to include, such as a,b"},
    {"broker-list", Takes::text, "Brokers to query, such as 1,2"},
};

std::string check_log_dirs(const Given& given) {
  return Rules(given).needs("bootstrap-server").needs("describe").complaint();
}

void add_directory(Json& json,
                   const protocol::DescribeLogDirsResponse::DescribeLogDirsResult& directory,
                   const std::vector<std::string>& topics) {
  json.begin_object().key("partitions").begin_array();
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && std::ranges::count(topics, topic.name) == 0) continue;
    for (const auto& partition : topic.partitions) {
      json.begin_object();
      json.field("partition", fmt::format("{}-{}", topic.name, partition.partition_index));
      json.field("size", partition.partition_size).field("offsetLag", partition.offset_lag);
      json.field("isFuture", partition.is_future_key).end_object();
    }
  }
  json.end_array().key("error");
  if (directory.error_code == ErrorCode::none) {
    json.null();
  } else {
    const std::string text = exception_text(directory.error_code);
    json.value(text.substr(0, text.find(':')));
  }
  json.field("logDir", directory.log_dir).end_object();
}

Task<int> run_log_dirs_tool(Session&, Admin& admin, Given given) {
  const auto cluster = co_await admin.describe_cluster();
  if (!cluster) co_return complain(exception_text(cluster.error().code));
  std::vector<std::int32_t> existing;
  for (const auto& broker : cluster->brokers) existing.push_back(broker.id.value());
  std::vector<std::int32_t> wanted;
  for (const auto& text : split(given.text("broker-list"), ',')) {
    const auto id = static_cast<std::int32_t>(text::parse_integer(text).value_or(-1));
    if (std::ranges::count(existing, id) == 0) {
      co_return complain(
          fmt::format("ERROR: The given brokers do not exist from --broker-list: {}. Current "
                      "existent brokers: {}",
                      text, fmt::join(existing, ",")));
    }
    wanted.push_back(id);
  }
  if (wanted.empty()) wanted = existing;
  say("Querying brokers for log directories information\n");
  // The broker addresses come from the metadata.
  const auto known = co_await admin.cluster().refresh(admin.cluster().api_deadline());
  if (!known) co_return complain(exception_text(known.error().code));
  Json json;
  json.begin_object().key("brokers").begin_array();
  const auto topics = split(given.text("topic-list"), ',');
  for (const std::int32_t id : wanted) {
    protocol::DescribeLogDirsRequest request;
    request.topics = std::nullopt;
    const auto response = co_await admin.cluster().call(
        BrokerId(id), client::Channel::control, std::move(request), admin.cluster().api_deadline());
    if (!response) co_return complain(exception_text(response.error().code));
    json.begin_object().field("broker", id).key("logDirs").begin_array();
    for (const auto& directory : response->results) add_directory(json, directory, topics);
    json.end_array().end_object();
  }
  json.end_array().field("version", 1).end_object();
  say("Received log directory information from brokers {}\n{}\n", fmt::join(wanted, ","),
      json.text());
  co_return 0;
}

}  // namespace

const Tool log_dirs_tool{.name = "kafka-log-dirs",
                         .what = "shows the log directories of brokers and the replicas in them",
                         .instead = "cairn topic describe TOPIC, cairn cluster info",
                         .options = log_dirs_options,
                         .main_class = "LogDirsCommand",
                         .check = check_log_dirs,
                         .run_with_admin = run_log_dirs_tool};

}  // namespace cairn::cli::kafka
