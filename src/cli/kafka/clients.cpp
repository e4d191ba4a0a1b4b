// SPDX-License-Identifier: Apache-2.0
#include "clients.hpp"

#include <algorithm>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/text.hpp>
#include <cairn/client/producer.hpp>
#include <cairn/client/security.hpp>
#include <cairn/config/settings.hpp>
#include <cairn/protocol/messages/metadata.hpp>
#include <cairn/protocol/messages/sasl_handshake.hpp>

#include "client_logins.hpp"
#include "core/text_file.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

/// Copies the properties that are set into options, and keeps the first error.
class PropertyReader {
 public:
  /// Java's clients trim every value.
  explicit PropertyReader(const Properties& properties) {
    for (const auto& [key, value] : properties) properties_.emplace(key, text::trim(value));
  }

  void time(std::string_view key, Duration& into) {
    if (const auto ms = number(key)) into = std::chrono::milliseconds(*ms);
  }
  template <class Number>
  void number(std::string_view key, Number& into) {
    if (const auto value = number(key)) into = static_cast<Number>(*value);
  }
  template <class Choice>
  void choice(std::string_view key, Choice& into,
              std::initializer_list<std::pair<std::string_view, Choice>> choices) {
    const std::string* text = find(key);
    if (!text) return;
    const auto found = std::ranges::find(choices, CLI::detail::to_lower(*text),
                                         &std::pair<std::string_view, Choice>::first);
    if (found == choices.end()) return refuse(key, *text);
    into = found->second;
  }
  void flag(std::string_view key, bool& into) {
    choice(key, into, {{"true", true}, {"false", false}});
  }
  const std::string* find(std::string_view key) const {
    const auto found = properties_.find(key);
    return found == properties_.end() ? nullptr : &found->second;
  }
  void refuse(std::string_view key, std::string_view value) {
    if (complaint_.empty()) {
      complaint_ = fmt::format("Invalid value {} for configuration {}", value, key);
    }
  }
  template <class Options>
  Result<Options> result(Options options) const {
    if (!complaint_.empty()) return invalid(complaint_);
    return options;
  }

 private:
  /// Clamps to 32 bits, because users write Long.MAX_VALUE for "never".
  std::optional<std::int64_t> number(std::string_view key) {
    const std::string* text = find(key);
    if (!text) return std::nullopt;
    const std::int64_t value = text::number<std::int64_t>(*text).value_or(-1);
    if (value < 0) {
      refuse(key, *text);
      return std::nullopt;
    }
    return std::min<std::int64_t>(value, std::numeric_limits<std::int32_t>::max());
  }

  Properties properties_;
  std::string complaint_;
};

/// The client options without TLS and SASL.
Result<client::ClientOptions> plain_options(const Properties& properties) {
  client::ClientOptions options;
  PropertyReader read(properties);
  const std::string* bootstrap = read.find("bootstrap.servers");
  if (!bootstrap) return invalid("--bootstrap-server must be specified");
  auto addresses = client::parse_bootstrap(*bootstrap);
  if (!addresses) {
    return invalid(
        fmt::format("Invalid url in bootstrap.servers: {}: {}", *bootstrap, addresses.error().why));
  }
  options.bootstrap = *std::move(addresses);
  return tuned_options(properties, std::move(options));
}

}  // namespace

Result<client::ClientOptions> tuned_options(const Properties& properties,
                                            client::ClientOptions options) {
  PropertyReader read(properties);
  if (const std::string* id = read.find("client.id")) options.client_id = *id;
  read.time("request.timeout.ms", options.request_timeout);
  read.time("default.api.timeout.ms", options.api_timeout);
  read.time("retry.backoff.ms", options.retry_backoff);
  read.time("retry.backoff.max.ms", options.retry_backoff_max);
  read.time("metadata.max.age.ms", options.metadata_max_age);
  options.retry_backoff_max = std::max(options.retry_backoff_max, options.retry_backoff);
  return read.result(std::move(options));
}

