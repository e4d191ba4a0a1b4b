// SPDX-License-Identifier: Apache-2.0
// cairn produce TOPIC [FILE]
#include <algorithm>
#include <deque>
#include <expected>
#include <tuple>

#include <fmt/format.h>

#include <cairn/client/producer.hpp>

#include "core/diagnosis.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "format.hpp"
#include "kafka/clients.hpp"
#include "line_format.hpp"
#include "line_source.hpp"
#include "produce_outcome.hpp"
#include "producer_arguments.hpp"
#include "transaction/transactions.hpp"
#include "with_schemas.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

struct ProduceArguments {
  std::string topic;
  std::string file;
  std::string header_separator;
  std::string key_separator;
  std::optional<std::string> key;
  std::string delimiter = "\\n";
  std::vector<std::string> headers;
  std::optional<std::int32_t> partition;
  bool empty_is_null = false;
  bool raw = false;
  double rate = 0;
  bool report = false;
  std::optional<std::int64_t> timestamp;
  ProducerArguments producer;
  EncodingArguments schemas;

  bool from_standard_input() const { return file.empty() || file == "-"; }
  std::string separators() const {
    const bool both = !header_separator.empty() && !key_separator.empty();
    return "'" + header_separator + (both ? "' or '" : "") + key_separator + "'";
  }
  std::string source() const { return from_standard_input() ? "standard input" : file; }
};

/// What a command line that makes sense comes to.
struct ProducePlan {
  std::string delimiter;
  LineFormat line;
  client::ProducerOptions options;
  std::optional<RecordEncoding> encoding = {};
};

/// Else why it makes none.
std::expected<ProducePlan, std::string> plan_of(const ProduceArguments& arguments) {
  const auto options = arguments.producer.options();
  if (!options) return std::unexpected(options.error().why);
  ProducePlan plan{.delimiter = "", .line = {}, .options = *options};
  plan.line.empty_is_null = arguments.empty_is_null;
  const std::tuple<const char*, const std::string&, std::string&> texts[] = {
      {"--delimiter", arguments.delimiter, plan.delimiter},
      {"--header-separator", arguments.header_separator, plan.line.header_separator},
      {"--key-separator", arguments.key_separator, plan.line.key_separator}};
  for (const auto& [name, text, into] : texts) {
    auto meant = unescape(text);
    if (!meant) return std::unexpected(fmt::format("{}: {}", name, meant.error().why));
    into = *std::move(meant);
  }
  if (plan.delimiter.empty()) return std::unexpected("--delimiter must not be empty");
  return plan;
}

constexpr const char* larger_requests = "; raise --max-request-size to allow it";
constexpr const char* larger_batches = "; see the topic's max.message.bytes";

/// Reads lines, sends them as records, counts what became of them.
class Producing {
 public:
  Producing(Session& session, Globals globals, ProduceArguments arguments, ProducePlan plan,
            client::ClientOptions client_options)
      : session_(session),
        globals_(std::move(globals)),
        arguments_(std::move(arguments)),
        format_(std::move(plan.line)),
        encoding_(std::move(plan.encoding)),
        lines_(session, std::move(plan.delimiter), plan.options.max_request_size,
               arguments_.raw ? Reading::raw : Reading::text),
        producer_(session.shard, session.network, std::move(client_options),
                  std::move(plan.options)),
        transactions_(producer_, arguments_.producer),
        // Somebody who types would find it in his line.
        progress_(globals_.errors_go_to_terminal && !is_typed()),
        tasks_(session.shard.context()) {}

  Task<int> run();

 private:
  bool is_typed() const { return arguments_.from_standard_input() && session_.input.is_terminal(); }
  Task<Result<>> send_all();
  Task<Result<>> send(std::string_view line);
  Task<bool> keep_pace();
  void reap();
  void print_unreadable(const Error& why) const;
  std::uint64_t missed() const { return refused_.records + unanswered_.records; }
  void print_missed();
  Task<> tell_of_missed();
  Task<> show_progress();
  Task<> explain_delay();
  Task<> explain_silence();
  Task<> await_answers();
  Task<> flush_all();
  std::optional<Instant> waits_since() const;
  int conclude(Result<> sent, const Result<>& committed);

