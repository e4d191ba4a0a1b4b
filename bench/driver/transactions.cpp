// SPDX-License-Identifier: Apache-2.0
// Measures transactions against either server, using the client library as an application would.
// The same records are first written without transactions, as the baseline.
#include <algorithm>
#include <optional>

#include <cairn/client/producer.hpp>
#include <cairn/runtime/asio.hpp>

#include "common/measure.hpp"
#include "options.hpp"

namespace cairn::bench {
namespace {

constexpr int sends_per_turn = 256;  // then yield to process responses
constexpr auto close_timeout = std::chrono::seconds(30);

/// The totals of all producers of one kind since the measurement began.
struct Work {
  Samples times;    // from a transaction's first record to the commit response
  Samples commits;  // the commit alone, after all records are delivered
  std::uint64_t records = 0;
  std::uint64_t with_warm_up = 0;     // transactions
  std::int64_t longest_pause_ns = 0;  // between consecutive commits of one producer
  double seconds = 0;
};

/// One producer that repeatedly writes records and waits until they are committed.
class WritingLoop {
 public:
  WritingLoop(runtime::Shard& shard, runtime::Network& network, const Options& options,
              std::optional<std::string> transactional_id)
      : shard_(shard),
        options_(options),
        transactional_(transactional_id.has_value()),
        payload_(options.shape.record_bytes, std::byte{'x'}),
        producer_(shard, network, client_options(options),
                  producer_options(std::move(transactional_id))) {}

  runtime::Task<> run(std::int64_t from, std::int64_t until, Work& work) {
    std::int64_t last_end = 0;
    bool failed = false;
    // A pause, or the wait for a new coordinator, is measured even if it lasts beyond `until`.
    while (now_ns() < until || failed || work.times.count() == 0) {
      const std::int64_t began = now_ns();
      const std::uint64_t before = producer_.statistics().records;
      std::int64_t delivered = 0;
      const Result<> written = co_await write(began, delivered);
      const std::int64_t now = now_ns();
      failed = !written;
      if (failed) {
        co_await recover(written.error());
        continue;
      }
      ++work.with_warm_up;
      if (began >= from) {
        work.times.add(now - began);
        work.commits.add(now - delivered);
        work.records += producer_.statistics().records - before;
        if (last_end > 0) work.longest_pause_ns = std::max(work.longest_pause_ns, now - last_end);
      }
      last_end = now;
    }
    static_cast<void>(co_await producer_.close(shard_.clock().now() + close_timeout));
  }

 private:
  static client::ClientOptions client_options(const Options& options) {
    client::ClientOptions made;
    const auto endpoints = client::parse_bootstrap(options.bootstrap);
    if (!endpoints) give_up(endpoints.error().message());
    made.bootstrap = *endpoints;
    return made;
  }

  static client::ProducerOptions producer_options(std::optional<std::string> transactional_id) {
    client::ProducerOptions made;
    made.transactional_id = std::move(transactional_id);
    return made;
  }

  runtime::Task<Result<>> write(std::int64_t began, std::int64_t& delivered) {
    if (transactional_) {
      CO_TRY(co_await producer_.begin());
    }
    if (options_.transaction_ms > 0) {
      const auto length = static_cast<std::int64_t>(options_.transaction_ms * 1e6);
      while (now_ns() < began + length) {
        CO_TRY(co_await send(sends_per_turn));
        co_await shard_.clock().sleep_until(shard_.clock().now());
      }
    } else {
      CO_TRY(co_await send(options_.records));
    }
    // Without transactions, a continuously sending producer never has to flush.
    if (!transactional_ && options_.transaction_ms > 0) co_return Result<>{};
    CO_TRY(co_await producer_.flush());
    delivered = now_ns();
    if (!transactional_) co_return Result<>{};
    co_return co_await producer_.commit();
  }

