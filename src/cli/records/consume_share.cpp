// SPDX-License-Identifier: Apache-2.0
// cairn consume --share GROUP TOPIC...
#include <fmt/format.h>

#include <cairn/base/clamp.hpp>
#include <cairn/client/share_admin.hpp>
#include <cairn/client/share_consumer.hpp>

#include "consume.hpp"
#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "stall_watch.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

/// Sets the start offsets of topics that are new to the group. The broker would use the group's
/// share.auto.offset.reset, whose default skips the existing records.
Task<Result<>> start_new_topics(client::Admin& admin, client::ShareAdmin& shares,
                                const ConsumeArguments& arguments, StartPoint start) {
  CO_TRY(const auto known, co_await shares.offsets(arguments.share));
  std::vector<std::string> topics = arguments.topics;
  for (const auto& [partition, offset] : known) std::erase(topics, partition.topic);
  if (topics.empty()) co_return Result<>{};
  CO_TRY(auto partitions, co_await partitions_named(admin, std::move(topics)));
  const ResetGoal goal{.to = start};
  CO_TRY(const auto targets, co_await reset_targets(admin, std::move(partitions), {}, goal));
  CO_TRY(check_is_no_time(start, survey::highest_offset(targets), "--offset"));
  const auto altered = co_await survey::apply_reset(shares, arguments.share, targets);
  // Another member has joined first, and has chosen the start.
  co_return code_of(altered) == ErrorCode::non_empty_group ? Result<>{} : altered;
}

Task<Result<>> check_leaders(client::Admin& admin, std::vector<std::string> topics) {
  CO_TRY(auto partitions, co_await partitions_named(admin, std::move(topics)));
  const ResetGoal start;
  CO_TRY(co_await reset_targets(admin, std::move(partitions), {}, start));
  co_return Result<>{};
}

class ShareConsuming {
 public:
  ShareConsuming(Session& session, const ConsumeArguments& arguments, const ConsumePlan& plan,
                 const client::ClientOptions& client_options)
      : session_(session),
        arguments_(arguments),
        plan_(plan),
        client_options_(client_options),
        consumer_(session.shard, session.network, client_options, options_of(arguments)),
        tasks_(session.shard.context()) {}

  Task<int> run(const Globals& globals) {
    tasks_.spawn(wake_on_stop());
    tasks_.spawn(wake_when_unread());
    auto result = co_await begin();
    if (result) result = co_await loop();
    const auto closed = co_await consumer_.close();
    tasks_.cancel();
    co_await tasks_.join();
    if (lost_output_ != nullptr) co_return report_lost_output(lost_output_);
    const bool has_reached_end = has_been_idle_ || written_ == arguments_.count;
    if (result && arguments_.has_end() && !has_reached_end)
      co_return report_unfinished_read(session_, globals);
    if (!result)
      co_return report(globals, "consume in share group " + arguments_.share, result.error());
    if (closed && has_lost_acknowledgements_ && arguments_.has_end()) co_return 1;
    co_return closed ? 0 : report(globals, "acknowledge the printed records", closed.error());
  }

 private:
  /// With a count, no more records are locked than can be printed.
  static client::ShareOptions options_of(const ConsumeArguments& arguments) {
    client::ShareOptions options{.group_id = arguments.share};
    if (arguments.count) {
      options.limits_records = true;
      options.max_poll_records = static_cast<std::int32_t>(clamp_value<std::uint64_t>(
          *arguments.count, 1, static_cast<std::uint64_t>(options.max_poll_records)));
    }
    return options;
  }

  bool wants_more() const {
    return !session_.stop.is_set() && !is_unread_ &&
           printed_ < arguments_.count.value_or(UINT64_MAX);
  }

  Task<> wake_on_stop() {
    if (co_await session_.stop.wait()) consumer_.wakeup();
  }

  Task<> wake_when_unread() {
    if (!co_await session_.output.abandoned()) co_return;
    is_unread_ = true;
    consumer_.wakeup();
  }

  Task<Result<>> begin() {
    for (const std::string& topic : arguments_.topics) {
      const auto found = co_await find_topic(consumer_.cluster(), topic);
      if (!found) {
        co_return fail(found.error().code, found.error().why,
                       fmt::format("topic {}: {}", topic, found.error().message()));
      }
    }
    client::Admin admin(session_.shard, session_.network, client_options_);
    client::ShareAdmin shares(session_.shard, session_.network, client_options_);
    const auto started = co_await start_new_topics(admin, shares, arguments_, plan_.start);
    co_await admin.stop();
    co_await shares.stop();
    co_return started ? consumer_.subscribe(arguments_.topics) : started;
  }