int complain(std::string_view why) {
  std::fflush(stdout);
  fmt::print(stderr, "{}\n", why);
  return 1;
}

Properties read_properties(const std::vector<std::string>& texts) {
  Properties properties;
  for (const std::string& text : texts) {
    const auto equals = text.find('=');
    properties[text.substr(0, equals)] = equals == std::string::npos ? "" : text.substr(equals + 1);
  }
  return properties;
}

bool is_true(std::string_view text) {
  return std::ranges::equal(text::trim(text), std::string_view("true"), {}, [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
}

Task<Result<Properties>> load_properties(Session& session, std::string file, Properties over) {
  if (file.empty()) co_return over;
  CO_TRY(const auto text, co_await read_text_file(session, file));
  config::Problems problems;
  auto settings = config::parse_properties(text, file, problems);
  std::ranges::reverse(settings);  // as in Java, the last line of a repeated key counts
  for (auto& setting : settings) {
    over.try_emplace(std::move(setting.key), std::move(setting.value));
  }
  if (!problems.empty()) co_return invalid(problems.front());
  co_return over;
}

Task<Result<client::ClientOptions>> client_options(Session& session, Properties properties) {
  Result<client::ClientOptions> options = plain_options(properties);
  if (!options) co_return options;
  CO_TRY(auto security, co_await take_security(session, properties));
  options->security = std::move(security);
  co_return options;
}

Task<Result<transport::ConnectionSecurity>> take_security(Session& session,
                                                          Properties& properties) {
  CO_TRY(properties, co_await complete_logins(session, std::move(properties)));
  const auto used = std::make_shared<std::set<std::string>>();
  auto property = [all = properties, used](std::string_view key) {
    used->emplace(key);
    const auto found = all.find(key);
    return found == all.end() ? std::nullopt : std::optional(found->second);
  };
  auto security = co_await client::load_security(session.disk, std::move(property));
  if (!security) co_return invalid(security.error());
  // The type of a store is detected from its content.
  if (security->tls != nullptr) used->insert({"ssl.keystore.type", "ssl.truststore.type"});
  std::erase_if(properties, [&](const auto& one) {
    return used->contains(one.first) || one.first.starts_with("config.providers");
  });
  co_return *std::move(security);
}

Result<client::ProducerOptions> producer_options(const Properties& properties,
                                                 client::ProducerOptions options) {
  using client::Acks;
  using client::PartitionerKind;
  PropertyReader read(properties);
  read.choice<Acks>(
      "acks", options.acks,
      {{"0", Acks::none}, {"1", Acks::leader}, {"all", Acks::all}, {"-1", Acks::all}});
  options.idempotent = options.idempotent && options.acks == Acks::all;
  read.flag("enable.idempotence", options.idempotent);
  read.time("linger.ms", options.linger);
  read.time("max.block.ms", options.max_block);
  read.time("delivery.timeout.ms", options.delivery_timeout);
  read.time("transaction.timeout.ms", options.transaction_timeout);
  read.number("batch.size", options.batch_size);
  read.number("buffer.memory", options.buffer_memory);
  read.number("max.request.size", options.max_request_size);
  read.number("max.in.flight.requests.per.connection", options.max_in_flight);
  if (const std::string* codec = read.find("compression.type")) {
    const auto known = record::parse_codec(*codec);
    if (!known) read.refuse("compression.type", *codec);
    options.codec = known.value_or(options.codec);
  }
  if (const std::string* name = read.find("partitioner.class")) {
    if (!name->ends_with("RoundRobinPartitioner")) read.refuse("partitioner.class", *name);
    options.partitioner = PartitionerKind::round_robin;
  }
  if (const std::string* id = read.find("transactional.id")) {
    return invalid(fmt::format("transactional.id={}: cairn's producer has no transactions", *id));
  }
  if (const auto good = client::Producer::check(options); !good) {
    return std::unexpected(good.error());
  }
  return read.result(std::move(options));
}

Result<client::ConsumerOptions> consumer_options(const Properties& properties,
                                                 client::ConsumerOptions options) {
  using client::Isolation;
  using client::OffsetReset;
  PropertyReader read(properties);
  read.choice<OffsetReset>("auto.offset.reset", options.offset_reset,
                           {{"earliest", OffsetReset::earliest},
                            {"latest", OffsetReset::latest},
                            {"none", OffsetReset::none}});
  read.choice<Isolation>("isolation.level", options.isolation,
                         {{"read_uncommitted", Isolation::read_uncommitted},
                          {"read_committed", Isolation::read_committed}});
  read.number("fetch.min.bytes", options.fetch_min_bytes);
  read.time("fetch.max.wait.ms", options.fetch_max_wait);
  read.number("fetch.max.bytes", options.fetch_max_bytes);
  read.number("max.partition.fetch.bytes", options.max_partition_fetch_bytes);
  read.number("max.poll.records", options.max_poll_records);
  read.flag("check.crcs", options.check_crcs);
  if (const std::string* rack = read.find("client.rack")) options.rack = *rack;
  if (const std::string* group = read.find("group.id")) options.group_id = *group;
  if (const std::string* id = read.find("group.instance.id")) options.group_instance_id = *id;
  read.choice<client::GroupProtocol>(
      "group.protocol", options.group_protocol,
      {{"classic", client::GroupProtocol::classic}, {"consumer", client::GroupProtocol::consumer}});
  if (const std::string* name = read.find("group.remote.assignor")) options.remote_assignor = *name;
  read.time("session.timeout.ms", options.session_timeout);
  read.time("heartbeat.interval.ms", options.heartbeat_interval);
  read.time("max.poll.interval.ms", options.max_poll_interval);
  read.flag("enable.auto.commit", options.auto_commit);
  read.time("auto.commit.interval.ms", options.auto_commit_interval);
  return read.result(std::move(options));
}

Task<Result<>> check_login(client::Cluster& cluster) {
  const transport::ConnectionSecurity& security = cluster.options().security;
  if (security.login) co_return Result<>{};
  const Instant deadline =
      std::min(cluster.api_deadline(), cluster.now() + std::chrono::seconds(1));
  protocol::MetadataRequest metadata;
  metadata.topics.emplace();
  const auto served = co_await cluster.call_any(std::move(metadata), deadline);
  if (code_of(served) != ErrorCode::network_exception) co_return Result<>{};
  const auto offered = co_await cluster.call_any(protocol::SaslHandshakeRequest{}, deadline);
  if (!offered || offered->error_code != ErrorCode::unsupported_sasl_mechanism)
    co_return Result<>{};
  co_return fail(ErrorCode::sasl_authentication_failed, "the listener requires SASL",
                 fmt::format("the listener requires SASL: set security.protocol={}, "
                             "sasl.mechanism ({}) and sasl.jaas.config",
                             security.tls == nullptr ? "SASL_PLAINTEXT" : "SASL_SSL",
                             fmt::join(offered->mechanisms, " or ")));
}

Task<Result<>> await_broker(Session& session, client::ClientOptions options,
                            std::optional<Duration> timeout) {
  const auto first = options.bootstrap.front();
  client::Cluster cluster(session.shard, session.network, std::move(options));
  const Instant deadline = timeout ? cluster.now() + *timeout : cluster.api_deadline();
  client::Backoff backoff(cluster.options());
  Result<> outcome;
  for (bool has_warned = false, again = true; again;) {
    const auto reached = co_await cluster.any_peer(cluster.call_deadline());
    again = !reached && !session.stop.is_set();
    if (again) again = co_await cluster.pause(backoff, deadline);
    if (!reached && !again) outcome = std::unexpected(reached.error());
    if (!again || std::exchange(has_warned, true)) continue;
    complain(fmt::format("WARN Connection to {} could not be established: {}. Trying on.",
                         to_string(first), reached.error().message()));
  }
  if (outcome) outcome = co_await check_login(cluster);
  co_await cluster.stop();
  co_return outcome;
}

}  // namespace cairn::cli::kafka
