// SPDX-License-Identifier: Apache-2.0
#include "produce_arguments.hpp"

#include <tuple>

#include <fmt/format.h>

#include "core/program.hpp"
#include "format.hpp"
#include "positions.hpp"

namespace cairn::cli {
namespace {

Result<std::int64_t> timestamp_in(const std::string& text, WallTime now) {
  std::int64_t ms = 0;
  if (CLI::detail::lexical_cast(as_decimal(text), ms) && !text.empty()) {
    if (ms >= no_timestamp && !resembles_date(ms)) return ms;
    return fail(ErrorCode::invalid_config,
                "a number is in ms since 1970; write a date as 2026-01-31, and an age as -1h");
  }
  if (text == "now") return no_timestamp;
  return parse_time(std::string_view(text).substr(text.starts_with('@') ? 1 : 0), now);
}

void declare_input_forms(CLI::App& command, ProduceArguments& arguments) {
  auto* const json = command.add_flag(
      "--json", arguments.json,
      "Read each line as `cairn consume --json` prints it, with key, value, headers and timestamp");
  for (const char* other : {"--key-separator", "--header-separator", "--key", "--null", "--raw",
                            "--delimiter", "--schema-registry", "--key-form", "--value-form"})
    json->excludes(other);
  command
      .add_flag("--keep-partitions", arguments.keeps_partitions,
                "Send each record to the partition that its JSON names")
      ->needs(json)
      ->excludes("--partition", "--partitioner");
  auto* const whole = command.add_flag(
      "--whole", arguments.whole, "Send the whole input as one record, with its bytes unchanged");
  for (const char* other : {"--json", "--key-separator", "--header-separator", "--delimiter"})
    whole->excludes(other);
  command
      .add_flag("--skip-blank", arguments.skips_blank,
                "Omit empty lines; default: send them as empty records, with a warning")
      ->excludes(whole);
}

}  // namespace

std::expected<ProducePlan, std::string> ProduceArguments::plan(WallTime now) const {
  const auto options = producer.options();
  if (!options) return std::unexpected(options.error().why);
  ProducePlan plan{.delimiter = "", .line = {}, .options = *options};
  plan.line.empty_is_null = empty_is_null;
  const std::tuple<const char*, const std::string&, std::string&> texts[] = {
      {"--delimiter", delimiter, plan.delimiter},
      {"--header-separator", header_separator, plan.line.header_separator},
      {"--key-separator", key_separator, plan.line.key_separator}};
  for (const auto& [name, text, into] : texts) {
    auto meant = unescape(text);
    if (!meant) return std::unexpected(fmt::format("{}: {}", name, meant.error().why));
    into = *std::move(meant);
  }
  if (plan.delimiter.empty())
    return std::unexpected("--delimiter must not be empty; --whole sends the input as one record");
  if (whole) plan.delimiter.clear();
  if (!timestamp) return plan;
  const Result<std::int64_t> ms = timestamp_in(*timestamp, now);
  if (!ms) return std::unexpected(fmt::format("--timestamp: {}", ms.error().why));
  plan.timestamp = *ms;
  return plan;
}

void ProduceArguments::declare(CLI::App& command) {
  command.add_option("TOPIC", topic, "Topic to produce to")->required();
  command.add_option("FILE", file, "File to read; default: standard input");
  command.add_option("-K,--key-separator", key_separator,
                     "Separator between key and value; a line without it has no key");
  command.add_option("--header-separator", header_separator,
                     "Separator that ends the headers (name=value,name=value) at the start of a "
                     "line; a line without it has no headers");
  // CLI11 would take an empty key for an absent one.
  command.add_option_function<std::string>(
      "-k,--key", [this](const std::string& key) { this->key = key; },
      "Use this key for every record");
  command.add_option("-D,--delimiter", delimiter, "Delimiter between records")
      ->capture_default_str();
  command.add_option("-H,--header", headers,
                     "Add a header to every record, as name=value; repeatable");
  command.add_option("-p,--partition", partition, "Send all records to this partition")
      ->check(not_negative);
  command.add_flag("-Z,--null", empty_is_null, "Send empty values as null (tombstones)");
  command.add_option("--rate", rate, "Maximum records per second; default: no limit")
      ->check(positive);
  command.add_flag(
      "--report", report,
      "On exit, print the highest latency and the longest gap between acknowledgements");
  command.add_flag("--raw", raw,
                   "Send the bytes unchanged: keep byte-order marks and carriage returns, and do "
                   "not convert UTF-16");
  command.add_option("--timestamp", timestamp,
                     "Timestamp of every record: ms since the Unix epoch, now, or a time such as "
                     "-1h or '2026-01-31 12:00'; default: now, or with --json the record's own");
  schemas.declare(command);
  producer.declare(command);
  producer.declare_transactions(command);
  declare_input_forms(command, *this);
}

}  // namespace cairn::cli
