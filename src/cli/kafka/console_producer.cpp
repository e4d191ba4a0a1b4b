// SPDX-License-Identifier: Apache-2.0
// kafka-console-producer
#include <deque>

#include <fmt/format.h>

#include <cairn/client/producer.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "line_reader.hpp"
#include "records/line_source.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using runtime::Task;

namespace {

constexpr Option producer_options_taken[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    other_name("broker-list", "bootstrap-server"),
    {"topic", Takes::text, "Topic to produce to"},
    {"reader-property", Takes::texts,
     "parse.key, parse.headers, key.separator, null.marker, ignore.error, ... =VALUE"},
    other_name("property", "reader-property"),
    {"reader-config", Takes::text, "Reader properties file"},
    {"command-property", Takes::texts, "Producer property, such as linger.ms=5"},
    other_name("producer-property", "command-property"),
    {"command-config", Takes::text, "Producer properties file"},
    other_name("producer.config", "command-config"),
    {"sync", Takes::nothing, "Wait for each record's acknowledgement before sending the next"},
    {"compression-codec", Takes::maybe, "none, gzip, snappy, lz4 or zstd; without a value gzip"},
    {"request-required-acks", Takes::text, "0, 1 or all"},
    {"batch-size", Takes::integer, "batch.size"},
    other_name("max-partition-memory-bytes", "batch-size"),
    {"max-memory-bytes", Takes::number, "buffer.memory"},
    {"max-block-ms", Takes::number, "max.block.ms"},
    {"timeout", Takes::number, "linger.ms"},
    {"request-timeout-ms", Takes::integer, "request.timeout.ms"},
    {"retry-backoff-ms", Takes::number, "retry.backoff.ms"},
    {"metadata-expiry-ms", Takes::number, "metadata.max.age.ms"},
    {"message-send-max-retries", Takes::integer, "Ignored: delivery.timeout.ms limits retries"},
    {"socket-buffer-size", Takes::integer, "Ignored"},
    {"line-reader", Takes::text, "Only org.apache.kafka.tools.LineMessageReader is supported"},
};

std::string check_console_producer(const Given& given) {
  Rules rules(given);
  rules.needs("topic").needs("bootstrap-server");
  const std::string reader = given.text("line-reader", "LineMessageReader");
  rules.demand(reader.ends_with("LineMessageReader"),
               fmt::format("line-reader {}: cairn has no classes of Java", reader));
  return rules.complaint();
}

/// Dedicated options override --command-property.
Properties producer_properties(const Given& given) {
  Properties properties = read_properties(given.texts("command-property"));
  constexpr std::pair<std::string_view, std::string_view> keys[] = {
      {"request-required-acks", "acks"},
      {"batch-size", "batch.size"},
      {"max-memory-bytes", "buffer.memory"},
      {"max-block-ms", "max.block.ms"},
      {"timeout", "linger.ms"},
      {"request-timeout-ms", "request.timeout.ms"},
      {"retry-backoff-ms", "retry.backoff.ms"},
      {"metadata-expiry-ms", "metadata.max.age.ms"},
  };
  for (const auto& [option, key] : keys) {
    if (given.has(option)) properties[std::string(key)] = given.text(option);
  }
  if (given.has("compression-codec")) {
    properties["compression.type"] = given.text("compression-codec", "gzip");
  }
  properties["bootstrap.servers"] = given.text("bootstrap-server");
  properties.try_emplace("client.id", "console-producer");
  return properties;
}

/// Sends each input line as a record, and prints the error of each record that fails.
class ConsoleProducing {
 public:
  ConsoleProducing(Session& session, Given given, LineReader reader,
                   client::ClientOptions client_options, client::ProducerOptions options)
      : session_(session),
        topic_(given.text("topic")),
        waits_(given.has("sync")),
        reader_(std::move(reader)),
        lines_(session, "\n", options.max_request_size),
        producer_(session.shard, session.network, std::move(client_options), std::move(options)) {}

  Task<int> run();

