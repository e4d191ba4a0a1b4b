// SPDX-License-Identifier: Apache-2.0
// The producer's loop: what is ready goes out, one request a broker, and answers come back. Nothing
// here suspends but run(), dial(), ship() and the identity's request, and each looks anew after
// waking.
#include "sender.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/protocol/messages/init_producer_id.hpp>

#include "errors.hpp"

namespace cairn::client {

namespace {

constexpr std::int16_t last_produce_with_names = 12;
constexpr std::int16_t last_produce_v1 = 11;        // of transaction.version
constexpr Duration usual_wait = milliseconds(500);  // for an answer, at most
constexpr Duration usual_end = milliseconds(20);    // of a transaction, at its coordinator

std::optional<Instant> earlier(std::optional<Instant> one, std::optional<Instant> other) {
  if (!one || !other) return one ? one : other;
  return std::min(*one, *other);
}

/// Most of what can be tried again a leader also says of a batch that it has appended, and that
/// then waited for its followers in vain: the leadership moved, the topic went, a disk failed.
Outcome outcome_of(ErrorCode code) {
  const bool refused = code == ErrorCode::not_enough_replicas ||
                       (!is_retriable(code) && code != ErrorCode::unknown_server_error);
  return refused ? Outcome::refused : Outcome::unknown;
}

void note_invalid_records(PendingBatch& batch, const auto& answer) {
  for (const auto& one : answer.record_errors) {
    if (one.batch_index < 0 || one.batch_index >= batch.builder.record_count()) continue;
    const auto& why = one.batch_index_error_message;
    batch.fate->invalid.insert_or_assign(
        batch.first_index + one.batch_index,
        error_of(answer.error_code, why ? why : answer.error_message));
  }
}

}  // namespace

runtime::Task<> Producer::Sender::run() {
  while (!tasks_.stopping()) {
    const auto next = send_ready(cluster_.now());
    auto& clock = cluster_.shard().clock();
    const Instant until = next.value_or(cluster_.now() + minutes(1));
    co_await wake_.wait_until(clock, until);
  }
}

runtime::Task<> Producer::Sender::watch_metadata() {
  while (co_await cluster_.refreshed().wait()) {
    if (!transactions_) forget_idle_topics();  // else between transactions
    wake_.set();
  }
}

/// Sends all that may go; returns when to look again.
std::optional<Instant> Producer::Sender::send_ready(Instant now) {
  std::erase_if(active_, [](PartitionQueue* queue) {
    queue->is_active = !queue->empty();
    return !queue->is_active;
  });
  if (options_.idempotent && identity_.id == no_producer) {
    if (!obtaining_identity_ && std::ranges::any_of(active_, &PartitionQueue::has_waiting)) {
      obtaining_identity_ = true;
      tasks_.spawn(obtain_identity());
    }
    std::optional<Instant> next;
    for (auto* queue : active_) {
      expire(*queue, now);
      next = earlier(next, queue->expires_at());
    }
    return next;
  }
  while (true) {
    std::map<BrokerId, Shipment> shipments;
    const auto next = gather(now, shipments);
    if (transactions_ && !transactions_->transaction().to_add().empty() &&
        !std::exchange(adding_partitions_, true)) {
      tasks_.spawn(add_partitions());
    }
    if (shipments.empty()) return next;
    for (auto& [broker, shipment] : shipments) {
      requests_in_flight_[broker]++;
      statistics_.requests++;
      tasks_.spawn(ship(std::move(shipment)));
    }
  }
}

/// Takes at most one batch of each queue, as far as requests have room.
std::optional<Instant> Producer::Sender::gather(Instant now,
                                                std::map<BrokerId, Shipment>& shipments) {
  std::optional<Instant> next;
  const auto count = active_.size();
  if (count > 0) turn_ = (turn_ + 1) % count;
  for (std::size_t i = 0; i < count; i++) {
    PartitionQueue& queue = *active_[(turn_ + i) % count];
    tend(queue, now);
    next = earlier(next, queue.expires_at());
    const auto ready = queue.ready_at(may_linger());
    if (!ready) continue;
    if (*ready > now) {
      next = earlier(next, ready);
      continue;
    }
    const BrokerId leader = cluster_.metadata().leader(queue.partition());
    if (leader == no_broker) {
      cluster_.miss_leader(queue.partition());
      continue;
    }
    if (transactions_ && transactions_->transaction().must_add(queue.partition())) continue;
    queue.set_topic(cluster_.metadata().topic(queue.partition().topic)->id);
    if (!queue.ready_at(may_linger())) continue;  // made anew, while batches are under way
    auto found = shipments.find(leader);
    if (found == shipments.end()) {
      if (requests_in_flight_[leader] >= options_.max_in_flight || !reaches(leader)) continue;
      found = shipments.emplace(leader, Shipment{leader, {}, 0, {}}).first;
    }
    Shipment& shipment = found->second;
    const auto size = queue.front_size();
    if (!shipment.batches.empty() && shipment.bytes + size > options_.max_request_size) continue;
    shipment.bytes += size;
    shipment.batches.push_back({&queue, &queue.take(identity_), leader});
    if (transactions_) transactions_->transaction().touch();
  }
  return next;
}

void Producer::Sender::tend(PartitionQueue& queue, Instant now) {
  expire(queue, now);
  if (queue.needs_identity() && !transactions_) renew_identity(queue);
}

void Producer::Sender::expire(PartitionQueue& queue, Instant now) {
  Error why{ErrorCode::request_timed_out,
            "the record was not delivered within delivery.timeout.ms"};
  if (!unreachable_.empty()) {
    const auto found = unreachable_.find(cluster_.metadata().leader(queue.partition()));
    if (found != unreachable_.end()) {
      why.why = found->second.why;
      why.detail = found->second.detail;
    }
  }
  const auto ended = queue.expire(why, now);
  release(ended);
  if (ended.failed > 0) spoil(why);
}

Producer::Sender::Linger Producer::Sender::may_linger() const {
  return flushing_ > 0 || closing_ || waiting_for_room_ > 0 ? Linger::no : Linger::yes;
}

/// Without a connection batches stay in their queues: another may lead before there is one.
bool Producer::Sender::reaches(BrokerId broker) {
  const auto peer = cluster_.peer(broker, Channel::data);
  if (!peer || (*peer)->connected()) {
    unreachable_.erase(broker);
    return true;
  }
  if (dialling_.insert(broker).second) tasks_.spawn(dial(broker));
  return false;
}

runtime::Task<> Producer::Sender::dial(BrokerId broker) {
  const auto reached = co_await cluster_.reach(broker, Channel::data, cluster_.call_deadline());
  dialling_.erase(broker);
  if (!reached && !tasks_.stopping()) unreachable_.insert_or_assign(broker, reached.error());
  wake_.set();
}

runtime::Task<> Producer::Sender::ship(Shipment shipment) {
  auto response = co_await exchange(shipment);
  requests_in_flight_[shipment.broker]--;
  if (response) {
    on_response(shipment, *response);
  } else {
    on_failure(shipment, response.error());
  }
  wake_.set();
}

runtime::Task<Result<protocol::ProduceResponse>> Producer::Sender::exchange(Shipment& shipment) {
  const Instant deadline = cluster_.call_deadline();
  CO_TRY(auto peer, co_await cluster_.reach(shipment.broker, Channel::data, deadline));
  std::size_t bytes = 0;
  auto request = make_request(shipment, bytes);
  CO_TRY(auto version, peer->common_version(protocol::ProduceRequest::api_key,
                                            protocol::ProduceRequest::versions));
  const bool ids_known = std::ranges::none_of(
      request.topic_data, [](const auto& topic) { return topic.topic_id.is_zero(); });
  if (!ids_known) version = std::min(version, last_produce_with_names);
  if (transactions_) {
    // The version says who tells the coordinator of the partitions: we, or the brokers (KIP-890).
    const bool is_v1 = transactions_->transaction().version() == TransactionVersion::v1;
    if (is_v1) version = std::min(version, last_produce_v1);
  }
  statistics_.bytes += bytes;
  statistics_.batches += shipment.batches.size();
  if (options_.acks == Acks::none) {
    CO_TRY(co_await peer->send(std::move(request), version, deadline));
    co_return protocol::ProduceResponse{};
  }
  const auto still_leads = [&] {
    return std::ranges::any_of(shipment.batches, [&](const SentBatch& sent) {
      return cluster_.metadata().leader(sent.queue->partition()) == shipment.broker;
    });
  };
  const AwaitedAnswer awaited(cluster_, shipment.broker, cluster_.now() + usual_wait, still_leads);
  co_return co_await peer->call_by(std::move(request), version, deadline);
}

protocol::ProduceRequest Producer::Sender::make_request(Shipment& shipment, std::size_t& bytes) {
  protocol::ProduceRequest request;
  request.transactional_id = options_.transactional_id;
  request.acks = static_cast<std::int16_t>(options_.acks);
  request.timeout_ms = static_cast<std::int32_t>(
      std::chrono::duration_cast<milliseconds>(cluster_.options().request_timeout).count());
  std::map<std::string, std::size_t> places;
  for (const auto& sent : shipment.batches) {
    const auto& partition = sent.queue->partition();
    const auto [place, fresh] = places.try_emplace(partition.topic, request.topic_data.size());
    if (fresh) {
      auto& topic = request.topic_data.emplace_back();
      topic.name = partition.topic;
      if (const auto* known = cluster_.metadata().topic(partition.topic))
        topic.topic_id = known->id;
      shipment.names.emplace(topic.topic_id, topic.name);
    }
    auto& data = request.topic_data[place->second].partition_data.emplace_back();
    data.index = partition.partition.value();
    data.records = protocol::Records::owning(sent.queue->encode(*sent.batch));
    bytes += data.records->size();
  }
  return request;
}

void Producer::Sender::on_failure(const Shipment& shipment, Error error) {
  for (const auto& sent : shipment.batches) {
    if (passes(error.code)) {
      retry(sent, error, Outcome::unknown);
    } else {
      give_up(sent, error, Outcome::unknown);
    }
  }
  if (wants_metadata(error.code)) cluster_.mark_stale();
}

void Producer::Sender::on_response(const Shipment& shipment,
                                   const protocol::ProduceResponse& response) {
  if (options_.acks == Acks::none) {
    for (const auto& sent : shipment.batches) on_success(sent, no_offset, no_timestamp);
    return;
  }
  std::map<TopicPartition, const Answer*> answers;
  for (const auto& topic : response.responses) {
    const auto sent = shipment.names.find(topic.topic_id);
    const bool by_id = topic.name.empty() && sent != shipment.names.end();
    const std::string& name = by_id ? sent->second : topic.name;
    for (const auto& partition : topic.partition_responses) {
      answers.emplace(TopicPartition{name, PartitionIndex(partition.index)}, &partition);
    }
  }
  for (const auto& sent : shipment.batches) {
    const auto found = answers.find(sent.queue->partition());
    if (found == answers.end()) {
      cluster_.mark_stale();
      retry(sent,
            {ErrorCode::unknown_topic_id,
             "the topic was deleted or recreated after the request was sent"},
            Outcome::unknown);
      continue;
    }
    const Answer& answer = *found->second;
    if (answer.error_code == ErrorCode::none) {
      on_success(sent, Offset(answer.base_offset), answer.log_append_time_ms);
    } else {
      heed_leader(sent.queue->partition(), answer, response);
      note_invalid_records(*sent.batch, answer);
      on_error(sent, error_of(answer.error_code, answer.error_message));
    }
  }
}

/// A broker that does not lead the partition says who does, and where (KIP-951).
void Producer::Sender::heed_leader(const TopicPartition& partition, const Answer& answer,
                                   const protocol::ProduceResponse& response) {
  const BrokerId leader(answer.current_leader.leader_id);
  std::optional<BrokerNode> node;
  for (const auto& named : response.node_endpoints) {
    if (BrokerId(named.node_id) != leader) continue;
    node = {leader, {named.host, static_cast<std::uint16_t>(named.port)}, named.rack};
  }
  cluster_.metadata().adopt_leader(partition, leader, Epoch(answer.current_leader.leader_epoch),
                                   node);
}

void Producer::Sender::on_error(const SentBatch& sent, Error error) {
  using enum ErrorCode;
  switch (error.code) {
    case duplicate_sequence_number:  // it is in the log since an attempt before
      on_success(sent, no_offset, no_timestamp);
      return;
    case message_too_large:
    case record_list_too_large:
      if (may_send() && sent.queue->split(*sent.batch)) {
        statistics_.retries++;
      } else {
        give_up(sent, error, Outcome::refused);
      }
      return;
    default:
      break;
  }
  if (transactions_) return on_error_in_transaction(sent, error);
  switch (error.code) {
    case invalid_producer_epoch:
    case producer_fenced:
    case invalid_producer_id_mapping:
      identity_ = {};  // of no use any more: ask for another
      [[fallthrough]];
    case out_of_order_sequence_number:
    case unknown_producer_id:
      if (!options_.idempotent) return give_up(sent, error, Outcome::refused);
      if (sent.queue->sequence_broken(*sent.batch)) {
        logging::debug(
            "the broker lost the producer's sequence partition={} producer={} epoch={} sequence={} "
            "error={}",
            sent.queue->partition(), sent.batch->identity.id, sent.batch->identity.epoch,
            sent.batch->base_sequence, to_string(error.code));
      }
      retry(sent, error, Outcome::refused);
      return;
    default:
      break;
  }
  if (wants_metadata(error.code)) cluster_.mark_stale();
  if (is_retriable(error.code)) {
    retry(sent, error, outcome_of(error.code));
  } else {
    give_up(sent, error, outcome_of(error.code));
  }
}

void Producer::Sender::on_success(const SentBatch& sent, Offset base_offset,
                                  std::int64_t append_time) {
  release(sent.queue->acknowledged(*sent.batch, base_offset, append_time, cluster_.now()));
}

void Producer::Sender::retry(const SentBatch& sent, Error error, Outcome outcome) {
  // A transaction that is spoiled or aborted sends nothing more.
  if (!may_send()) return give_up(sent, error, outcome);
  statistics_.retries++;
  const Duration pause = pause_before_retry(sent, error.code);
  const auto ended = sent.queue->retry(*sent.batch, error, outcome, pause, cluster_.now());
  release(ended);
  if (ended.failed > 0) spoil(error);
}

void Producer::Sender::give_up(const SentBatch& sent, Error error, Outcome outcome) {
  release(sent.queue->failed(*sent.batch, error, outcome, cluster_.now()));
  spoil(error);
}

void Producer::Sender::release(PartitionQueue::Ended ended) {
  statistics_.records += ended.delivered;
  statistics_.failed += ended.failed;
  if (ended.freed == 0) return;
  held_bytes_ -= ended.freed;
  room_.set();
}

Duration Producer::Sender::pause_before_retry(const SentBatch& sent, ErrorCode code) const {
  const BrokerId leader = cluster_.metadata().leader(sent.queue->partition());
  if (leader != no_broker && leader != sent.to) return Duration::zero();  // known to have moved
  const auto& options = cluster_.options();
  if (code == ErrorCode::concurrent_transactions) {  // the last one ends at this moment
    return std::min(options.retry_backoff, usual_end);
  }
  const int doublings = clamp_value(sent.batch->attempts - 1, 0, 10);
  return std::min(options.retry_backoff * (1 << doublings), options.retry_backoff_max);
}

/// A queue whose sequences broke begins again at 0 under a newer epoch.
void Producer::Sender::renew_identity(PartitionQueue& queue) {
  begin_epoch();
  if (identity_.id != no_producer) queue.renew(identity_);
}

/// Under a newer epoch no log knows a sequence yet. Queues keep theirs until they are idle.
void Producer::Sender::begin_epoch() {
  if (identity_.id == no_producer) return;  // on its way
  if (identity_.epoch.value() == std::numeric_limits<std::int16_t>::max()) {
    identity_ = {};
    wake_.set();
    return;
  }
  identity_.epoch = identity_.epoch + 1;
}

runtime::Task<> Producer::Sender::obtain_identity() {
  Backoff backoff(cluster_.options());
  while (!tasks_.stopping()) {
    protocol::InitProducerIdRequest request;
    request.transactional_id = std::nullopt;
    request.transaction_timeout_ms = std::numeric_limits<std::int32_t>::max();
    request.producer_id = no_producer.value();
    request.producer_epoch = no_producer_epoch.value();
    auto response = co_await cluster_.call_any(std::move(request), cluster_.call_deadline());
    const auto code = response ? response->error_code : response.error().code;
    if (code == ErrorCode::none) {
      identity_ = {ProducerId(response->producer_id), ProducerEpoch(response->producer_epoch)};
      break;
    }
    if (!is_retriable(code)) {  // what is sent later asks again: it may be allowed by then
      const Error why = response ? error_of(code) : response.error();
      for (auto* queue : active_) release(queue->fail_waiting(why, cluster_.now()));
      break;
    }
    if (!co_await cluster_.pause(backoff)) break;
  }
  obtaining_identity_ = false;
  wake_.set();
}

}  // namespace cairn::client
