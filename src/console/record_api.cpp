// SPDX-License-Identifier: Apache-2.0
// Browsing, searching and downloading records.
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/survey/record_reader.hpp>

#include "api.hpp"
#include "record_browser.hpp"

namespace cairn::console {
namespace {

using schema::RecordFilter;

/// A cursor names each partition, and must fit in the header of a request.
constexpr std::size_t most_partitions = 500;
constexpr std::int64_t latest_offset = -1, earliest_offset = -2;

enum class From : std::uint8_t { newest, oldest, end, offset, time };

/// Of those of the partitions whose leader responds. no_offset: there is no record from that time
/// on.
Task<Cursor> look_up(client::Cluster& cluster, Browsing& browsing,
                     std::vector<PartitionIndex> partitions, std::int64_t timestamp) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const PartitionIndex index : partitions) {
    protocol::ListOffsetsRequest& request =
        requests[browsing.topic.partitions[static_cast<std::size_t>(index.value())].leader];
    request.replica_id = -1;
    if (request.topics.empty()) request.topics.push_back({.name = browsing.topic.name});
    request.topics.front().partitions.push_back(
        {.partition_index = index.value(), .timestamp = timestamp});
  }
  Cursor found;
  for (auto& [leader, request] : requests) {
    const auto response = co_await cluster.call(leader, client::Channel::control,
                                                std::move(request), cluster.call_deadline());
    if (!response || response->topics.empty()) continue;
    for (const auto& one : response->topics.front().partitions) {
      if (one.error_code == ErrorCode::none)
        found[PartitionIndex(one.partition_index)] = Offset(one.offset);
    }
  }
  for (const PartitionIndex index : partitions) {
    if (!found.contains(index))
      browsing.problems.insert(fmt::format("{}-{} is left out: its leader is not available",
                                           browsing.topic.name, index));
  }
  co_return found;
}

/// Steps back from the ends, one partition after the other, until `count` offsets are covered.
void step_back(Cursor& cursor, const Cursor& starts, std::size_t count) {
  for (bool has_stepped = true; has_stepped && count > 0;) {
    has_stepped = false;
    for (auto& [index, offset] : cursor) {
      if (count == 0 || offset <= starts.at(index)) continue;
      offset = offset - 1;
      --count;
      has_stepped = true;
    }
  }
}

/// Sets the cursor. Positions that retention has passed move to the start of the log.
Task<> position(client::Cluster& cluster, Browsing& browsing,
                std::vector<PartitionIndex> partitions, From from, std::int64_t at) {
  const Cursor starts = co_await look_up(cluster, browsing, partitions, earliest_offset);
  Cursor ends = co_await look_up(cluster, browsing, partitions, latest_offset);
  std::erase_if(ends, [&](const auto& one) { return !starts.contains(one.first); });
  for (const PartitionIndex index : partitions) browsing.cursor.try_emplace(index, no_offset);
  std::erase_if(partitions, [&](auto index) { return browsing.cursor.at(index) != no_offset; });
  Cursor at_time, begun;
  if (from == From::time) at_time = co_await look_up(cluster, browsing, partitions, at);
  for (const auto& [index, end] : ends) {
    const bool continues = browsing.cursor.at(index) != no_offset;
    if (!continues && from == From::time && !at_time.contains(index)) continue;
    Offset wanted = from == From::oldest ? Offset(0) : from == From::offset ? Offset(at) : end;
    if (at_time.contains(index) && at_time.at(index) != no_offset) wanted = at_time.at(index);
    if (continues) wanted = browsing.cursor.at(index);
    (continues ? browsing.cursor : begun)[index] =
        std::max(starts.at(index), std::min(wanted, end));
  }
  if (from == From::newest && !browsing.is_backward) step_back(begun, starts, browsing.limit);
  browsing.starts = starts;
  for (const auto& [index, offset] : begun) browsing.cursor[index] = offset;
}

Result<std::vector<PartitionIndex>> choose_partitions(const Browsing& browsing,
                                                      std::optional<std::int64_t> only) {
  const client::TopicMetadata& topic = browsing.topic;
  std::vector<PartitionIndex> chosen;
  for (const auto& [index, offset] : browsing.cursor) chosen.push_back(index);
  if (chosen.empty() && only) chosen.emplace_back(static_cast<std::int32_t>(*only));
  if (chosen.empty()) {
    for (const client::PartitionMetadata& partition : topic.partitions)
      chosen.push_back(partition.index);
  }
  if (chosen.size() > most_partitions)
    return invalid(
        fmt::format("the topic has more than {} partitions: choose one", most_partitions));
  if (chosen.empty() || chosen.back().value() < std::ssize(topic.partitions)) return chosen;
  return not_found(ErrorCode::unknown_topic_or_partition, "partition",
                   fmt::format("{}-{}", topic.name, chosen.back()));
}

enum class Download : std::uint8_t { value, key, record };

