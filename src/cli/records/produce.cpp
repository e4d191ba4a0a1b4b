// SPDX-License-Identifier: Apache-2.0
// cairn produce TOPIC [FILE]
#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include <cairn/client/producer.hpp>

#include "core/diagnosis.hpp"
#include "core/name_hints.hpp"
#include "core/output.hpp"
#include "core/program.hpp"
#include "kafka/clients.hpp"
#include "line_source.hpp"
#include "produce_input.hpp"
#include "produce_outcome.hpp"
#include "transaction/transactions.hpp"
#include "with_schemas.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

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
        transaction_timeout_(plan.options.transaction_timeout),
        lines_(session, plan.delimiter,
               ProduceInput::longest_line(arguments_, plan.options.max_request_size),
               arguments_.raw || arguments_.whole ? Reading::raw : Reading::text),
        producer_(session.shard, session.network, std::move(client_options), plan.options),
        input_(arguments_, std::move(plan)),
        transactions_(producer_, arguments_.producer),
        // Somebody who types would find it in his line.
        progress_(globals_.errors_go_to_terminal && !is_typed()),
        tasks_(session.shard.context()) {}

  Task<int> run();

 private:
  bool is_typed() const { return arguments_.from_standard_input() && session_.input.is_terminal(); }
  bool is_interrupted_transaction() const {
    return arguments_.producer.transactional_id && session_.stop.is_set();
  }
  Task<Result<>> send_all();
  Task<Result<>> send(std::string_view line);
  Task<Result<client::Delivery>> send_waiting(client::ProducerRecord record);
  Task<bool> keep_pace();
  void reap();
  void print_unreadable(const Error& why) const;
  std::uint64_t missed() const { return refused_.records + unanswered_.records; }
  void print_missed();
  void print_uncommitted(const Result<>& committed) const;
  Result<> check_progress();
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
  Duration transaction_timeout_;
  LineSource lines_;
  client::Producer producer_;
  ProduceInput input_;
  Transactions transactions_;
  Progress progress_;
  struct UnderWay {
    client::Delivery delivery;
    Instant sent;
    std::uint64_t number;
  };
  std::deque<UnderWay> under_way_;
  Waits waits_;
  std::uint64_t sent_ = 0;
  std::uint64_t delivered_ = 0;
  Missed refused_;
  Missed unanswered_;
  std::pair<std::uint64_t, std::uint64_t> told_;  // so many were missed, of so many
  bool unreadable_ = false;                       // the input
  bool read_all_ = false;
  bool is_topic_missing_ = false;
  std::optional<Instant> blocked_since_;  // the next record waits for the cluster's word, or room
  runtime::Latch all_settled_;
  Instant began_{}, last_settled_{};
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
  if (is_typed()) {
    fmt::print(stderr, "type {}; press Ctrl-D to finish\n",
               arguments_.whole ? "the record" : "one record per line");
  }
  if (progress_.is_on()) tasks_.spawn(show_progress());
  tasks_.spawn(tell_of_missed());
  tasks_.spawn(explain_delay());
  tasks_.spawn(explain_silence());
  is_topic_missing_ = co_await is_missing_topic(producer_.cluster(), arguments_.topic);
  session_.takes_its_time = session_.judges_signals = true;
  const auto sent = co_await send_all();
  co_await await_answers();
  Result<> committed;
  // A signal may end the writer of the pipe first, which looks like the end of the input.
  if (transactions_.not_committed() > 0 && lines_.total_bytes() == 0) {
    auto& clock = session_.shard.clock();
    co_await session_.stop.wait_until(clock, clock.now() + std::chrono::milliseconds(100));
  }
  Result<> input = sent;
  if (is_interrupted_transaction()) input = fail(ErrorCode::request_timed_out, "interrupted");
  if (all_settled_.is_set()) committed = co_await transactions_.end(input);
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
  input_.print_warnings();
  if (transactions_.not_committed() > 0) print_uncommitted(sent ? committed : Result<>());
  const bool done = sent && committed && !stopped && delivered_ == sent_;
  if (done && (globals_.errors_go_to_terminal || arguments_.report)) {
    fmt::print(stderr, "produced {} records to {}\n", delivered_, arguments_.topic);
  }
  if (arguments_.report && delivered_ > 0) fmt::print(stderr, "{}\n", waits_.text());
  return done ? 0 : 1;
}

void Producing::print_uncommitted(const Result<>& committed) const {
  fmt::print(stderr, "cairn: the last transaction ({} records) {}{}{}\n",
             transactions_.not_committed(),
             transactions_.may_be_committed() ? "may have been committed" : "was not committed",
             committed ? "" : ": ", committed ? "" : committed.error().message());
  if (transactions_.may_be_committed()) {
    fmt::print(stderr, "  Run `cairn transaction describe` before you repeat the command.\n");
  } else if (session_.shard.clock().now() - began_ >= transaction_timeout_) {
    fmt::print(stderr,
               "  A transaction may last {}. Raise that with -X transaction.timeout.ms, or add "
               "--records-per-transaction.\n",
               human_duration(transaction_timeout_));
  }
}

