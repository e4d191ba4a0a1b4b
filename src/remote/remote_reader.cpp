// SPDX-License-Identifier: Apache-2.0
#include "remote_reader.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/producer_snapshot.hpp>
#include <cairn/record/legacy.hpp>
#include <cairn/tiering/resumption.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

/// A reader gets this many times what it has read so far downloaded ahead, up to a limit.
constexpr std::uint64_t read_ahead_factor = 8, longest_read_ahead = std::uint64_t{96} << 20;
/// A segment counts as at least this, which bounds the requests for small ones.
constexpr std::uint64_t least_segment_weight = std::uint64_t{1} << 20;
constexpr std::size_t most_cursors = 20'000;

Result<std::optional<RemoteRecord>> first_record_since(BytesView batches, Offset from,
                                                       std::int64_t timestamp) {
  const Bytes converted = record::up_convert_all(batches);
  for (record::BatchIterator iterator(converted); const auto batch = iterator.next();) {
    if (batch->max_timestamp() < timestamp) continue;
    TRY(record::RecordReader records,
        record::RecordReader::open(*batch, record::DecompressionLimit::stored()));
    while (const auto record = records.next()) {
      if (record->timestamp >= timestamp && record->offset >= from)
        return RemoteRecord{record->timestamp, record->offset, batch->leader_epoch()};
    }
  }
  return std::nullopt;
}

/// A search that skipped such records could return an aborted transaction, or too late an offset.
Result<> check_listed(const tiering::Catalog& catalog, Offset from, Offset to) {
  if (catalog.first_unlisted(from, to) == to) return {};
  return fail(ErrorCode::replica_not_available, "the remote log metadata lacks some records");
}

}  // namespace

RemoteReader::Located RemoteReader::locate(const tiering::Catalog& catalog,
                                           const tiering::PartitionKey& partition,
                                           tiering::RemoteSegment segment) const {
  return {tiering::object_key(prefix_, catalog.topic(), partition, segment), std::move(segment),
          partition};
}

/// Adds the key to an error of the objects. Their cached pieces go, because one may be corrupt.
/// Cause::log_changed: another segment may hold the same records, and the next attempt prefers it.
template <class T>
Result<T> RemoteReader::named(const Located& located, Result<T> result) {
  if (result || result.error().code == ErrorCode::request_timed_out) return result;
  Error error = result.error();
  if (error.code == ErrorCode::network_exception) {
    error.detail =
        ErrorDetail(fmt::format("the offsets {} to {} are unavailable: {}", located.segment.start,
                                located.segment.next - 1, error.message()));
  } else {
    cache_.forget(located.segment.id);
    error = unreadable_segment(located.key, located.segment, error).error();
  }
  tiering::Catalog* const catalog = feeds_.editable(located.partition);
  if (is_object_defect(error) && catalog != nullptr && catalog->is_overlapped(located.segment)) {
    catalog->note_failure(located.segment.id);
    error.cause = Cause::log_changed;
  }
  return std::unexpected(std::move(error));
}

void RemoteReader::set_rate(Rate rate) {
  quota_.set_rate(rate, clock_.now());
  quota_changed_.set();
}

/// A read is charged its limit before it starts, and the difference afterwards. Otherwise all
/// concurrent reads would pass the quota before the first is charged (KAFKA-19968).
runtime::Task<Result<RemoteBatches>> RemoteReader::read(RemoteRead request) {
  const auto advance = static_cast<double>(request.max_bytes);
  if (!co_await charge_quota(advance)) co_return was_cancelled();
  Result<RemoteBatches> batches = co_await read_batches(std::move(request));
  const auto bytes = static_cast<double>(batches ? batches->records.size() : 0);
  quota_.record(bytes - advance, clock_.now());
  quota_changed_.set();
  co_return batches;
}

/// False: cancelled.
runtime::Task<bool> RemoteReader::charge_quota(double bytes) {
  while (quota_.exceeded(clock_.now())) {
    co_await quota_changed_.wait_until(clock_, quota_.free_at(clock_.now()));
    if (co_await runtime::cancelled()) co_return false;
  }
  quota_.record(bytes, clock_.now());
  co_return true;
}

