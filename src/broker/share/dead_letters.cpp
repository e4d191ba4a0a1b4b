// SPDX-License-Identifier: Apache-2.0
#include "dead_letters.hpp"

#include <cairn/base/mutant.hpp>
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/record/legacy.hpp>

#include "handlers/internal_topics.hpp"
#include "leader_calls.hpp"

namespace cairn::broker {
namespace {

constexpr const char* dead_letter_key = "errors.deadletterqueue.group.enable";
/// A larger record is sent alone, if the topic accepts it.
constexpr std::size_t dead_letter_batch_bytes = 256 << 10;

class DeadLetterBatch {
 public:
  DeadLetterBatch(Broker& broker, std::string group, partition::Partition& source,
                  share::DeadLetterRange range)
      : broker_(broker),
        group_(std::move(group)),
        settings_(broker.groups.view().share_settings(group_)),
        source_(source),
        range_(range) {}

  runtime::Task<std::optional<Offset>> run() {
    constexpr int attempts = 5;
    Result<> sent;
    Duration pause = std::chrono::milliseconds(500);
    for (int attempt = 1;; ++attempt, pause *= 2) {
      sent = co_await send(attempt < attempts - 1 ? Unreadable::fails : Unreadable::is_omitted);
      if (!sent && has_successor()) co_return std::nullopt;
      // The topic's limit may have been lowered meanwhile.
      const bool may_pass = !sent && (is_retriable(sent.error().code) ||
                                      sent.error().code == ErrorCode::message_too_large);
      if (!may_pass || attempt == attempts) break;
      if (!co_await broker_.shard.clock().sleep_for(pause)) break;
    }
    if (co_await runtime::cancelled()) co_return std::nullopt;
    ShareMetrics& metrics = broker_.shares->metrics();
    if (sent) {
      metrics.dead_letters.add(batch_.record_count());
    } else {
      metrics.failed_dead_letters.add(static_cast<double>(range_.last - range_.first + 1));
      logging::error(
          "records are archived without dead-letter records group={} partition={} offsets={}-{} "
          "dead_letter_topic={} error={}: {}",
          group_, source_.id(), range_.first, range_.last, settings_.dead_letter_topic,
          to_string(sent.error().code), sent.error().message());
    }
    co_return range_.last;
  }

 private:
  /// What becomes of records that a repair may still make readable.
  enum class Unreadable : std::uint8_t { fails, is_omitted };

  /// The next leader finds the range in the stored state, and can read the records.
  bool has_successor() const {
    const Result<> leads = source_.check_leader();
    return !leads && leads.error().code != ErrorCode::unknown_topic_or_partition && !MUTANT("Q7");
  }

  /// Shortens the range to what is in the batch. As in Kafka, a record that cannot be read gets a
  /// dead letter without its key and value.
  runtime::Task<Result<>> build(Unreadable unreadable) {
    batch_.clear(Offset(0));
    const Result<> copied = co_await read();
    if (copied || has_successor()) co_return copied;
    const bool may_pass = copied.error().code == ErrorCode::corrupt_message ||
                          copied.error().code == ErrorCode::kafka_storage_error;
    if (may_pass && unreadable == Unreadable::fails) co_return copied;
    if (source_.records().is_remote(range_.first) && unreadable == Unreadable::fails)
      co_return fail(ErrorCode::replica_not_available, copied.error());
    batch_.clear(Offset(0));
    for (Offset offset = range_.first; offset <= range_.last; ++offset) add(offset, {}, {});
    co_return Result<>{};
  }

  runtime::Task<Result<>> read() {
    const partition::PartitionRecords records = source_.records();
    const Offset log_start = records.log_start();
    if (range_.first < log_start) {
      range_.last = std::min(range_.last, log_start - 1);
      co_return fail(ErrorCode::offset_out_of_range, "retention has deleted the records");
    }
    if (range_.first >= records.log_end()) {
      co_return fail(ErrorCode::offset_out_of_range, "the log was truncated below the records");
    }
    // The records were delivered, so they are committed. A new leader's high watermark can still be
    // below them, and an empty read would count them as removed by compaction.
    const storage::LogRead request{
        .offset = range_.first,
        .max_bytes = dead_letter_batch_bytes,
        .bound = MUTANT("Q6") ? storage::ReadBound::high_watermark : storage::ReadBound::log_end};
    CO_TRY(const auto slice,
           co_await records.read(request, partition::RemoteWait::until_downloaded));
    if (slice.next_offset > range_.first)
      range_.last = std::min(range_.last, slice.next_offset - 1);
    const Bytes batches = record::up_convert_all(slice.records.view());
    for (record::BatchIterator iterator(batches); const auto batch = iterator.next();) {
      if (batch->base_offset() > range_.last) break;
      if (batch->is_control()) continue;
      CO_TRY(record::for_each_record(*batch, {}, [this](const record::RecordView& record) {
        const bool copies = settings_.copies_dead_letters;
        add(record.offset, copies ? record.key : std::nullopt,
            copies ? record.value : std::nullopt);
      }));
    }
    co_return Result<>{};
  }

