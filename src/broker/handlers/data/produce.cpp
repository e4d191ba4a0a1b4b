// SPDX-License-Identifier: Apache-2.0
// Produce (key 0), versions 3-13; advertised from 0 (KAFKA-18659), 0-2 are refused at the decoder.
// From 13 on topics are named by id. Each partition is appended in the order of the request; then
// the next request of the connection may start, and this one waits for its acknowledgement.
#include <chrono>

#include <cairn/base/log.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/protocol/backup_tags.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/tiering/foreign_records.hpp>

#include "apis.hpp"
#include "current_leader.hpp"
#include "handlers/transaction/transaction_batches.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {
namespace {

using namespace protocol;
using partition::Partition;
using partition::PartitionAppended;
using partition::RequiredAcks;
using TopicData = ProduceRequest::TopicProduceData;
using ProducedPartition = ProduceRequest::PartitionProduceData;
using PartitionResponse = ProduceResponse::PartitionProduceResponse;

constexpr std::int16_t first_produce_by_id = 13;
constexpr std::int16_t first_version_with_leader = 10;

/// A partition whose append went well and is not acknowledged yet.
struct Unacknowledged {
  const TopicData* topic = nullptr;
  std::shared_ptr<Partition> partition;
  PartitionAppended appended;
  PartitionResponse* response = nullptr;

  bool is_acknowledged_now() const {
    return partition->is_acknowledged(appended.last_offset, appended.leader_epoch);
  }
};

/// The client looks for the partition's leader and tries again: nobody need know.
bool is_passing(ErrorCode error) {
  return error == ErrorCode::not_leader_or_follower ||
         error == ErrorCode::unknown_topic_or_partition || error == ErrorCode::unknown_topic_id;
}

/// Internal topics belong to their coordinators. Kafka lets its admin client write there:
/// with a tombstone a person can remove what a coordinator cannot load.
Result<> no_internal_topic(const RequestContext& context, const Partition& partition) {
  if (!partition.is_internal()) return {};
  if (context.caller.client_id == "__admin_client") return {};
  return fail(ErrorCode::invalid_topic_exception, "clients may not write to an internal topic");
}

Result<std::shared_ptr<Partition>> find(const Broker& broker, const RequestContext& context,
                                        const TopicData& topic, PartitionIndex index) {
  const bool by_id = context.version >= first_produce_by_id;
  auto found = by_id ? broker.partitions.find(topic.topic_id, index)
                     : broker.partitions.find(topic.name, index);
  if (found) return found;
  return fail(by_id ? broker.partitions.why_missing(topic.topic_id, index)
                    : broker.partitions.why_missing(topic.name, index));
}

/// The records stand in the request's frame, which is this request's alone: base offset and leader
/// epoch are stamped in place.
MutableBytes stampable(BytesView records) {
  return {const_cast<std::byte*>(records.data()), records.size()};
}

class Produce {
 public:
  Produce(Broker& broker, const RequestContext& context, const ProduceRequest& request)
      : broker_(broker),
        context_(context),
        request_(request),
        transaction_(broker, context, request) {}

  runtime::Task<ProduceResponse> run() {
    if (request_.transactional_id) co_await confirm_transaction();
    answer_.responses.reserve(request_.topic_data.size());
    std::size_t place = 0;
    for (const TopicData& topic : request_.topic_data) {
      auto& topic_response = answer_.responses.emplace_back();
      topic_response.name = topic.name;
      topic_response.topic_id = topic.topic_id;
      topic_response.partition_responses.resize(topic.partition_data.size());
      for (std::size_t i = 0; i < topic.partition_data.size(); ++i) {
        PartitionResponse& response = topic_response.partition_responses[i];
        response.index = topic.partition_data[i].index;
        co_await append(topic, topic.partition_data[i], place++, response);
      }
    }
    if (!unacknowledged_.empty()) {
      context_.let_next_start();
      context_.release_request();  // the follower that this waits for may need the memory to ask
      const Instant began = broker_.now();
      co_await acknowledge();
      context_.note_wait(broker_.now() - began);
    }
    co_return std::move(answer_);
  }