runtime::Task<Result<RemoteBatches>> RemoteReader::read_batches(RemoteRead request) {
  const tiering::ReplicaView& replica = request.replica;
  if (clock_.now() >= next_count_) forget_idle_readers();
  auto previous = cursors_.extract({replica.partition, request.offset});
  Cursor cursor = previous ? previous.mapped() : Cursor();
  if (!previous) ++active_readers_;
  SharedCatalog catalog;
  RemoteBatches batches{.next = request.offset};
  while (batches.next < request.bound) {
    CO_TRY(const tiering::SegmentPart part, co_await part_at(replica, batches.next, catalog));
    const Located located = locate(*catalog, replica.partition, part.segment);
    const tiering::SelectionLimits limits{batches.next, std::min(part.next, request.bound),
                                          request.max_bytes};
    CO_TRY(ScannedBatches scanned, named(located, co_await scan(located, cursor, limits)));
    batches.next = scanned.records.empty() ? limits.bound : scanned.selection.end.lowest;
    if (scanned.records.empty()) continue;
    batches.records = std::move(scanned.records);
    const std::uint64_t passed = std::max<std::uint64_t>(
        batches.records.size(), batches.next < part.next ? 0 : least_segment_weight);
    cursor = {.segment = part.segment.id,
              .at = scanned.selection.end,
              .bytes_read = cursor.bytes_read + passed,
              .bytes_ahead = cursor.bytes_ahead - std::min(cursor.bytes_ahead, passed),
              .used_at = clock_.now()};
    if (previous) read_ahead(*catalog, replica, part, cursor);
    if (cursors_.size() < most_cursors) cursors_[{replica.partition, batches.next}] = cursor;
    if (request.wants_aborted && scanned.selection.has_transactions) {
      CO_TRY(co_await add_aborted(catalog, request, batches));
    }
    break;
  }
  co_return batches;
}

runtime::Task<Result<tiering::SegmentPart>> RemoteReader::part_at(
    const tiering::ReplicaView& replica, Offset offset, SharedCatalog& catalog) {
  CO_TRY(catalog, co_await feeds_.loaded(replica.partition));
  if (auto part = catalog->part_at(offset, replica)) co_return *std::move(part);
  CO_TRY(catalog, co_await feeds_.current(replica.partition));
  if (auto part = catalog->part_at(offset, replica)) co_return *std::move(part);
  // The leader raises the log start if the records were deleted, and reports them otherwise.
  co_return fail(ErrorCode::replica_not_available, "the remote log metadata lacks the records");
}

runtime::Task<Result<ScannedBatches>> RemoteReader::scan(Located located, Cursor cursor,
                                                         tiering::SelectionLimits limits) {
  CO_TRY(SegmentObjects objects,
         co_await SegmentObjects::open(cache_, located.key, located.segment, Urgency::now));
  if (cursor.segment != located.segment.id) {
    CO_TRY(cursor.at, co_await objects.position_of(limits.from));
  }
  const bool has_room = share_of_reader() >= plain_block_bytes;
  const Granularity granularity = has_room ? Granularity::blocks : Granularity::exact;
  co_return co_await objects.scan(cursor.at, limits, granularity);
}

/// All readers together get at most half of the cache.
std::uint64_t RemoteReader::share_of_reader() const {
  return cache_.limit() / 2 / std::max<std::size_t>(active_readers_, 1);
}

void RemoteReader::read_ahead(const tiering::Catalog& catalog, const tiering::ReplicaView& replica,
                              tiering::SegmentPart part, Cursor& cursor) {
  const std::uint64_t window =
      std::min({read_ahead_factor * cursor.bytes_read, longest_read_ahead, share_of_reader()});
  if (window < cursor.bytes_ahead + plain_block_bytes) return;
  std::uint64_t position = cursor.at.position;
  for (std::uint64_t distance = 0; distance < window;) {
    const auto size = static_cast<std::uint64_t>(part.segment.size);
    const std::uint64_t rest = size - position;
    const std::uint64_t weight = distance == 0 ? rest : std::max(rest, least_segment_weight);
    const std::uint64_t skipped = cursor.bytes_ahead - std::min(cursor.bytes_ahead, distance);
    if (skipped < rest) {
      tasks_.spawn(request_blocks(locate(catalog, replica.partition, part.segment),
                                  {position + skipped, window - distance - skipped}));
    }
    distance += std::max<std::uint64_t>(weight, 1);
    const Offset offset = part.next;
    const auto following = catalog.part_at(offset, replica);
    if (offset >= replica.local_start || !following) break;
    part = *following;
    const tiering::RemoteSegment& segment = part.segment;  // it may overlap its predecessor
    position = static_cast<std::uint64_t>(__int128{segment.size} * (offset - segment.start) /
                                          (segment.next - segment.start));
  }
  cursor.bytes_ahead = window;
}