/// Asked to stop it reads no more, but sends what it has read: nobody reads that from a pipe again.
Task<Result<>> Producing::send_all() {
  while (true) {
    while (const auto line = lines_.next()) {
      if (is_interrupted_transaction()) break;
      if (arguments_.rate > 0) {
        if (!co_await keep_pace()) break;
        CO_TRY(check_progress());
      }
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
  CO_TRY(const auto record, lines_.is_whole(line) ? input_.read(line) : input_.read_too_long(line));
  if (!record) co_return Result<>{};
  CO_TRY(co_await transactions_.make_room());
  sent_++;
  auto sent = producer_.try_send(*record);
  if (!sent) {
    blocked_since_ = session_.shard.clock().now();
    sent = co_await send_waiting(*record);
    blocked_since_.reset();
  }
  if (!*sent) {
    const Error error = sent->error();
    refused_.add(error, input_.line_number(), larger_requests);
    const bool others_count = !arguments_.producer.transactional_id;
    if (error.code == ErrorCode::message_too_large && others_count) co_return Result<>{};
    co_return std::unexpected(error);
  }
  under_way_.push_back({**std::move(sent), session_.shard.clock().now(), input_.line_number()});
  if (sent_ % 1024 == 0) reap();
  co_return Result<>{};
}

/// The first record creates a missing topic, if the brokers allow that.
Task<Result<client::Delivery>> Producing::send_waiting(client::ProducerRecord record) {
  client::Cluster& cluster = producer_.cluster();
  if (!is_topic_missing_) co_return co_await producer_.send(record);
  is_topic_missing_ = false;
  const auto sent = co_await producer_.send(record);
  const std::string hint = co_await hint_at_topic(cluster, arguments_.topic);
  if (!sent) co_return fail(sent.error().code, sent.error().why, sent.error().message() + hint);
  progress_.clear();
  fmt::print(stderr, "cairn: created topic {}, which did not exist{}\n", arguments_.topic, hint);
  co_return sent;
}

/// False once it is asked to stop: what is left would take its time.
Task<bool> Producing::keep_pace() {
  const auto due = began_ + duration_of(static_cast<double>(sent_) / arguments_.rate);
  if (due > session_.shard.clock().now()) {
    co_await session_.stop.wait_until(session_.shard.clock(), due);
  }
  co_return !session_.stop.is_set();
}

/// At a low rate the buffer never fills. Standard input may have no end, so without --timeout it
/// may outlast any outage.
Result<> Producing::check_progress() {
  reap();
  if ((arguments_.from_standard_input() && !globals_.has_timeout) || under_way_.empty()) return {};
  const Duration limit = globals_.has_timeout ? producer_.cluster().options().api_timeout
                                              : client::ProducerOptions().delivery_timeout;
  const Instant since = std::max(under_way_.front().sent, last_settled_);
  if (session_.shard.clock().now() - since < limit) return {};
  return fail(ErrorCode::request_timed_out, "no record is acknowledged");
}

void Producing::reap() {
  while (!under_way_.empty() && under_way_.front().delivery.settled()) {
    const auto& [delivery, sent, place] = under_way_.front();
    const auto result = delivery.result();
    const std::uint64_t number = place;
    if (result && arguments_.report) waits_.note(sent, delivery.settled_at());
    last_settled_ = delivery.settled_at();
    const bool is_invalid = delivery.is_invalid();
    under_way_.pop_front();
    if (result) {
      delivered_++;
      continue;
    }
    const ErrorCode code = result.error().code;
    const bool unanswered = (is_retriable(code) || code == ErrorCode::unknown_server_error) &&
                            producer_.statistics().batches > 0;
    (unanswered ? unanswered_ : refused_).add(result.error(), number, larger_batches);
    if (is_invalid && !unanswered) refused_.blame(result.error(), number);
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

Task<int> produce(Session& session, Globals globals, ProduceArguments arguments) {
  auto planned = arguments.plan(session.shard.clock().wall());
  if (!planned) co_return refuse(planned.error());
  ProducePlan plan = *std::move(planned);
  const auto client_options = globals.client_options();
  plan.options.max_block = client_options.api_timeout;
  // Under a quota or on a slow link, records must not expire only because they were read early.
  // A file has an end, at which the command fails without progress.
  plan.options.buffer_memory = std::max(std::size_t{8} << 20, 2 * plan.options.max_request_size);
  if (!arguments.from_standard_input()) plan.options.delivery_timeout = std::chrono::days(1);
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
    if (*registry != nullptr && (arguments.key || !arguments.key_separator.empty()))
      co_await warn_of_plain_keys(**registry, arguments.schemas, arguments.topic);
  }
  Producing producing(session, std::move(globals), std::move(arguments), std::move(plan),
                      client_options);
  co_return co_await producing.run();
}

}  // namespace

void add_produce(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ProduceArguments>();
  auto* command = add_command(
      app, "produce", "Produce one record per line of a file or of standard input",
      "cairn produce orders orders.txt --key-separator : -z zstd\n"
      "  cairn consume orders --exit --isolation committed --json | cairn produce copy --json");
  arguments->declare(*command);
  command->callback([&program, arguments] {
    const auto plan = arguments->plan();
    if (!plan) {
      program.refusal = plan.error();
      return;
    }
    program.chosen = [&program, arguments](Session& session) {
      return produce(session, program.globals, *arguments);
    };
  });
}

}  // namespace cairn::cli