  Task<Result<>> loop() {
    runtime::Clock& clock = session_.shard.clock();
    Instant quiet_since = clock.now(), responded = quiet_since;
    const Instant joins_by = clock.now() + client_options_.api_timeout + usual_session_timeout;
    constexpr Duration failure_gap = std::chrono::seconds(2);  // longer than a fetch and its retry
    std::optional<Instant> failing_since;
    Instant last_failure{};
    bool has_fetched = false;
    while (wants_more() && !has_been_idle_) {
      CO_TRY(const auto polled, co_await consumer_.poll(std::chrono::milliseconds(200)));
      // The idle time begins once the member has joined.
      if (!polled.empty() || !has_fetched) quiet_since = clock.now();
      has_fetched = has_fetched || consumer_.is_fetching();
      if (!polled.empty()) {
        CO_TRY(co_await print(polled));
        quiet_since = responded = clock.now();
        failing_since.reset();
        continue;
      }
      // No record arrives from a partition that cannot be read either.
      if (auto failure = consumer_.take_retried_failure(); failure && arguments_.has_end()) {
        if (clock.now() - last_failure > failure_gap) failing_since.reset();
        last_failure = clock.now();
        failing_since = failing_since.value_or(last_failure);
        if (last_failure - *failing_since >= client_options_.api_timeout)
          co_return std::unexpected(*std::move(failure));
      }
      if (failing_since && clock.now() - last_failure <= failure_gap) continue;
      const bool is_idle = plan_.idle_limit && clock.now() - quiet_since >= *plan_.idle_limit;
      const bool is_overdue = clock.now() - responded >= client_options_.api_timeout;
      if (!is_idle && !(is_overdue && arguments_.has_end())) continue;
      if (!has_fetched && clock.now() >= joins_by) co_return cannot_join();
      CO_TRY(co_await check_brokers());
      responded = clock.now();
      has_been_idle_ = is_idle;
    }
    co_return Result<>{};
  }

  /// No record arrives from an unavailable broker either.
  Task<Result<>> check_brokers() {
    CO_TRY(co_await check_coordinator(consumer_.cluster(), arguments_.share));
    client::Admin admin(session_.shard, session_.network, client_options_);
    const Result<> checked = co_await check_leaders(admin, arguments_.topics);
    co_await admin.stop();
    co_return checked;
  }

  /// Records are acknowledged after they are written. The others are released by close().
  Task<Result<>> print(const std::vector<client::SharedRecords>& polled) {
    std::string text;
    std::vector<std::pair<const TopicPartition*, Offset>> printed;
    for (const client::SharedRecords& part : polled) {
      if (plan_.prepare) {
        CO_TRY(co_await plan_.prepare(part));
      }
      for (const record::RecordView& record : part.records) {
        if (!wants_more()) break;
        plan_.print(text, part, record);
        printed.emplace_back(&part.partition, record.offset);
        ++printed_;
      }
    }
    const Result<bool> written = co_await write(std::move(text));
    if (!written) lost_output_ = written.error().why;
    is_unread_ = !written.value_or(false);
    if (is_unread_) co_return Result<>{};
    written_ = printed_;
    for (const auto& [partition, offset] : printed) {
      CO_TRY(consumer_.acknowledge(*partition, offset, plan_.acknowledge));
    }
    if (!wants_more()) co_return Result<>{};  // close() sends them and reports a failure
    if (const auto committed = co_await consumer_.commit(); !committed) {
      has_lost_acknowledgements_ = true;
      fmt::print(stderr, "cairn: printed records may be delivered again: {}\n",
                 committed.error().message());
    }
    co_return Result<>{};
  }

  /// Returns false if the output was closed, or a signal arrived while the write was blocked.
  Task<Result<bool>> write(std::string text) {
    runtime::Clock& clock = session_.shard.clock();
    Result<bool> written = false;
    runtime::Latch ended;
    runtime::TaskGroup writing(session_.shard.context());
    writing.spawn(write_all(text, written, ended));
    do {
      co_await ended.wait_until(clock, clock.now() + std::chrono::milliseconds(100));
      // If a lock is lost, the record's acknowledgement fails too, and that is reported.
      if (!ended.is_set()) static_cast<void>(co_await consumer_.keep_locks());
    } while (!ended.is_set() && !session_.stop.is_set());
    const bool is_whole = ended.is_set();
    writing.cancel();
    co_await writing.join();
    co_return is_whole ? written : false;
  }

  Task<> write_all(const std::string& text, Result<bool>& written, runtime::Latch& ended) {
    written = co_await session_.output.write(text);
    ended.set();
  }

  Session& session_;
  const ConsumeArguments& arguments_;
  const ConsumePlan& plan_;
  const client::ClientOptions& client_options_;
  client::ShareConsumer consumer_;
  std::uint64_t printed_ = 0, written_ = 0;
  bool is_unread_ = false, has_been_idle_ = false, has_lost_acknowledgements_ = false;
  const char* lost_output_ = nullptr;
  runtime::TaskGroup tasks_;
};

}  // namespace

Task<int> consume_share(Session& session, Globals globals, ConsumeArguments arguments,
                        ConsumePlan plan, client::ClientOptions client_options) {
  ShareConsuming consuming(session, arguments, plan, client_options);
  co_return co_await consuming.run(globals);
}

}  // namespace cairn::cli
