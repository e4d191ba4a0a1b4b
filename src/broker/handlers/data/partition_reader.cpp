// SPDX-License-Identifier: Apache-2.0
#include "partition_reader.hpp"

#include <algorithm>

#include <cairn/base/mutant.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/repairs.hpp>
#include <cairn/replication/corruption_notice.hpp>
#include <cairn/replication/removal_bound.hpp>

#include "near_replica.hpp"

namespace cairn::broker {
namespace {

using storage::ReadBound;

constexpr std::int16_t first_version_from_followers = 11;
constexpr std::int16_t first_version_with_tags = 12;
constexpr std::int16_t first_version_with_replica_state = 15;
constexpr std::int32_t consumer = -1;  // other negative IDs compare replicas

ReadBound bound_of(std::int32_t replica, const protocol::FetchRequest& request) {
  if (replica != consumer) return ReadBound::log_end;
  return request.isolation_level == 1 ? ReadBound::last_stable : ReadBound::high_watermark;
}

void describe(const FetchedPartition& one, PartitionReader::Data& data) {
  data.high_watermark = one.partition->high_watermark().value();
  data.last_stable_offset = one.partition->last_stable().value();
  data.log_start_offset = one.partition->records().log_start().value();
}

/// A follower that gets no bound assumes the high watermark, so one that keeps up needs none.
/// REQUIRES: the records were read already, so that the bound covers a compaction during the read.
void add_removal_bound(const FetchedPartition& one, PartitionReader::Data& data) {
  const std::optional<Offset> bound = one.partition->records().removal_bound();
  if (bound && one.what.fetch_offset < std::max(*bound, Offset(data.high_watermark)))
    replication::set_removal_bound(data, *bound);
}

}  // namespace

PartitionReader::PartitionReader(const Broker& broker, const RequestContext& context,
                                 const protocol::FetchRequest& request)
    : broker_(broker),
      context_(context),
      request_(request),
      replica_(replica_of(context, request)),
      only_leaders_(is_follower() ||
                    (replica_ == consumer && context.version < first_version_from_followers)),
      may_redirect_(broker.names_near_replicas && replica_ == consumer && !only_leaders_ &&
                    !request.rack_id.empty()),
      bound_(bound_of(replica_, request)),
      leadership_(broker.shard.clock()) {}

std::int32_t PartitionReader::replica_of(const RequestContext& context,
                                         const protocol::FetchRequest& request) {
  return context.version >= first_version_with_replica_state ? request.replica_state.replica_id
                                                             : request.replica_id;
}

Result<> PartitionReader::check(const FetchedPartition& one) const {
  const Epoch current = one.what.current_leader_epoch;
  if (replica_ == consumer) {
    TRY(one.partition->check_restored(ErrorCode::replica_not_available));
  }
  if (only_leaders_) return one.partition->check_leader(current);
  TRY(one.partition->check_replica(current));
  if (replica_ != consumer || one.partition->leads()) return {};
  // A follower outside the ISR may receive nothing more, so its consumers return to the leader.
  if (one.what.fetch_offset < one.partition->records().bound_of(bound_)) return {};
  const metadata::Partition* state = broker_.partitions.image()->partition(
      one.partition->topic_id(), one.partition->id().partition);
  if (state == nullptr || state->in_isr(broker_.config.node_id)) return {};
  return fail(ErrorCode::not_leader_or_follower, "this follower is not in sync");
}

void PartitionReader::examine(FetchedPartition& one) const {
  one.available = 0;
  one.far_behind = one.is_remote = false;
  if (!one.partition || one.error.code != ErrorCode::none) return;
  if (auto may_read = check(one); !may_read) {
    one.error = may_read.error();
    return;
  }
  const partition::PartitionRecords log = one.partition->records();
  const Offset offset = one.what.fetch_offset;
  if (may_redirect_) {
    one.nearer = near_replica(*one.partition, offset, request_.rack_id, *broker_.partitions.image(),
                              context_.caller.listener);
    if (one.nearer != no_broker) return;
  }
  if (one.what.last_fetched_epoch >= Epoch(0)) {
    const log::EpochEnd end = log.epoch_end(one.what.last_fetched_epoch);
    if (end.epoch == no_epoch || end.end_offset == no_offset || offset < log.log_start()) {
      one.error = {ErrorCode::offset_out_of_range, ""};
      return;
    }
    if (end.epoch < one.what.last_fetched_epoch || end.end_offset < offset) {
      one.diverging = end;
      return;
    }
  }
  if (offset < log.log_start() || offset > log.log_end()) {
    one.error = {ErrorCode::offset_out_of_range, ""};
    return;
  }
  if (log.is_remote(offset)) {
    one.is_remote = !is_follower();
    if (is_follower()) one.error = {ErrorCode::offset_moved_to_tiered_storage, ""};
    return;
  }
  if (is_follower() && one.partition->holds_back(BrokerId(replica_))) return;
  one.at_end = log.bound_of(bound_) == log.log_end();
  one.far_behind = log.is_far_behind(offset, bound_);
  one.available = log.available(offset, bound_);
}

runtime::Task<PartitionReader::Data> PartitionReader::read(FetchedPartition& one, std::int64_t left,
                                                           bool first) {
  Data data;
  data.partition_index = one.what.key.partition.value();
  data.records.emplace();
  data.aborted_transactions.reset();
  data.high_watermark = -1;
  if (one.error.code == ErrorCode::none && one.partition) {
    // Leadership may have moved while the request waited.
    if (auto may_read = check(one); !may_read) one.error = may_read.error();
  }
  if (one.error.code == ErrorCode::none) {
    if (one.diverging) {
      describe(one, data);
      data.diverging_epoch.epoch = one.diverging->epoch.value();
      data.diverging_epoch.end_offset = one.diverging->end_offset.value();
      const auto corrupt = one.partition->records().local_log().damage().first_to_repair();
      if (corrupt && replica_ == partition::debugging_replica_id)
        replication::set_first_corrupt(data, *corrupt);
    } else if (one.nearer != no_broker) {
      describe(one, data);
      data.preferred_read_replica = one.nearer.value();
    } else if (is_follower() && one.partition->holds_back(BrokerId(replica_))) {
      describe(one, data);
    } else {
      co_await read_records(one, left, first, data);
      // A read restarts after a truncation, and the replica may follow another leader by then.
      if (auto may_read = check(one); !may_read) one.error = may_read.error();
    }
  }
  if (is_unknown_here(one)) {
    const auto leads = co_await leadership_.confirm(*one.partition);
    if (!leads) one.error = leads.error();
  }
  co_return data;
}

std::optional<PartitionReader::Data> PartitionReader::read_at_end(
    const FetchedPartition& one) const {
  if (!one.partition || one.error.code != ErrorCode::none) return std::nullopt;
  if (one.diverging || one.nearer != no_broker) return std::nullopt;
  const partition::PartitionRecords log = one.partition->records();
  const Offset offset = one.what.fetch_offset;
  if (offset != log.log_end() || offset != log.bound_of(bound_) || !check(one)) return std::nullopt;
  Data data;
  data.partition_index = one.what.key.partition.value();
  data.records.emplace();
  data.aborted_transactions.reset();
  if (bound_ == ReadBound::last_stable) data.aborted_transactions.emplace();
  describe(one, data);
  return data;
}

/// A deposed leader that does not know it yet lacks its successor's records. Returning
/// OFFSET_OUT_OF_RANGE would reset a consumer to the beginning of the log.
bool PartitionReader::is_unknown_here(const FetchedPartition& one) const {
  return one.error.code == ErrorCode::offset_out_of_range && !is_follower() &&
         one.partition->leads() && one.what.fetch_offset >= one.partition->records().log_start();
}

runtime::Task<> PartitionReader::read_records(FetchedPartition& one, std::int64_t left, bool first,
                                              Data& data) {
  const std::int64_t most =
      std::max<std::int64_t>(std::min<std::int64_t>(left, one.what.max_bytes), 0);
  const storage::LogRead request{
      .offset = one.what.fetch_offset,
      .max_bytes = static_cast<std::size_t>(most),
      .bound = MUTANT("L14") && one.at_end ? ReadBound::log_end : bound_,
      .first_batch = first ? storage::FirstBatch::always : storage::FirstBatch::if_it_fits,
      .may_stay_in_file = context_.resources.sends_files,
      // A replica that repairs itself asks which offsets exist.
      .missing = replica_ == partition::debugging_replica_id
                     ? storage::MissingOffsets::skip
                     : partition::missing_offsets_for_client(*one.partition)};
  const partition::PartitionRecords records = one.partition->records();
  auto slice = co_await records.read(request, partition::RemoteWait::never);
  // To a replica, an empty response would mean that the records do not exist.
  if (slice && slice->is_pending && replica_ != consumer) {
    slice = fail(is_follower() ? ErrorCode::offset_moved_to_tiered_storage
                               : ErrorCode::replica_not_available);
  }
  if (!slice) {
    one.error = partition::read_error_for_client(*one.partition, slice.error());
    co_return;
  }
  data.high_watermark = slice->high_watermark.value();
  data.last_stable_offset = slice->last_stable.value();
  data.log_start_offset = slice->log_start.value();
  if (bound_ == ReadBound::last_stable) {
    data.aborted_transactions.emplace();
    for (const log::AbortedTransaction& transaction : slice->aborted) {
      data.aborted_transactions->push_back({.producer_id = transaction.producer_id.value(),
                                            .first_offset = transaction.first_offset.value()});
    }
  }
  if (is_follower() && context_.version >= first_version_with_tags) add_removal_bound(one, data);
  data.records = std::move(slice->records);
}

/// An out-of-sync follower is examined on every fetch, because joining the ISR depends on more than
/// the log.
bool PartitionReader::is_fully_reported(const FetchedPartition& one,
                                        const replication::FetchAnswer& reported) const {
  if (reported.error != ErrorCode::none || reported.diverging || reported.redirects ||
      may_redirect_) {
    return false;
  }
  const partition::PartitionRecords log = one.partition->records();
  return check(one) && one.what.fetch_offset == log.bound_of(bound_) &&
         reported.high_watermark == one.partition->high_watermark() &&
         reported.log_start == log.log_start() &&
         (!is_follower() || one.partition->has_in_sync(BrokerId(replica_), one.what.fetch_offset));
}

}  // namespace cairn::broker