 private:
  Task<Result<>> send_all();
  Task<Result<>> send(std::string_view line);
  void reap();
  void prompt() const;

  Session& session_;
  std::string topic_;
  bool waits_;
  LineReader reader_;
  LineSource lines_;
  client::Producer producer_;
  std::vector<record::Header> headers_;
  std::deque<client::Delivery> under_way_;
  std::uint64_t number_ = 0;  // the current line number
  std::uint64_t lost_ = 0;
};

Task<int> ConsoleProducing::run() {
  session_.takes_its_time = true;
  const auto sent = co_await send_all();
  const Instant deadline = session_.shard.clock().now() + std::chrono::minutes(2);
  static_cast<void>(co_await producer_.close(deadline));  // reap() reports each record's result
  reap();
  if (!sent) co_return complain(sent.error());
  co_return lost_ == 0 ? 0 : 1;
}

void ConsoleProducing::prompt() const {
  if (session_.input.is_terminal()) say(">");
}

Task<Result<>> ConsoleProducing::send_all() {
  prompt();
  bool more = true;
  while (more && !session_.stop.is_set()) {
    const auto filled = co_await lines_.fill();
    if (session_.stop.is_set()) break;  // the remaining input may be a partial line
    if (!filled) co_return invalid(fmt::format("standard input: {}", filled.error().why));
    more = *filled;
    while (const auto line = lines_.next()) {
      auto done = co_await send(*line);
      if (!done) co_return done;
      prompt();
    }
  }
  co_return Result<>{};
}

Task<Result<>> ConsoleProducing::send(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  client::ProducerRecord record;
  record.topic = topic_;
  headers_.clear();
  CO_TRY(reader_.read(line, ++number_, record, headers_));
  record.headers = headers_;
  auto sent = producer_.try_send(record);
  if (!sent) sent = co_await producer_.send(record);
  if (!*sent) {
    lost_++;
    complain(fmt::format("ERROR Error when sending message to topic {}: {}: {}", topic_,
                         to_string(sent->error().code), sent->error().message()));
    // Continue unless --sync is set: the next line may be smaller, or may find a leader.
    if (waits_) co_return invalid("The record was not sent.");
    co_return Result<>{};
  }
  under_way_.push_back(**std::move(sent));
  if (waits_) static_cast<void>(co_await under_way_.back().wait());
  reap();
  if (waits_ && lost_ > 0) co_return invalid("The record was not delivered.");
  co_return Result<>{};
}

void ConsoleProducing::reap() {
  while (!under_way_.empty() && under_way_.front().settled()) {
    const auto result = under_way_.front().result();
    under_way_.pop_front();
    if (result) continue;
    lost_++;
    complain(fmt::format("ERROR Error when sending message to topic {}: {}: {}", topic_,
                         to_string(result.error().code), result.error().message()));
  }
}

Task<int> run_console_producer(Session& session, Given given) {
  const auto properties =
      co_await load_properties(session, given.text("command-config"), producer_properties(given));
  if (!properties) co_return complain(properties.error());
  const auto reading = co_await load_properties(session, given.text("reader-config"),
                                                read_properties(given.texts("reader-property")));
  if (!reading) co_return complain(reading.error());
  auto reader = LineReader::make(*reading);
  if (!reader) co_return complain(reader.error());
  const auto client_options = co_await kafka::client_options(session, *properties);
  if (!client_options) co_return complain(client_options.error());
  const auto options = producer_options(*properties);
  if (!options) co_return complain(options.error());
  ConsoleProducing producing(session, std::move(given), *std::move(reader), *client_options,
                             *options);
  co_return co_await producing.run();
}

}  // namespace

const Tool console_producer_tool{.name = "kafka-console-producer",
                                 .what = "sends the lines of standard input",
                                 .instead = "cairn produce TOPIC",
                                 .options = producer_options_taken,
                                 .main_class = "ConsoleProducer",
                                 .check = check_console_producer,
                                 .run = run_console_producer};

}  // namespace cairn::cli::kafka