  Session& session_;
  Globals globals_;
  ProduceArguments arguments_;
  LineFormat format_;
  std::optional<RecordEncoding> encoding_;
  LineSource lines_;
  client::Producer producer_;
  Transactions transactions_;
  Progress progress_;
  std::vector<record::Header> headers_;  // those of every record, then the line's own
  struct UnderWay {
    client::Delivery delivery;
    Instant sent;
    std::uint64_t number;
  };
  std::deque<UnderWay> under_way_;
  Waits waits_;
  std::uint64_t sent_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t without_separator_ = 0;
  Missed refused_;
  Missed unanswered_;
  std::pair<std::uint64_t, std::uint64_t> told_;  // so many were missed, of so many
  bool unreadable_ = false;                       // the input
  bool read_all_ = false;
  std::optional<Instant> blocked_since_;  // the next record waits for the cluster's word, or room
  runtime::Latch all_settled_;
  Instant began_{};
  runtime::TaskGroup tasks_;
};

Task<int> Producing::run() {
  began_ = session_.shard.clock().now();
  const auto opened = co_await lines_.open(arguments_.file);
  if (!opened) {
    print_unreadable(opened.error());
    static_cast<void>(co_await producer_.close(began_));  // it has nothing
    co_return 1;
  }
  for (const auto& text : arguments_.headers) headers_.push_back(read_header(text));
  if (is_typed()) fmt::print(stderr, "type one record per line; press Ctrl-D to finish\n");
  if (progress_.is_on()) tasks_.spawn(show_progress());
  tasks_.spawn(tell_of_missed());
  tasks_.spawn(explain_delay());
  tasks_.spawn(explain_silence());
  session_.takes_its_time = true;
  const auto sent = co_await send_all();
  co_await await_answers();
  Result<> committed;
  if (all_settled_.is_set()) committed = co_await transactions_.end(sent);
  // Each record's fate is in under_way_.
  const Duration patience = std::chrono::seconds(transactions_.not_committed() > 0 ? 5 : 0);
  static_cast<void>(co_await producer_.close(session_.shard.clock().now() + patience));
  tasks_.cancel();
  co_await tasks_.join();
  co_return conclude(sent, committed);
}

int Producing::conclude(Result<> sent, const Result<>& committed) {
  reap();
  progress_.clear();
  const bool stopped = session_.stop.is_set() && !read_all_;
  if (stopped) {
    fmt::print(stderr, "cairn: stopped before the end of the input, with {} records delivered\n",
               delivered_);
  } else if (!sent) {
    if (unreadable_) {
      print_unreadable(sent.error());
    } else {
      report(globals_, "produce to " + arguments_.topic, sent.error());
    }
    fmt::print(stderr, "  Stopped reading after record {}.\n", sent_);
  }
  print_missed();
  if (without_separator_ > 0) {
    fmt::print(stderr,
               "cairn: {} of {} lines had no separator {} and were sent without that key or those "
               "headers\n",
               without_separator_, sent_, arguments_.separators());
  }
  if (transactions_.not_committed() > 0) {
    const bool is_news = sent && !committed;
    fmt::print(stderr, "cairn: the last transaction ({} records) was not committed{}{}\n",
               transactions_.not_committed(), is_news ? ": " : "",
               is_news ? committed.error().message() : "");
  }
  const bool done = sent && committed && !stopped && delivered_ == sent_;
  if (done && (globals_.errors_go_to_terminal || arguments_.report)) {
    fmt::print(stderr, "produced {} records to {}\n", delivered_, arguments_.topic);
  }
  if (arguments_.report && delivered_ > 0) fmt::print(stderr, "{}\n", waits_.text());
  return done ? 0 : 1;
}

/// Asked to stop it reads no more, but sends what it has read: nobody reads that from a pipe again.
Task<Result<>> Producing::send_all() {
  while (true) {
    while (const auto line = lines_.next()) {
      if (arguments_.rate > 0 && !co_await keep_pace()) break;
      CO_TRY(co_await send(*line));
    }
    if (session_.stop.is_set()) break;
    const auto more = co_await lines_.fill();
    if (more && *more) continue;
    if (session_.stop.is_set()) break;  // what is left may be half a line
    unreadable_ = !more;
    if (!more) co_return std::unexpected(more.error());
    while (const auto last = lines_.next()) {  // several where carriage returns end them
      if (arguments_.rate > 0 && !co_await keep_pace()) co_return Result<>{};
      CO_TRY(co_await send(*last));
    }
    read_all_ = true;
    break;
  }
  co_return Result<>{};
}