 private:
  runtime::Task<> confirm_transaction() {
    std::size_t place = 0;
    for (const TopicData& topic : request_.topic_data) {
      for (const ProducedPartition& data : topic.partition_data) {
        auto partition = find(broker_, context_, topic, PartitionIndex(data.index));
        if (partition && data.records) transaction_.note(place, **partition, data.records->view());
        ++place;
      }
    }
    return transaction_.confirm();
  }

  runtime::Task<> append(const TopicData& topic, const ProducedPartition& data, std::size_t place,
                         PartitionResponse& response) {
    const BytesView records = data.records ? data.records->view() : BytesView{};
    if (const auto refusal = refusal_before(topic, data.index, records)) {
      co_return refuse(topic, response, *refusal);
    }
    auto partition = find(broker_, context_, topic, PartitionIndex(data.index));
    if (!partition) {
      note_refusal(topic, data.index, records, partition.error());
      co_return refuse(topic, response, partition.error());
    }
    if (request_.acks < -1 || request_.acks > 1) {
      co_return refuse(topic, response,
                       {ErrorCode::invalid_required_acks, "acks must be -1, 0 or 1"});
    }
    if (auto allowed = no_internal_topic(context_, **partition); !allowed) {
      co_return refuse(topic, response, allowed.error());
    }
    if (auto valid = tiering::check_for_foreign_records((*partition)->id().topic,
                                                        context_.caller.client_id, records);
        !valid) {
      note_refusal(topic, data.index, records, valid.error());
      co_return refuse(topic, response, valid.error());
    }
    const auto admission = transaction_.admission(place, records);
    if (!admission) {
      note_refusal(topic, data.index, records, admission.error());
      co_return refuse(topic, response, admission.error());
    }
    std::vector<record::RecordError> errors;
    auto appended = co_await (*partition)
                        ->append({.batches = stampable(records),
                                  .acks = RequiredAcks(request_.acks),
                                  .admission = *admission,
                                  .produce_version = context_.version,
                                  .errors = &errors,
                                  .is_import = is_import_});
    Traffic& traffic = broker_.traffic;
    if (!appended) {
      note_refusal(topic, data.index, records, appended.error());
      for (const record::RecordError& error : errors) {
        response.record_errors.push_back(
            {.batch_index = error.batch_index, .batch_index_error_message = error.why});
      }
      refuse(topic, response, appended.error());
      if (appended.error().code == ErrorCode::message_too_large) {
        traffic.bytes_rejected.add(static_cast<double>(records.size()));
      }
      co_return;
    }
    count_traffic(**partition, records, *appended);
    note_if_expired(**partition, appended->max_timestamp);
    response.base_offset = appended->first_offset.value();
    response.log_append_time_ms = appended->log_append_time;
    response.log_start_offset = appended->log_start.value();
    if (is_import_) {
      response.base_offset = appended->last_offset.value() + 1;
      set_backup_tag(response.unknown_tags);
    }
    if (request_.acks == static_cast<std::int16_t>(RequiredAcks::all) ||
        (appended->needs_commit && request_.acks != 0)) {
      Unacknowledged one{&topic, std::move(*partition), *appended, &response};
      if (!one.is_acknowledged_now()) unacknowledged_.push_back(std::move(one));
    }
  }

  /// The offsets of an import include gaps, so they do not count as messages.
  void count_traffic(Partition& partition, BytesView records, const PartitionAppended& appended) {
    const auto bytes = static_cast<double>(records.size());
    broker_.traffic.bytes_in.add(bytes);
    partition.traffic().bytes_in.add(bytes);
    if (is_import_) return;
    const auto messages = static_cast<double>(appended.last_offset - appended.first_offset + 1);
    broker_.traffic.messages_in.add(messages);
    partition.traffic().messages_in.add(messages);
  }