runtime::Task<> RemoteReader::request_blocks(Located located, tiering::ByteRange range) {
  auto objects =
      co_await SegmentObjects::open(cache_, located.key, located.segment, Urgency::ahead);
  if (objects) objects->request(range, Urgency::ahead);
}

void RemoteReader::forget_idle_readers() {
  const Instant now = clock_.now();
  next_count_ = now + std::chrono::seconds(1);
  std::erase_if(cursors_, [now](const auto& one) {
    return now - one.second.used_at > std::chrono::minutes(10);
  });
  active_readers_ =
      static_cast<std::size_t>(std::ranges::count_if(cursors_, [now](const auto& one) {
        return now - one.second.used_at < std::chrono::seconds(10);
      }));
}

/// A transaction's abort is recorded in the segment of its marker, which may be any later one.
runtime::Task<Result<>> RemoteReader::add_aborted(SharedCatalog catalog, const RemoteRead& request,
                                                  RemoteBatches& batches) {
  const tiering::ReplicaView& replica = request.replica;
  if (!catalog->part_at(replica.local_start - 1, replica)) {
    CO_TRY(catalog, co_await feeds_.current(replica.partition));
  }
  for (Offset at = request.offset; at < replica.local_start;) {
    const auto later =
        std::find_if(catalog->first_reaching(at), catalog->segments().end(),
                     [at](const tiering::RemoteSegment& one) {
                       return one.may_have_aborts && one.is_readable() && one.next > at;
                     });
    const bool is_last = later == catalog->segments().end() || later->start >= replica.local_start;
    CO_TRY(check_listed(*catalog, at, is_last ? replica.local_start : later->start));
    if (is_last) break;
    at = std::max(at, later->start);
    CO_TRY(const tiering::SegmentPart part, co_await part_at(replica, at, catalog));
    const Offset from = std::exchange(at, part.next);
    if (!part.segment.may_have_aborts) continue;
    const Located located = locate(*catalog, replica.partition, part.segment);
    CO_TRY(auto entries, named(located, co_await aborted_in(located)));
    log::truncate_transaction_index(entries, std::min(part.next, replica.local_start));
    const log::AbortedSearch found = log::collect_aborted(entries, from, batches.next);
    batches.aborted.insert(batches.aborted.end(), found.transactions.begin(),
                           found.transactions.end());
    if (found.complete) co_return Result<>();
  }
  batches.may_abort_locally = !MUTANT("U13");
  co_return Result<>();
}

runtime::Task<Result<std::vector<log::AbortedTransaction>>> RemoteReader::aborted_in(
    Located located) {
  CO_TRY(SegmentObjects objects,
         co_await SegmentObjects::open(cache_, located.key, located.segment, Urgency::now));
  CO_TRY(const SharedBytes file, co_await objects.index(tiering::IndexKind::transactions));
  co_return log::decode_transaction_index(*file, located.segment.start);
}

