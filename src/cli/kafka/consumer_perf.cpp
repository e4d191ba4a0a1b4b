// SPDX-License-Identifier: Apache-2.0
// kafka-consumer-perf-test
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cairn/base/required.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "records/perf.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option consumer_perf_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"topic", Takes::text, "Topic to consume from"},
    {"num-records", Takes::number, "Number of records"},
    other_name("messages", "num-records"),
    {"group", Takes::text, "Consumer group to join"},
    {"command-property", Takes::texts, "Consumer property, such as fetch.max.bytes=1000000"},
    {"command-config", Takes::text, "Consumer properties file"},
    other_name("consumer.config", "command-config"),
    {"fetch-size", Takes::integer, "max.partition.fetch.bytes"},
    {"from-latest", Takes::nothing, "Ignored: the existing records are read"},
    {"hide-header", Takes::nothing, "Do not print the header line"},
    {"timeout", Takes::number, "Ignored: the test stops at the end of the topic"},
    {"print-metrics", Takes::nothing, "Ignored"},
    {"reporting-interval", Takes::number, "Ignored"},
    {"socket-buffer-size", Takes::integer, "Ignored"},
    {"show-detailed-stats", Takes::nothing, "Not supported"},
    {"include", Takes::text, "Not supported: use --topic"},
};

std::string check_consumer_perf(const Given& given) {
  Rules rules(given);
  rules.needs("bootstrap-server").needs("topic").needs("num-records");
  for (const auto* name : {"show-detailed-stats", "include"}) {
    rules.demand(!given.has(name), fmt::format("--{}: cairn does not have it", name));
  }
  return rules.complaint();
}

std::string time_text(WallTime time) {
  const auto second = std::chrono::floor<std::chrono::seconds>(time);
  return fmt::format("{:%Y-%m-%d %H:%M:%S}:{:03}", second, (time - second).count());
}

void print_consumed(const Measured& measured, WallTime began, WallTime ended) {
  constexpr double megabyte = 1024 * 1024;
  const double bytes = static_cast<double>(measured.bytes) / megabyte;
  const auto records = static_cast<double>(measured.records);
  const std::int64_t joined =
      std::chrono::duration_cast<std::chrono::milliseconds>(measured.joined).count();
  const std::int64_t all = std::max<std::int64_t>((ended - began).count(), 1);
  const std::int64_t fetched = std::max<std::int64_t>(all - joined, 1);
  const auto per_second = [](double amount, std::int64_t ms) {
    return amount * 1000 / static_cast<double>(ms);
  };
  say("{}, {}, {:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}\n", time_text(began),
      time_text(ended), bytes, per_second(bytes, all), measured.records, per_second(records, all),
      joined, fetched, per_second(bytes, fetched), per_second(records, fetched));
}

Task<int> run_consumer_perf(Session& session, Given given) {
  Properties over = read_properties(given.texts("command-property"));
  over["bootstrap.servers"] = given.text("bootstrap-server");
  if (given.has("fetch-size")) over["max.partition.fetch.bytes"] = given.text("fetch-size");
  const auto properties =
      co_await load_properties(session, given.text("command-config"), std::move(over));
  if (!properties) co_return complain(properties.error());
  const auto client = co_await client_options(session, *properties);
  if (!client) co_return complain(client.error());
  auto options = consumer_options(*properties);
  if (!options) co_return complain(options.error());
  PerfArguments arguments;
  arguments.topic = given.text("topic");
  arguments.records = static_cast<std::uint64_t>(required(given.number("num-records")));
  arguments.group = given.text("group", options->group_id);
  options->group_id = arguments.group;
  options->offset_reset = client::OffsetReset::earliest;
  options->max_poll_records = 10000;
  if (!given.has("hide-header")) {
    say("start.time, end.time, data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, "
        "rebalance.time.ms, fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n");
  }
  if (const auto reached = co_await await_broker(session, *client); !reached) {
    co_return complain(exception_text(reached.error().code));
  }
  const WallTime began = session.shard.clock().wall();
  const auto measured = co_await measure_consuming(session, arguments, *client, *options);
  if (!measured) co_return complain(exception_text(measured.error().code));
  if (measured->records < arguments.records) {
    complain(
        "WARNING: Exiting before consuming the expected number of records: there are no more.");
  }
  print_consumed(*measured, began, session.shard.clock().wall());
  co_return 0;
}

}  // namespace

const Tool consumer_perf_tool{.name = "kafka-consumer-perf-test",
                              .what = "measures consumer performance",
                              .instead = "cairn perf consume TOPIC",
                              .options = consumer_perf_options,
                              .main_class = "ConsumerPerformance",
                              .check = check_consumer_perf,
                              .run = run_consumer_perf};

}  // namespace cairn::cli::kafka