Task<Result<>> Producing::send(std::string_view line) {
  client::ProducerRecord record;
  record.topic = arguments_.topic;
  if (arguments_.partition) record.partition = PartitionIndex(*arguments_.partition);
  if (arguments_.timestamp) record.timestamp = *arguments_.timestamp;
  if (arguments_.key) record.key = as_bytes(*arguments_.key);
  CO_TRY(co_await transactions_.make_room());
  headers_.resize(arguments_.headers.size());
  if (lines_.is_whole(line)) {
    if (!format_.read(line, record, headers_)) without_separator_++;
    if (const Result<> fits = encoding_ ? encoding_->encode(record) : Result<>(); !fits) {
      co_return fail(ErrorCode::invalid_record, "a record does not fit its schema or form",
                     fmt::format("line {} of {}: {}", sent_ + 1, arguments_.source(),
                                 printable(fits.error().message())));
    }
  } else {
    record.value = as_bytes(line);  // to be refused
  }
  record.headers = headers_;
  sent_++;
  auto sent = producer_.try_send(record);
  if (!sent) {
    blocked_since_ = session_.shard.clock().now();
    sent = co_await producer_.send(record);
    blocked_since_.reset();
  }
  if (!*sent) {
    const Error error = sent->error();
    refused_.add(error, sent_, larger_requests);
    const bool others_count = !arguments_.producer.transactional_id;
    if (error.code == ErrorCode::message_too_large && others_count) co_return Result<>{};
    co_return std::unexpected(error);
  }
  under_way_.push_back({**std::move(sent), session_.shard.clock().now(), sent_});
  if (sent_ % 1024 == 0) reap();
  co_return Result<>{};
}

/// False once it is asked to stop: what is left would take its time.
Task<bool> Producing::keep_pace() {
  const auto due = began_ + duration_of(static_cast<double>(sent_) / arguments_.rate);
  if (due > session_.shard.clock().now()) {
    co_await session_.stop.wait_until(session_.shard.clock(), due);
  }
  co_return !session_.stop.is_set();
}

void Producing::reap() {
  while (!under_way_.empty() && under_way_.front().delivery.settled()) {
    const auto& [delivery, sent, place] = under_way_.front();
    const auto result = delivery.result();
    const std::uint64_t number = place;
    if (result && arguments_.report) waits_.note(sent, delivery.settled_at());
    under_way_.pop_front();
    if (result) {
      delivered_++;
      continue;
    }
    const ErrorCode code = result.error().code;
    const bool unanswered = is_retriable(code) || code == ErrorCode::unknown_server_error;
    (unanswered ? unanswered_ : refused_).add(result.error(), number, larger_batches);
  }
}

void Producing::print_unreadable(const Error& why) const {
  fmt::print(stderr, "cairn: cannot read {}: {}\n", arguments_.source(), why.why);
}

void Producing::print_missed() {
  const std::pair now(missed(), sent_);
  if (std::exchange(told_, now) == now) return;
  refused_.print(sent_, "not delivered");
  unanswered_.print(sent_, "not acknowledged, and may have been written");
}

/// The input may never end.
Task<> Producing::tell_of_missed() {
  auto& clock = session_.shard.clock();
  while (co_await clock.sleep_for(std::chrono::seconds(1))) {
    reap();
    if (missed() == told_.first) continue;
    progress_.clear();
    print_missed();
    co_await clock.sleep_for(std::chrono::seconds(9));
  }
}

Task<> Producing::show_progress() {
  auto& clock = session_.shard.clock();
  while (co_await clock.sleep_for(std::chrono::milliseconds(200))) {
    reap();
    const double seconds = to_seconds(clock.now() - began_);
    const auto bytes = static_cast<double>(lines_.bytes_read());
    std::string share;
    if (lines_.total_bytes() > 0) {
      share = fmt::format("  {:.0f}%", 100 * bytes / static_cast<double>(lines_.total_bytes()));
    }
    progress_.show(clock.now(),
                   fmt::format("{} records  {}  {}/s{}", delivered_, human_bytes(bytes),
                               human_bytes(bytes / seconds), share));
  }
}

Task<> Producing::flush_all() {
  static_cast<void>(co_await producer_.flush());
  all_settled_.set();
}

/// Until every record is settled, or none was for as long as --timeout says.
Task<> Producing::await_answers() {
  auto& clock = session_.shard.clock();
  const Duration patience = globals_.client_options().api_timeout;
  tasks_.spawn(flush_all());
  for (std::uint64_t before = 0; !all_settled_.is_set();) {
    reap();
    before = delivered_ + missed();
    if (co_await all_settled_.wait_until(clock, clock.now() + patience)) break;
    reap();
    if (delivered_ + missed() == before || co_await runtime::cancelled()) break;
  }
}

/// The oldest record that has no answer, or no place to wait for one.
std::optional<Instant> Producing::waits_since() const {
  return under_way_.empty() ? blocked_since_ : std::optional(under_way_.front().sent);
}