runtime::Task<Result<std::optional<RemoteRecord>>> RemoteReader::find_time(
    tiering::ReplicaView replica, std::int64_t timestamp) {
  CO_TRY(SharedCatalog catalog, co_await feeds_.loaded(replica.partition));
  if (!catalog->part_at(replica.local_start - 1, replica)) {
    CO_TRY(catalog, co_await feeds_.current(replica.partition));
  }
  for (Offset at = tiering::proven_start(*catalog, replica); at < replica.local_start;) {
    const auto later =
        std::find_if(catalog->first_reaching(at), catalog->segments().end(),
                     [at, timestamp](const tiering::RemoteSegment& one) {
                       return one.max_timestamp >= timestamp && one.is_readable() && one.next > at;
                     });
    const bool is_last = later == catalog->segments().end() || later->start >= replica.local_start;
    CO_TRY(check_listed(*catalog, at, is_last ? replica.local_start : later->start));
    if (is_last) break;
    at = std::max(at, later->start);
    CO_TRY(const tiering::SegmentPart part, co_await part_at(replica, at, catalog));
    const Offset from = std::exchange(at, std::min(part.next, replica.local_start));
    if (part.segment.max_timestamp < timestamp) continue;
    const Located located = locate(*catalog, replica.partition, part.segment);
    const auto found = named(located, co_await search(located, from, at, timestamp));
    if (!found || *found) co_return found;
  }
  co_return std::nullopt;
}

runtime::Task<Result<std::optional<RemoteRecord>>> RemoteReader::search(Located located,
                                                                        Offset from, Offset bound,
                                                                        std::int64_t timestamp) {
  constexpr std::size_t step_bytes = 64 << 10;
  CO_TRY(SegmentObjects objects,
         co_await SegmentObjects::open(cache_, located.key, located.segment, Urgency::now));
  CO_TRY(const SharedBytes file, co_await objects.index(tiering::IndexKind::time));
  CO_TRY(const log::TimeIndex times, log::TimeIndex::decode(located.segment.start, *file));
  const tiering::SelectionLimits limits{std::max(from, times.lookup(timestamp).offset), bound,
                                        step_bytes};
  CO_TRY(tiering::ScanPosition at, co_await objects.position_of(limits.from));
  for (;;) {
    CO_TRY(const ScannedBatches scanned, co_await objects.scan(at, limits, Granularity::blocks));
    const auto found = first_record_since(scanned.records.view(), from, timestamp);
    if (!found || *found || scanned.records.empty()) co_return found;
    at = scanned.selection.end;
  }
}

runtime::Task<Result<RestartPoint>> RemoteReader::restart_point(tiering::PartitionKey partition,
                                                                Offset last, Epoch epoch) {
  CO_TRY(const SharedCatalog catalog, co_await feeds_.current(partition));
  const tiering::RemoteSegment* segment = catalog->for_restart(last, epoch);
  if (segment == nullptr) {
    co_return fail(ErrorCode::replica_not_available,
                   "no remote segment ends where the leader's local log begins");
  }
  const Located located = locate(*catalog, partition, *segment);
  co_return named(located, co_await state_after(located));
}

/// A lost object costs only the producer state, because waiting for it would block the partition.
runtime::Task<Result<RemoteRemainder>> RemoteReader::remainder(tiering::PartitionKey partition) {
  CO_TRY(const SharedCatalog catalog, co_await feeds_.complete(partition));
  tiering::Resumption listed = tiering::resumption(*catalog);
  RemoteRemainder remainder{listed.log_start, {listed.log_end, std::move(listed.epochs), {}}};
  if (!listed.last) co_return remainder;
  const Located located = locate(*catalog, partition, *listed.last);
  Result<RestartPoint> stored = co_await state_after(located);
  const bool is_lost = !stored && is_object_defect(stored.error());
  stored = named(located, std::move(stored));
  if (stored) {
    remainder.end = *std::move(stored);
  } else if (is_lost) {
    logging::warn("continuing without the producer state: {}", stored.error().message());
  } else {
    co_return std::unexpected(stored.error());
  }
  co_return remainder;
}

runtime::Task<Result<RestartPoint>> RemoteReader::state_after(Located located) {
  CO_TRY(SegmentObjects objects,
         co_await SegmentObjects::open(cache_, located.key, located.segment, Urgency::now));
  CO_TRY(const SharedBytes snapshot, co_await objects.index(tiering::IndexKind::producers));
  CO_TRY(const SharedBytes checkpoint, co_await objects.index(tiering::IndexKind::epochs));
  CO_TRY(auto producers, log::decode_producer_snapshot(*snapshot));
  CO_TRY(const auto epochs, log::decode_epoch_checkpoint(*checkpoint));
  RestartPoint point{located.segment.next, log::EpochCache(epochs), std::move(producers)};
  point.epochs.truncate_from_end(point.offset);
  co_return point;
}

}  // namespace cairn::remote
