// SPDX-License-Identifier: Apache-2.0
// kafka-ready, as in Confluent's images (cub kafka-ready): waits for a number of live brokers.
#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option ready_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port", 'b'},
    {"config", Takes::text, "Client properties file", 'c'},
    {"security-protocol", Takes::text, "PLAINTEXT", 's'},
};

std::string check_ready(const Given& given) {
  const auto& words = given.words();
  Rules rules(given);
  rules.needs("bootstrap-server");
  rules.demand(words.size() == 2 && text::parse_integer(words[0]) && text::parse_integer(words[1]),
               "expected the number of brokers and how many seconds to wait, as 1 60");
  return rules.complaint();
}

Task<int> run_ready(Session& session, Given given) {
  const std::int64_t wanted = required(text::parse_integer(given.words()[0]));
  const std::chrono::seconds timeout(required(text::parse_integer(given.words()[1])));
  Properties over = {{"bootstrap.servers", given.text("bootstrap-server")}};
  if (given.has("security-protocol")) over["security.protocol"] = given.text("security-protocol");
  const auto properties = co_await load_properties(session, given.text("config"), std::move(over));
  if (!properties) co_return complain(properties.error());
  const auto options = co_await client_options(session, *properties);
  if (!options) co_return complain(options.error());
  auto& clock = session.shard.clock();
  const Instant deadline = clock.now() + timeout;
  const auto reached = co_await await_broker(session, *options, timeout);
  client::Admin admin(session.shard, session.network, *options);
  std::size_t live_brokers = 0;
  while (reached && clock.now() < deadline) {
    const auto cluster = co_await admin.describe_cluster();
    live_brokers = cluster ? cluster->brokers.size() : 0;
    if (static_cast<std::int64_t>(live_brokers) >= wanted) break;
    if (!co_await clock.sleep_for(std::chrono::milliseconds(200))) break;
  }
  co_await admin.stop();
  if (static_cast<std::int64_t>(live_brokers) >= wanted) co_return 0;
  co_return complain(fmt::format("Expected {} brokers but found only {}.", wanted, live_brokers));
}

}  // namespace

const Tool kafka_ready_tool{
    .name = "kafka-ready",
    .what = "waits for a number of live brokers: -b HOST:PORT COUNT SECONDS",
    .instead = "cairn cluster health --wait SECONDS",
    .options = ready_options,
    .check = check_ready,
    .run = run_ready};

}  // namespace cairn::cli::kafka
