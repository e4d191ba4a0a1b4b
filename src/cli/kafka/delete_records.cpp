// SPDX-License-Identifier: Apache-2.0
// kafka-delete-records
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "core/text_file.hpp"
#include "exceptions.hpp"
#include "json_integer.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

using Marks = std::map<TopicPartition, Offset>;

constexpr Option delete_records_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"command-config", Takes::text, "Client properties file"},
    {"offset-json-file", Takes::text,
     R"({"partitions":[{"topic":"orders","partition":0,"offset":17}],"version":1}; -1 is the end)"},
};

std::string check_delete_records(const Given& given) {
  return Rules(given).needs("bootstrap-server").needs("offset-json-file").complaint();
}

Result<Marks> read_marks(std::string_view text) {
  const auto json = nlohmann::json::parse(text, nullptr, false);
  if (json.is_discarded() || !json.is_object())
    return invalid("The input string is not a valid JSON");
  const int version = json.value("version", nlohmann::json(1)) == 1 ? 1 : 0;
  if (version != 1) return invalid("Not supported version field value");
  const auto partitions = json.find("partitions");
  if (partitions == json.end() || !partitions->is_array())
    return invalid("Missing partitions field");
  Marks marks;
  for (const auto& entry : *partitions) {
    const bool whole = entry.is_object() && entry.contains("topic") && entry["topic"].is_string() &&
                       entry.contains("partition") && fits_in<std::int32_t>(entry["partition"]) &&
                       entry.contains("offset") && fits_in<std::int64_t>(entry["offset"]);
    if (!whole) {
      return invalid(
          fmt::format("expected a topic, a partition and an offset in entry {}", marks.size() + 1));
    }
    const PartitionIndex index(entry["partition"].get<std::int32_t>());
    const TopicPartition partition{entry["topic"].get<std::string>(), index};
    if (!marks.emplace(partition, Offset(entry["offset"].get<std::int64_t>())).second) {
      return invalid(
          fmt::format("Offset json file contains duplicate topic partitions: {}", partition));
    }
  }
  return marks;
}

Task<int> run_delete_records_tool(Session& session, Admin& admin, Given given) {
  const std::string file = given.text("offset-json-file");
  const auto text = co_await read_text_file(session, file);
  if (!text) co_return complain(text.error());
  auto marks = read_marks(*text);
  if (!marks) co_return complain(fmt::format("{}: {}", file, marks.error().message()));
  say("Executing records delete operation\n");
  const auto results = co_await admin.delete_records(*std::move(marks));
  if (!results) co_return complain(exception_text(results.error().code));
  Printer out;
  out.line("Records delete operation completed:");
  for (const auto& [partition, start] : *results) {
    out.line(start ? fmt::format("partition: {}\tlow_watermark: {}", partition, *start)
                   : fmt::format("partition: {}\terror: {}", partition,
                                 exception_text(start.error().code)));
  }
  co_return 0;
}

}  // namespace

const Tool delete_records_tool{.name = "kafka-delete-records",
                               .what = "deletes the records of partitions below an offset",
                               .instead = "cairn topic trim TOPIC",
                               .options = delete_records_options,
                               .main_class = "DeleteRecordsCommand",
                               .check = check_delete_records,
                               .run_with_admin = run_delete_records_tool};

}  // namespace cairn::cli::kafka
