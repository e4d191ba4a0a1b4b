// SPDX-License-Identifier: Apache-2.0
// kafka-producer-perf-test
#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/base/required.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "core/text_file.hpp"
#include "exceptions.hpp"
#include "records/perf.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option producer_perf_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"topic", Takes::text, "Topic to produce to"},
    {"num-records", Takes::number, "Number of records"},
    {"record-size", Takes::integer, "Record size in bytes"},
    {"throughput", Takes::text, "Maximum records per second; -1: no limit"},
    {"command-property", Takes::many, "Producer properties, such as acks=1 linger.ms=10"},
    other_name("producer-props", "command-property"),
    {"command-config", Takes::text, "Producer properties file"},
    other_name("producer.config", "command-config"),
    {"print-metrics", Takes::nothing, "Ignored"},
    {"reporting-interval", Takes::number, "Ignored: progress is shown on a terminal"},
    {"payload-file", Takes::text, "File with the values, which are chosen at random"},
    {"payload-delimiter", Takes::text, "Regular expression between the values; default: a newline"},
    {"payload-monotonic", Takes::nothing, "Not supported"},
    {"transactional-id", Takes::text, "Not supported: see cairn produce --transactional-id"},
    {"transaction-duration-ms", Takes::number, "Not supported"},
};

std::string check_producer_perf(const Given& given) {
  Rules rules(given);
  rules.needs("topic").needs("num-records").needs("throughput");
  for (const auto* name : {"payload-monotonic", "transactional-id", "transaction-duration-ms"}) {
    rules.demand(!given.has(name), fmt::format("--{}: cairn does not have it", name));
  }
  rules.demand((given.number("record-size").value_or(0) > 0) != given.has("payload-file"),
               "one of the arguments --record-size --payload-file --payload-monotonic is required");
  rules.demand(given.number("num-records").value_or(1) > 0,
               "--num-records should be greater than 0");
  return rules.complaint();
}

double milliseconds_of(Duration time) {
  return std::chrono::duration<double, std::milli>(time).count();
}

void print_produced(const Measured& measured) {
  const double seconds = std::max(to_seconds(measured.took), 1e-9);
  constexpr double megabyte = 1024 * 1024;
  const auto& latencies = measured.latencies;
  std::string line = fmt::format(
      "{} records sent, {:f} records/sec ({:.2f} MB/sec), {:.2f} ms avg latency, {:.2f} ms max "
      "latency",
      measured.records, static_cast<double>(measured.records) / seconds,
      static_cast<double>(measured.bytes) / megabyte / seconds, milliseconds_of(latencies.mean()),
      milliseconds_of(latencies.largest()));
  constexpr std::pair<const char*, double> shares[] = {
      {"50th", 0.5}, {"95th", 0.95}, {"99th", 0.99}, {"99.9th", 0.999}};
  for (const auto& [name, share] : shares) {
    line += fmt::format(", {:.0f} ms {}", milliseconds_of(latencies.percentile(share)), name);
  }
  say("{}.\n", line);
}

Task<Result<std::vector<std::string>>> read_payloads(Session& session, Given given) {
  const std::string file = given.text("payload-file");
  CO_TRY(const std::string text, co_await read_text_file(session, file));
  const re2::RE2 delimiter(given.text("payload-delimiter", "\n"), re2::RE2::Quiet);
  if (!delimiter.ok() || re2::RE2::FullMatch("", delimiter)) {
    co_return invalid("--payload-delimiter: expected a regular expression that is never empty");
  }
  std::vector<std::string> payloads;
  for (std::size_t from = 0; from < text.size();) {
    re2::StringPiece found(text.data() + text.size(), 0);
    (void)delimiter.Match(text, from, text.size(), re2::RE2::UNANCHORED, &found, 1);
    const auto end = static_cast<std::size_t>(found.data() - text.data());
    payloads.push_back(text.substr(from, end - from));
    from = std::max(end + found.size(), from + 1);
  }
  if (payloads.empty()) co_return invalid(fmt::format("{} is empty", file));
  say("Reading payloads from: {}\nNumber of messages read: {}\n", file, payloads.size());
  co_return payloads;
}

Task<int> run_producer_perf(Session& session, Given given) {
  Properties over = read_properties(given.texts("command-property"));
  if (given.has("bootstrap-server")) over["bootstrap.servers"] = given.text("bootstrap-server");
  const auto properties =
      co_await load_properties(session, given.text("command-config"), std::move(over));
  if (!properties) co_return complain(properties.error());
  const auto client = co_await client_options(session, *properties);
  if (!client) co_return complain(client.error());
  const auto options = producer_options(*properties);
  if (!options) co_return complain(options.error());
  PerfArguments arguments;
  arguments.topic = given.text("topic");
  arguments.records = static_cast<std::uint64_t>(required(given.number("num-records")));
  arguments.size = static_cast<std::size_t>(given.number("record-size").value_or(0));
  if (given.has("payload-file")) {
    auto payloads = co_await read_payloads(session, given);
    if (!payloads) co_return complain(payloads.error());
    arguments.payloads = *std::move(payloads);
  }
  arguments.rate = std::max(std::strtod(given.text("throughput").c_str(), nullptr), 0.0);
  if (const auto reached = co_await await_broker(session, *client); !reached) {
    co_return complain(exception_text(reached.error().code));
  }
  const auto measured = co_await measure_producing(session, {}, arguments, *client, *options);
  if (!measured) co_return complain(exception_text(measured.error().code));
  print_produced(*measured);
  if (measured->failed == 0) co_return 0;
  co_return complain(
      fmt::format("{} records were not delivered: {}", measured->failed,
                  exception_text(required(measured->why).code, required(measured->why).message())));
}

}  // namespace

const Tool producer_perf_tool{.name = "kafka-producer-perf-test",
                              .what = "measures producer performance",
                              .instead = "cairn perf produce TOPIC",
                              .options = producer_perf_options,
                              .main_class = "ProducerPerformance",
                              .check = check_producer_perf,
                              .run = run_producer_perf};

}  // namespace cairn::cli::kafka