/// Nothing if the log has no record at the offset from which it was fetched.
Task<Result<std::optional<std::string>>> content_of(const survey::FetchedLog& log, Download part,
                                                    registry::Registry* registry) {
  constexpr int schemas_per_record = 2;
  std::optional<std::string> content;
  for (int loaded = 0;; ++loaded) {
    std::optional<registry::Missing> missing;
    std::size_t one_batch_only = 1;
    const survey::Scanned scanned = survey::scan(log, one_batch_only, [&](const auto& record) {
      if (record.offset != log.from) return false;
      if (part != Download::record) {
        content =
            as_text((part == Download::key ? record.key : record.value).value_or(BytesView()));
        return false;
      }
      if (loaded < schemas_per_record)
        missing = missing_schema(registry, log.partition.topic, record);
      const survey::Outcome outcome = survey::TransactionOutcomes(log).of(record.offset);
      if (!missing)
        content = ShownRecord(log.partition.topic, record, registry, outcome)
                      .json(log.partition.partition, ShownRecord::Extent::whole);
      return false;
    });
    if (!scanned.problem.empty()) co_return invalid(scanned.problem);
    if (!missing) co_return content;
    static_cast<void>(co_await registry->load(*std::move(missing)));  // the record shows a failure
  }
}

}  // namespace

Reply get_records(Call call) {
  Arguments& arguments = call.arguments;
  const std::string topic = arguments.required("topic"), cursor = arguments.text("cursor");
  const auto partition = arguments.integer("partition");
  const auto from =
      static_cast<From>(arguments.choice("from", {"newest", "oldest", "end", "offset", "time"}));
  const auto at = arguments.integer("at", 0, INT64_MAX);
  if (from >= From::offset && !at && cursor.empty())
    arguments.reject("at is required with this value of from");
  const auto limit = static_cast<std::size_t>(arguments.integer("limit", 1, 500).value_or(50));
  std::string search = arguments.text("search");
  const auto syntax =
      arguments.flag("regex") ? RecordFilter::Syntax::regex : RecordFilter::Syntax::substring;
  const auto part =
      static_cast<RecordFilter::Part>(arguments.choice("in", {"all", "key", "value", "headers"}));
  std::string field = arguments.text("field");
  Browsing browsing{.topic = {},
                    .cursor = {},
                    .filter = {},
                    .limit = limit,
                    .waits = arguments.flag("wait"),
                    .is_backward = arguments.choice("direction", {"forward", "backward"}) == 1,
                    .registry = call.registry};
  CO_TRY(arguments.check());
  CO_TRY(browsing.filter, RecordFilter::make(std::move(search), syntax, part, std::move(field)));
  CO_TRY(browsing.cursor, parse_cursor(cursor));
  CO_TRY(browsing.topic, co_await describe_topic(call.workspace, topic));
  CO_TRY(auto partitions, choose_partitions(browsing, partition));
  client::Cluster& cluster = call.workspace.admin().cluster();
  co_await position(cluster, browsing, std::move(partitions), from, at.value_or(0));
  CO_TRY(co_await browse(cluster, browsing));
  Json json;
  json.begin_object().key("items").begin_array();
  for (const BrowsedRecord& record : browsing.records) json.raw(record.json);
  json.end_array()
      .field("cursor", cursor_text(browsing.cursor))
      .field("at_end", browsing.remaining() == 0);
  write_exact(json.field("scanned", browsing.scanned), "remaining", browsing.remaining());
  write_strings(json, "problems", {browsing.problems.begin(), browsing.problems.end()});
  co_return finish(json);
}

Reply get_record(Call call) {
  const std::string name = call.arguments.required("topic");
  const TopicPartition id{
      name,
      PartitionIndex(static_cast<std::int32_t>(call.arguments.required_integer("partition")))};
  const Offset offset(call.arguments.required_integer("offset", 0, INT64_MAX));
  const auto part =
      static_cast<Download>(call.arguments.choice("part", {"value", "key", "record"}));
  CO_TRY(call.arguments.check());
  CO_TRY(const auto topic, co_await describe_topic(call.workspace, name));
  if (id.partition.value() >= std::ssize(topic.partitions))
    co_return not_found(ErrorCode::unknown_topic_or_partition, "partition", fmt::format("{}", id));
  client::Cluster& cluster = call.workspace.admin().cluster();
  const BrokerId leader = topic.partitions[static_cast<std::size_t>(id.partition.value())].leader;
  std::map<TopicPartition, Offset> from = {{id, offset}};
  const survey::FetchLimits one_batch{.partition_bytes = 1,
                                      .wants_outcomes = part == Download::record};
  CO_TRY(const auto logs, co_await survey::fetch_logs(cluster, leader, std::move(from), one_batch,
                                                      cluster.call_deadline()));
  std::optional<std::string> content;
  for (const survey::FetchedLog& log : logs) {
    if (log.error != ErrorCode::none)
      co_return fail(
          log.error, "",
          fmt::format("cannot read {} at offset {}: {}", id, offset, to_string(log.error)));
    CO_TRY(content, co_await content_of(log, part, call.registry));
  }
  if (!content)
    co_return fail(ErrorCode::offset_out_of_range, "",
                   fmt::format("{} has no record at offset {}", id, offset));
  if (part == Download::record)
    co_return http::Response{.content_type = "application/json", .body = *std::move(content)};
  // The topic exists, so its name has only letters, digits and ._-
  const std::string file = fmt::format("attachment; filename=\"{}-{}.{}\"", id, offset,
                                       part == Download::key ? "key" : "value");
  co_return http::Response{.content_type = "application/octet-stream",
                           .body = *std::move(content),
                           .headers = {{"Content-Disposition", file}}};
}

}  // namespace cairn::console