  void note_if_expired(const partition::Partition& partition, std::int64_t timestamp) const {
    const storage::LogOptions& options = partition.options();
    const std::int64_t retention_ms = options.retention.retention_ms;
    if (!options.deletes_by_policy || retention_ms < 0 || timestamp < 0) return;
    if (to_timestamp(broker_.shard.clock().wall()) - timestamp <= retention_ms) return;
    record_for(context_.caller, broker_.shard,
               {.kind = EventKind::topic,
                .code = event_code::expired_on_arrival,
                .topic = partition.id().topic,
                .detail = std::to_string(timestamp)});
  }

  void refuse(const TopicData& topic, PartitionResponse& response, const Error& error) {
    response.error_code = error.code;
    response.base_offset = -1;
    response.log_append_time_ms = -1;
    response.log_start_offset = -1;
    if (*error.why != '\0') response.error_message = error.why;
    broker_.traffic.failed_produce_requests.add();
    if (error.code == ErrorCode::not_leader_or_follower &&
        context_.version >= first_version_with_leader) {
      const PartitionIndex index(response.index);
      name_leader(broker_, context_, {topic.topic_id, topic.name, index}, answer_, response);
    }
    if (!is_passing(error.code)) log_refusal(topic, response, error);
  }

  void log_refusal(const TopicData& topic, const PartitionResponse& response, const Error& error) {
    const std::string* known = broker_.partitions.name_of(topic.topic_id);
    const std::string& name = known == nullptr ? topic.name : *known;
    const auto& records = response.record_errors;
    record_for(
        context_.caller, broker_.shard,
        {.kind = EventKind::rejected_request,
         .code = to_string(error.code),
         .topic = name,
         .transactional_id = request_.transactional_id.value_or(""),
         .detail =
             records.empty() ? error.why : records.front().batch_index_error_message.value_or("")});
    const auto count = broker_.refusals.to_log(name, error.code, broker_.now());
    if (!count) return;
    logging::warn(
        "produce request rejected partition={}-{} client={}:{} client_id={} error={} reason=\"{}\" "
        "count={}",
        name, response.index, context_.caller.host, context_.caller.port, context_.caller.client_id,
        to_string(error.code), error.why, *count);
  }

  /// Of the batch that the producer sent before this one, if they share it.
  std::optional<Error> refusal_before(const TopicData& topic, std::int32_t index,
                                      BytesView records) const {
    if (context_.resources.refused == nullptr || context_.resources.refused->empty())
      return std::nullopt;
    return context_.resources.refused->shared_by(key_of(topic, index), records);
  }

  void note_refusal(const TopicData& topic, std::int32_t index, BytesView records,
                    const Error& error) const {
    if (context_.resources.refused != nullptr) {
      context_.resources.refused->note(key_of(topic, index), records, error);
    }
  }

  TopicPartition key_of(const TopicData& topic, std::int32_t index) const {
    const bool by_id = context_.version >= first_produce_by_id;
    return {by_id ? topic.topic_id.text() : topic.name, PartitionIndex(index)};
  }

  runtime::Task<> acknowledge() {
    const Instant deadline =
        broker_.now() + std::chrono::milliseconds(std::max(request_.timeout_ms, 0));
    for (Unacknowledged& one : unacknowledged_) {
      if (one.is_acknowledged_now()) continue;
      auto committed = co_await one.partition->wait_committed(one.appended.last_offset,
                                                              one.appended.leader_epoch, deadline);
      if (!committed) refuse(*one.topic, *one.response, committed.error());
    }
  }

  Broker& broker_;
  const RequestContext& context_;
  const ProduceRequest& request_;
  bool is_import_ = has_backup_tag(request_.unknown_tags);
  TransactionBatches transaction_;
  ProduceResponse answer_;
  std::vector<Unacknowledged> unacknowledged_;
};

}  // namespace

runtime::Task<ProduceResponse> handle(Broker& broker, const RequestContext& context,
                                      ProduceRequest request) {
  broker.traffic.produce_requests.add();
  partition::ProduceGate& gate = broker.partitions.produce_gate();
  if (!broker.stall_guard.is_over()) co_await broker.stall_guard.wait();
  if (gate.closed()) co_await gate.wait_open();
  const partition::ProduceGate::Pass inside(gate);
  Produce produce(broker, context, request);
  co_return co_await produce.run();
}

}  // namespace cairn::broker