/// An answer takes milliseconds as a rule. Says once in each such time what keeps it.
Task<> Producing::explain_silence() {
  constexpr Duration long_time = std::chrono::seconds(3);
  auto& clock = session_.shard.clock();
  bool told = false;
  while (co_await clock.sleep_for(std::chrono::milliseconds(250))) {
    reap();
    const auto since = waits_since();
    const bool waits = since && clock.now() - *since >= long_time;
    if (!waits || std::exchange(told, true)) {
      told = told && waits;
      continue;
    }
    const std::string why = co_await why_unacknowledged(session_, globals_, arguments_.topic);
    if (why.empty() || !waits_since() || co_await runtime::cancelled()) continue;
    progress_.clear();
    fmt::print(stderr, "cairn: still waiting: {}\n", why);
  }
}

/// Why it does not end at once when it is asked to.
Task<> Producing::explain_delay() {
  if (!co_await session_.stop.wait()) co_return;
  if (!co_await session_.shard.clock().sleep_for(std::chrono::seconds(1))) co_return;
  reap();
  progress_.clear();
  fmt::print(
      stderr,
      "cairn: waiting until {} records are acknowledged; interrupt again to exit immediately\n",
      sent_ - delivered_ - missed());
}

Task<int> produce(Session& session, Globals globals, ProduceArguments arguments, ProducePlan plan) {
  const auto client_options = globals.client_options();
  plan.options.max_block = client_options.api_timeout;
  auto options = kafka::producer_options(globals.properties, plan.options);
  if (!options) co_return refuse(options.error().message());
  plan.options = *std::move(options);
  if (arguments.schemas.is_needed()) {
    Result<std::unique_ptr<registry::Registry>> registry;
    if (!arguments.schemas.url.empty())
      registry = open_registry(session, globals, arguments.schemas.url);
    if (!registry) co_return refuse(registry.error().message());
    auto encoding =
        co_await RecordEncoding::create(registry->get(), arguments.schemas, arguments.topic);
    if (!encoding) {
      fmt::print(stderr, "cairn: cannot encode with {}\n", printable(encoding.error().message()));
      co_return 1;
    }
    plan.encoding = *std::move(encoding);
  }
  Producing producing(session, std::move(globals), std::move(arguments), std::move(plan),
                      client_options);
  co_return co_await producing.run();
}

}  // namespace

void add_produce(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ProduceArguments>();
  auto* command =
      add_command(app, "produce", "Produce one record per line of a file or of standard input",
                  "cairn produce orders orders.txt --key-separator : -z zstd");
  command->add_option("TOPIC", arguments->topic, "Topic to produce to")->required();
  command->add_option("FILE", arguments->file, "File to read; default: standard input");
  command->add_option("-K,--key-separator", arguments->key_separator,
                      "Separator between key and value; a line without it has no key");
  command->add_option("--header-separator", arguments->header_separator,
                      "Separator that ends the headers (name=value,name=value) at the start of a "
                      "line; a line without it has no headers");
  // CLI11 would take an empty key for an absent one.
  command->add_option_function<std::string>(
      "-k,--key", [arguments](const std::string& key) { arguments->key = key; },
      "Use this key for every record");
  command->add_option("-D,--delimiter", arguments->delimiter, "Delimiter between records")
      ->capture_default_str();
  command->add_option("-H,--header", arguments->headers,
                      "Add a header to every record, as name=value; repeatable");
  command->add_option("-p,--partition", arguments->partition, "Send all records to this partition")
      ->check(not_negative);
  command->add_flag("-Z,--null", arguments->empty_is_null,
                    "Send empty values as null (tombstones)");
  command->add_option("--rate", arguments->rate, "Maximum records per second; default: no limit")
      ->check(positive);
  command->add_flag(
      "--report", arguments->report,
      "On exit, print the highest latency and the longest gap between acknowledgements");
  command->add_flag("--raw", arguments->raw,
                    "Send the bytes unchanged: keep byte-order marks and carriage returns, and do "
                    "not convert UTF-16");
  command->add_option("--timestamp", arguments->timestamp,
                      "Timestamp of every record, in ms since the Unix epoch; default: now");
  arguments->schemas.declare(*command);
  arguments->producer.declare(*command);
  arguments->producer.declare_transactions(*command);
  command->callback([&program, arguments] {
    auto plan = plan_of(*arguments);
    if (!plan) {
      program.refusal = plan.error();
      return;
    }
    program.chosen = [&program, arguments, plan = *plan](Session& session) {
      return produce(session, program.globals, *arguments, plan);
    };
  });
}

}  // namespace cairn::cli
