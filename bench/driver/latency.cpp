// SPDX-License-Identifier: Apache-2.0
// Open loops: records leave on a fixed schedule whatever the answers do, and carry the time at
// which they should have left, so that a stall counts against every record it delays.
#include <algorithm>
#include <cmath>
#include <utility>

#include <cairn/protocol/messages/fetch.hpp>

#include "common/measure.hpp"
#include "options.hpp"
#include "pump.hpp"

namespace cairn::bench {
namespace {

constexpr std::size_t open_window = 10000;  // the schedule must never wait for answers

/// Sends one batch each period. The intended time, in ns, stands at the head of the first value.
class ScheduledLane : public Lane {
 public:
  explicit ScheduledLane(const Options& options)
      : period_(static_cast<std::int64_t>(1e9 / options.rate)) {
    for (std::int32_t i = 0; i < options.partitions; ++i) {
      const BuiltBatch batch = build_batch(options.shape, static_cast<std::uint64_t>(i));
      frames_.emplace_back(options.topic, i, options.acks, batch);
      value_at_.push_back(value_offset(frames_.back()));
    }
    due_ = now_ns() + 10'000'000;  // building many frames takes a while
  }

  Bytes* next(std::int64_t now) override {
    if (now < due_) return nullptr;
    const std::size_t which = at_++ % frames_.size();
    ProduceFrame& frame = frames_[which];
    store_big_endian(frame.batch().data() + value_at_[which], due_);
    record::stamp_crc(frame.batch());
    due_ += period_;
    sent_records_ += static_cast<std::uint64_t>(frame.records());
    batch_bytes_ += frame.batch().size();
    return &frame.bytes();
  }
  void answered(BytesView response, std::int64_t sent_at, std::int64_t now) override {
    const ProduceAnswer answer = parse_produce_answer(response);
    if (answer.error != ErrorCode::none) give_up("produce: " + to_string(answer.error));
    acknowledged_.add(now - sent_at);
  }
  std::optional<std::int64_t> wake_at() const override { return due_; }

  std::uint64_t sent_records() const { return sent_records_; }
  /// Including the warm-up.
  std::uint64_t batch_bytes() const { return batch_bytes_; }
  const Samples& acknowledged() const { return acknowledged_; }
  void reset() {
    sent_records_ = 0;
    acknowledged_ = {};
  }

 private:
  static std::size_t value_offset(ProduceFrame& frame) {
    const MutableBytes batch = frame.batch();
    auto reader = record::RecordReader::open(record::BatchView::trusted(batch));
    const auto first = reader->next();
    return static_cast<std::size_t>(first->value->data() - batch.data());
  }

  std::vector<ProduceFrame> frames_;
  std::vector<std::size_t> value_at_;
  std::int64_t period_;
  std::int64_t due_ = 0;
  std::size_t at_ = 0;
  std::uint64_t sent_records_ = 0, batch_bytes_ = 0;
  Samples acknowledged_;
};

/// One consumer of all partitions, in a fetch session. Takes the age of each batch's first record.
class ConsumerLane : public Lane {
 public:
  explicit ConsumerLane(const Options& options) : topic_(options.topic) {
    request_.max_wait_ms = 500;
    request_.min_bytes = 1;
    request_.max_bytes = 50 << 20;
    request_.session_epoch = 0;
    for (std::int32_t partition = 0; partition < options.partitions; ++partition) {
      move_to(partition, 0);
    }
  }

  Bytes* next(std::int64_t /*now*/) override {
    frame_ = frame_of(request_, fetch_version);
    request_.topics.clear();
    ++request_.session_epoch;
    return &frame_;
  }
  void answered(BytesView response, std::int64_t /*sent_at*/, std::int64_t now) override {
    const auto message = parse_response<protocol::FetchResponse>(response, fetch_version);
    if (message.error_code != ErrorCode::none) give_up("fetch: " + to_string(message.error_code));
    if (message.session_id == 0) give_up("the server did not create a fetch session");
    request_.session_id = message.session_id;
    for (const auto& topic : message.responses) {
      for (const auto& partition : topic.partitions) read(partition, now);
    }
  }

