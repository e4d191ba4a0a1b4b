// SPDX-License-Identifier: Apache-2.0
#include "stray_evidence.hpp"

#include <cairn/record/batch.hpp>
#include <cairn/replication/corruption_notice.hpp>

#include "replica_requests.hpp"

namespace cairn::partition {
namespace {

using ServedPartition = protocol::FetchResponse::PartitionData;

protocol::FetchRequest inquiry_request(const StrayInquiry& inquiry, Offset offset) {
  constexpr std::int32_t remote_read_wait_ms = 2'000;
  protocol::FetchRequest request = comparing_fetch_request(inquiry.key, offset, inquiry.version);
  request.min_bytes = 1;
  request.max_wait_ms = remote_read_wait_ms;
  request.topics[0].partitions[0].current_leader_epoch = inquiry.leader_epoch.value();
  request.topics[0].partitions[0].partition_max_bytes = 1;  // the first batch is always returned
  return request;
}

/// Only a leader responds to OffsetForLeaderEpoch. Any replica reports the end of an epoch to a
/// fetch from beyond its log.
runtime::Task<Result<ServedPartition>> fetch_epoch_end(transport::Peer& peer,
                                                       const StrayInquiry& inquiry) {
  protocol::FetchRequest request = inquiry_request(inquiry, Offset(INT64_MAX / 2));
  request.max_wait_ms = 0;
  request.topics[0].partitions[0].last_fetched_epoch = inquiry.stray_end.epoch.value();
  CO_TRY(auto answer, co_await peer.ask(std::move(request), inquiry.version, inquiry.deadline));
  auto& topics = answer.response.responses;
  if (topics.size() != 1 || topics[0].partitions.size() != 1)
    co_return fail(ErrorCode::unknown_server_error, "the response lacks the partition");
  topics[0].partitions[0].records.reset();  // they refer to the response's buffer
  co_return std::move(topics[0].partitions[0]);
}

/// The epoch and base offset of the first batch that ends above `offset`, which must exist.
runtime::Task<Result<log::EpochEntry>> fetch_first_batch(transport::Peer& peer,
                                                         const StrayInquiry& inquiry,
                                                         Offset offset) {
  protocol::FetchRequest request = inquiry_request(inquiry, offset);
  CO_TRY(const auto answer,
         co_await peer.ask(std::move(request), inquiry.version, inquiry.deadline));
  const auto& topics = answer.response.responses;
  if (topics.size() != 1 || topics[0].partitions.size() != 1)
    co_return fail(ErrorCode::unknown_server_error, "the response lacks the partition");
  const ServedPartition& served = topics[0].partitions[0];
  if (served.error_code != ErrorCode::none) co_return fail(served.error_code);
  CO_TRY(const record::BatchView batch,
         record::BatchView::parse(served.records ? served.records->view() : BytesView()));
  if (batch.next_offset() <= offset || !batch.crc_matches())
    co_return fail(ErrorCode::corrupt_message, "the replica returned an invalid batch");
  co_return log::EpochEntry{batch.leader_epoch(), batch.base_offset()};
}

}  // namespace

runtime::Task<Result<log::ReplicaEvidence>> fetch_stray_evidence(transport::Peer& peer,
                                                                 StrayInquiry inquiry) {
  CO_TRY(const ServedPartition served, co_await fetch_epoch_end(peer, inquiry));
  if (served.error_code == ErrorCode::offset_out_of_range) co_return log::ReplicaEvidence();
  if (served.error_code != ErrorCode::none) co_return fail(served.error_code);
  log::ReplicaEvidence evidence{
      .epoch_end = {Epoch(served.diverging_epoch.epoch), Offset(served.diverging_epoch.end_offset)},
      .log_start = Offset(served.log_start_offset),
      .first_corrupt = replication::first_corrupt_of(served)};
  const Offset end = inquiry.stray_end.end_offset, high_watermark(served.high_watermark);
  if (high_watermark < std::min(evidence.epoch_end.end_offset, end))
    co_return fail(ErrorCode::offset_not_available, "the records are not committed yet");
  if (evidence.epoch_end.end_offset < end || evidence.first_corrupt.value_or(end) < end)
    co_return evidence;
  if (inquiry.suspect && *inquiry.suspect >= evidence.log_start) {
    CO_TRY(co_await fetch_first_batch(peer, inquiry, *inquiry.suspect));
  }
  const Offset last = std::max(end - 1, evidence.log_start);
  if (inquiry.needs_batch && last < high_watermark) {
    CO_TRY(evidence.batch, co_await fetch_first_batch(peer, inquiry, last));
  }
  co_return evidence;
}

}  // namespace cairn::partition