  void add(Offset offset, record::OptionalBytes key, record::OptionalBytes value) {
    if (offset < range_.first || offset > range_.last) return;
    const std::array<std::string, 6> values{
        source_.id().topic, fmt::to_string(source_.id().partition.value()),
        fmt::to_string(offset.value()), group_, fmt::to_string(range_.delivery_count),
        // Consumers of Kafka's dead letters match these texts.
        range_.was_rejected ? "Offset rejected by client."
                            : "Offset delivery count exceeded the threshold."};
    constexpr std::array names{"__dlq.errors.topic",          "__dlq.errors.partition",
                               "__dlq.errors.offset",         "__dlq.errors.group",
                               "__dlq.errors.delivery.count", "__dlq.errors.message"};
    std::vector<record::Header> headers;
    for (std::size_t i = 0; i < names.size(); ++i)
      headers.push_back({names[i], as_bytes(values[i])});
    const std::int64_t timestamp = broker_.partitions.directories().environment().stamp_time_ms();
    if (record::batch_header_size + record::record_size(0, 0, key, value, headers) > topic_limit_) {
      key = value = std::nullopt;
    }
    const std::size_t size =
        batch_.uncompressed_size() + batch_.size_of(timestamp, key, value, headers);
    if (!batch_.empty() && size > std::min(dead_letter_batch_bytes, topic_limit_)) {
      range_.last = offset - 1;
    } else {
      batch_.append(timestamp, key, value, headers);
    }
  }

  runtime::Task<Result<>> check_topic() {
    const std::string& name = settings_.dead_letter_topic;
    const auto broker_settings = config::share_broker_settings(*broker_.effective_config());
    if (name.empty() || !name.starts_with(broker_settings.dead_letter_prefix)) {
      co_return invalid(fmt::format("errors.deadletterqueue.topic.name must begin with \"{}\"",
                                    broker_settings.dead_letter_prefix));
    }
    if (!broker_.image()->topic(name)) {
      if (!broker_settings.creates_dead_letter_topics) {
        co_return invalid(
            fmt::format("the topic does not exist; create it with {}=true", dead_letter_key));
      }
      std::vector topics{auto_created_topic(broker_.config, name, broker_.image()->brokers.size())};
      topics.front().configs.push_back({.name = dead_letter_key, .value = "true"});
      co_await create_as_broker(broker_, std::move(topics));
    }
    if (!broker_.image()->topic(name)) {
      co_return fail(ErrorCode::unknown_topic_or_partition, "the topic could not be created");
    }
    const auto own = broker_.image()->overrides(metadata::ResourceType::topic, name);
    const auto set = own->find(dead_letter_key);
    const config::Option& option = *config::find(config::Scope::topic, dead_letter_key);
    if (set == own->end() || config::canonical(option, set->second) != "true") {
      co_return invalid(fmt::format("the topic needs {}=true", dead_letter_key));
    }
    const config::TopicConfig topic = config::topic_config(*broker_.effective_config(), *own);
    topic_limit_ = static_cast<std::size_t>(
        std::min<std::int64_t>(topic.max_message_bytes, topic.segment_bytes));
    co_return Result<>{};
  }

  runtime::Task<Result<>> send(Unreadable unreadable) {
    constexpr std::int32_t timeout_ms = 10'000;
    CO_TRY(co_await check_topic());
    const auto image = broker_.image();
    CO_TRY(co_await build(unreadable));
    if (batch_.empty()) co_return Result<>{};
    const metadata::Topic& topic = *image->topic(settings_.dead_letter_topic);
    const std::int32_t index = source_.id().partition.value() % topic.partition_count();
    protocol::ProduceRequest request{.acks = -1, .timeout_ms = timeout_ms};
    request.topic_data.push_back({.name = topic.name, .topic_id = topic.id});
    request.topic_data.back().partition_data.push_back(
        {.index = index, .records = protocol::Records::owning(batch_.build())});
    auto sending = call_leader(broker_, {topic.name, PartitionIndex(index)}, std::move(request),
                               broker_.now() + std::chrono::milliseconds(2 * timeout_ms));
    CO_TRY(const auto response, co_await std::move(sending));
    for (const auto& result : response.responses) {
      for (const auto& partition : result.partition_responses) {
        if (partition.error_code == ErrorCode::none) co_return Result<>{};
        co_return fail(partition.error_code, "the leader rejected the records",
                       partition.error_message.value_or(""));
      }
    }
    co_return fail(ErrorCode::network_exception, "the response has no result");
  }

  Broker& broker_;
  const std::string group_;
  const config::ShareGroupSettings settings_;
  partition::Partition& source_;
  share::DeadLetterRange range_;
  record::BatchBuilder batch_;
  std::size_t topic_limit_ = 0;  // the largest batch that the dead-letter topic accepts
};

}  // namespace

runtime::Task<std::optional<Offset>> send_dead_letters(Broker& broker, std::string group,
                                                       std::shared_ptr<partition::Partition> source,
                                                       share::DeadLetterRange range) {
  DeadLetterBatch batch(broker, std::move(group), *source, range);
  co_return co_await batch.run();
}

}  // namespace cairn::broker