  Samples& ages() { return ages_; }
  Samples take_recent_ages() { return std::exchange(recent_ages_, {}); }

 private:
  void move_to(std::int32_t partition, std::int64_t offset) {
    if (request_.topics.empty()) request_.topics.emplace_back().topic = topic_;
    request_.topics.front().partitions.push_back(
        {.partition = partition, .fetch_offset = offset, .partition_max_bytes = 1 << 20});
  }
  void read(const protocol::fetch_response::PartitionData& partition, std::int64_t now) {
    if (partition.error_code != ErrorCode::none) {
      give_up("fetch: " + to_string(partition.error_code));
    }
    if (!partition.records) return;
    std::int64_t next_offset = -1;
    record::BatchIterator batches(partition.records->view());
    while (const auto batch = batches.next()) {
      auto reader = record::RecordReader::open(*batch);
      if (!reader) give_up(reader.error().message());
      const auto first = reader->next();
      if (!first || !first->value || first->value->size() < 8) give_up("a record without its time");
      const std::int64_t age = now - load_big_endian<std::int64_t>(first->value->data());
      ages_.add(age);
      recent_ages_.add(age);
      next_offset = batch->next_offset().value();
    }
    if (next_offset >= 0) move_to(partition.partition_index, next_offset);
  }

  std::string topic_;
  protocol::FetchRequest request_;  // lists the partitions whose offsets have changed
  Bytes frame_;
  Samples ages_, recent_ages_;
};

void measure_open_loop(const Options& options, std::string_view name, Pump::Waiting waiting) {
  Cluster cluster(options.bootstrap);
  cluster.create_topic(options.topic, options.partitions, configs_of(options), options.replicas);
  ConsumerLane consumer(options);
  ScheduledLane producer(options);
  Pump pump(waiting);
  const auto connect = [&] { return connect_to(cluster.address().host, cluster.address().port); };
  pump.add(connect(), open_window, producer);
  pump.add(connect(), 1, consumer);
  pump.run_for(options.warm_up_seconds, false);
  consumer.ages() = {};
  producer.reset();
  const CpuWatch watch(options.pids);
  Row row(name);
  const double interval = options.interval_seconds > 0 ? options.interval_seconds : options.seconds;
  consumer.take_recent_ages();
  for (long number = 1; number <= std::lround(options.seconds / interval); ++number) {
    pump.run_for(interval, false);
    if (options.interval_seconds <= 0) continue;
    row.number("p99_us_" + std::to_string(number), consumer.take_recent_ages().percentile_us(0.99));
  }
  const auto records = static_cast<double>(producer.sent_records());
  const double gigabytes = records * static_cast<double>(options.shape.record_bytes) / 1e9;
  row.number("server_cores", watch.server() / options.seconds)
      .number("batch_bytes", static_cast<double>(producer.batch_bytes()))
      .number("server_us_per_record", watch.server() * 1e6 / records)
      .number("server_cpu_s_per_gb", watch.server() / gigabytes)
      .number("records_per_s", records / options.seconds)
      .number("mb_per_s", gigabytes * 1000 / options.seconds)
      .number("ack_p50_us", producer.acknowledged().percentile_us(0.5))
      .number("ack_p99_us", producer.acknowledged().percentile_us(0.99))
      .latency(consumer.ages())
      .print();
}

}  // namespace

void measure_latency(const Options& options) {
  Options one = options;
  one.shape.batch_bytes = 1;  // a record a batch: linger is 0
  measure_open_loop(one, "latency", Pump::Waiting::spinning);
}

void measure_steady(const Options& options) {
  measure_open_loop(options, "steady", Pump::Waiting::asleep);
}

}  // namespace cairn::bench