  runtime::Task<Result<>> send(int records) {
    client::ProducerRecord record;
    record.topic = options_.topic;
    record.value = payload_;
    for (int i = 0; i < records; ++i) {
      record.partition = PartitionIndex(next_++ % options_.partitions);
      auto sent = producer_.try_send(record);
      if (!sent) sent = co_await producer_.send(record);
      if (!*sent) co_return std::unexpected(sent->error());
    }
    co_return Result<>{};
  }

  /// Recovers from a node failure during the measurement. A fatal error ends the program.
  runtime::Task<> recover(const Error& error) {
    if (!transactional_ || producer_.remedy() == client::Remedy::give_up) give_up(error.message());
    while (true) {
      const bool again = producer_.remedy() == client::Remedy::retry;
      const Result<> ended = again ? co_await producer_.commit() : co_await producer_.abort();
      if (ended) co_return;
      if (producer_.remedy() == client::Remedy::give_up) give_up(ended.error().message());
    }
  }

  runtime::Shard& shard_;
  const Options& options_;
  bool transactional_;
  Bytes payload_;
  client::Producer producer_;
  std::int32_t next_ = 0;
};

enum class Kind : std::uint8_t { plain, transactional };

/// Runs --connections producers concurrently on this thread.
runtime::Task<> write_side_by_side(runtime::Shard& shard, const Options& options, Kind kind,
                                   Work& work) {
  runtime::asio::Network network(shard.context());
  std::vector<std::unique_ptr<WritingLoop>> loops;
  std::vector<runtime::Task<>> tasks;
  const std::int64_t from = now_ns() + static_cast<std::int64_t>(options.warm_up_seconds * 1e9);
  const std::int64_t until = from + static_cast<std::int64_t>(options.seconds * 1e9);
  for (std::size_t i = 0; i < options.connections; ++i) {
    std::optional<std::string> id;
    if (kind == Kind::transactional) id = options.topic + "-" + std::to_string(i);
    loops.push_back(std::make_unique<WritingLoop>(shard, network, options, std::move(id)));
    tasks.push_back(loops.back()->run(from, until, work));
  }
  co_await runtime::do_all(shard.context(), std::move(tasks));
  work.seconds = static_cast<double>(now_ns() - from) / 1e9;
}

Work measured(const Options& options, Kind kind) {
  Work work;
  runtime::asio::run_until_done(
      [&](runtime::Shard& shard) { return write_side_by_side(shard, options, kind, work); });
  return work;
}

}  // namespace

void measure_transactions(const Options& options) {
  Cluster(options.bootstrap)
      .create_topic(options.topic, options.partitions, configs_of(options), options.replicas);
  const Work plain = measured(options, Kind::plain);
  const CpuWatch watch(options.pids);
  const Work work = measured(options, Kind::transactional);
  const double server_cpu = watch.server();
  // A machine slows down as its page cache fills, so measure the baseline both before and after.
  const Work plain_after = options.transaction_ms > 0 ? measured(options, Kind::plain) : plain;
  const auto count = static_cast<double>(work.times.count());
  const auto rate = [](const Work& of) { return static_cast<double>(of.records) / of.seconds; };
  const double plain_rate = (rate(plain) + rate(plain_after)) / 2;
  const auto median = [](const Samples& of) { return of.percentile_us(0.5); };
  Row("transactions")
      .number("transactions_per_s", count / work.seconds)
      .number("records_per_s", rate(work))
      .number("plain_records_per_s", plain_rate)
      .number("of_plain_rate", rate(work) / plain_rate)
      .number("plain_p50_us", median(plain.times))
      .number("times_plain_p50", median(work.times) / median(plain.times))
      .number("commit_p50_us", median(work.commits))
      .number("commit_times_plain_p50", median(work.commits) / median(plain.times))
      .number("longest_pause_ms", static_cast<double>(work.longest_pause_ns) / 1e6)
      .number("server_us_per_transaction",
              server_cpu * 1e6 / static_cast<double>(work.with_warm_up))
      .latency(work.times)
      .print();
}

}  // namespace cairn::bench
