// SPDX-License-Identifier: Apache-2.0
#include "remote_reads.hpp"

#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/required.hpp>
#include <cairn/runtime/until.hpp>
#include <cairn/tiering/batches.hpp>

namespace cairn::partition {
namespace {

/// A read that had to wait for memory is dropped if no fetch has wanted it for this long.
constexpr Duration remote_interest = std::chrono::seconds(2);
/// Clients repeat a failed fetch at once, and each attempt costs downloads.
constexpr Duration pause_after_remote_failure = std::chrono::milliseconds(250);
constexpr Duration longest_blocking_read = std::chrono::seconds(30);
constexpr Duration remote_recheck_pause = std::chrono::seconds(2);
/// A failed read is repeated until no client has met a failure for this long.
constexpr Duration remote_recheck_period = std::chrono::minutes(15);
constexpr std::size_t smallest_remote_read = 64 << 10;
constexpr std::size_t most_reads_of_a_partition = 256;

}  // namespace

template <class Request>
void RemoteReads::suspect_object(const Error& error, Request request) {
  if (error.code != ErrorCode::network_exception || logs_.tasks().stopping()) return;
  rechecks_until_ = logs_.shard().clock().now() + remote_recheck_period;
  if (!std::exchange(is_rechecking_, true))
    logs_.tasks().spawn(recheck(partition_.shared_from_this(), std::move(request)));
}

/// One failure does not show whether the store or the object is at fault, and the client may not
/// try again. So the request is repeated, and reported while it fails between two probes that pass.
template <class Request>
runtime::Task<> RemoteReads::recheck(std::shared_ptr<Partition> held, Request request) {
  runtime::Clock& clock = logs_.shard().clock();
  std::optional<Error> repeated;
  bool is_reported = false;
  const auto probe = [](remote::RemoteTier& tier) { return tier.check_store(); };
  while (co_await clock.sleep_for(remote_recheck_pause)) {
    const Result<> probed = co_await logs_.call(probe);
    if (!probed || !held->check_replica() || clock.now() >= rechecks_until_) break;
    if (repeated) {
      failure_.note(*held, "a read", *repeated, clock.wall());
      is_reported = true;
    }
    const auto result = co_await request();
    if (code_of(result) != ErrorCode::network_exception) break;
    // With network_exception, the failure would count as one of the whole store.
    repeated = fail(ErrorCode::unknown_server_error, result.error()).error();
  }
  if (is_reported) failure_.clear();
  is_rechecking_ = false;
}

RemoteOffer RemoteReads::offer(Offset offset, std::size_t max_bytes, storage::ReadBound bound) {
  using enum RemoteOffer::State;
  const Instant now = logs_.shard().clock().now();
  if (const std::shared_ptr<Read> read = find(offset, bound)) {
    read->wanted_at = now;
    if (read->batches) {
      const std::size_t bytes =
          required(read->batches) ? required(read->batches)->records.size() : 0;
      return {ready, std::max<std::size_t>(bytes, 1)};
    }
    const bool is_recent =
        read->downloads_since && now - required(read->downloads_since) < logs_.limits().fetch_wait;
    return {is_recent ? downloading : delayed};
  }
  if (max_bytes == 0 || reads_.size() >= most_reads_of_a_partition || logs_.tasks().stopping())
    return {delayed};
  reads_.push_back(std::make_shared<Read>(
      offset, bound, clamp_value(max_bytes, smallest_remote_read, largest_remote_read), now));
  logs_.tasks().spawn(run(partition_.shared_from_this(), reads_.back()));
  return {started};
}

std::shared_ptr<RemoteReads::Read> RemoteReads::find(Offset offset,
                                                     storage::ReadBound bound) const {
  std::shared_ptr<Read> found;
  for (const std::shared_ptr<Read>& read : reads_) {
    if (read->bound != bound || offset < read->from || read->taken.is_set()) continue;
    if (read->batches && required(read->batches) && offset < required(read->batches)->next)
      return read;
    if (read->from == offset) found = read;
  }
  return found;
}

runtime::Task<> RemoteReads::run(std::shared_ptr<Partition> held, std::shared_ptr<Read> read) {
  runtime::Clock& clock = logs_.shard().clock();
  const std::size_t bytes = read->max_bytes;
  auto reserve = [bytes](remote::RemoteTier& tier) { return tier.reserve(bytes); };
  const bool has_memory = co_await logs_.call(reserve);
  std::optional<Error> error;
  if (has_memory && clock.now() - read->wanted_at < remote_interest) {
    read->downloads_since = clock.now();
    Result<remote::RemoteBatches> batches = co_await download(read->from, read->bound, bytes);
    read->downloads_since.reset();
    RemoteFigures& counts = logs_.metrics().of(held->id().topic);
    ++counts.fetches;
    if (batches) {
      counts.fetched_bytes += static_cast<double>(batches->records.size());
      co_await hand_over(*read, std::move(batches));
    } else {
      ++counts.fetch_errors;
      error = for_clients(batches.error());
      suspect_object(batches.error(), [this, from = read->from, bound = read->bound] {
        return download(from, bound, smallest_remote_read);
      });
    }
  }
  if (has_memory)
    runtime::post(logs_.tier().shard(), [&tier = logs_.tier(), bytes] { tier.release(bytes); });
  if (error) {
    co_await clock.sleep_for(pause_after_remote_failure);
    co_await hand_over(*read, std::unexpected(*error));
  }
  std::erase(reads_, read);
  if (!read->ended.is_set()) held->watchers().on_move(replication::Moved::state);
  read->ended.set();
}

runtime::Task<> RemoteReads::hand_over(Read& read, Result<remote::RemoteBatches> batches) {
  runtime::Clock& clock = logs_.shard().clock();
  read.batches = std::move(batches);
  read.ended.set();
  partition_.watchers().on_move(replication::Moved::state);
  // The fetch may wait for its other partitions first.
  co_await read.taken.wait_until(clock,
                                 clock.now() + logs_.limits().fetch_wait + std::chrono::seconds(1));
}

runtime::Task<Result<remote::RemoteBatches>> RemoteReads::download(Offset from,
                                                                   storage::ReadBound bound,
                                                                   std::size_t max_bytes) {
  storage::PartitionLog& log = partition_.log();
  for (;;) {
    const Offset local_start = log.log_start();
    remote::RemoteRead request{.replica = replica_view(partition_),
                               .offset = from,
                               .bound = std::min(local_start, log.bound_of(bound)),
                               .max_bytes = max_bytes,
                               .wants_aborted = bound == storage::ReadBound::last_stable};
    auto fetch = [&request](remote::RemoteTier& tier) { return tier.read(std::move(request)); };
    Result<remote::RemoteBatches> batches = co_await logs_.call(fetch);
    if (from < log.earliest())
      co_return fail(ErrorCode::offset_out_of_range, "the records were deleted");
    if (!batches) co_return batches;
    if (batches->may_abort_locally) {
      CO_TRY(const auto local, co_await log.aborted_transactions(local_start, batches->next));
      if (log.log_start() != local_start) continue;  // some of those aborts are only remote now
      batches->aborted.insert(batches->aborted.end(), local.begin(), local.end());
    }
    std::ranges::sort(batches->aborted, {}, &log::AbortedTransaction::first_offset);
    co_return batches;
  }
}

runtime::Task<Result<PartitionSlice>> RemoteReads::take(storage::LogRead request, RemoteWait wait) {
  runtime::Clock& clock = logs_.shard().clock();
  const storage::PartitionLog& log = partition_.log();
  std::shared_ptr<Read> read = find(request.offset, request.bound);
  for (const Instant deadline = clock.now() + longest_blocking_read;
       wait == RemoteWait::until_downloaded && !(read && read->batches);) {
    (void)offer(request.offset, request.max_bytes, request.bound);
    read = find(request.offset, request.bound);
    if (read != nullptr) co_await read->ended.wait_until(clock, clock.now() + remote_interest / 2);
    const bool is_cancelled = co_await runtime::cancelled();
    if (read == nullptr || is_cancelled || clock.now() >= deadline)
      co_return fail(ErrorCode::replica_not_available, "remote storage has not responded");
  }
  PartitionSlice slice;
  slice.next_offset = request.offset;
  slice.log_start = log.earliest();
  slice.log_end = log.log_end();
  slice.high_watermark = log.high_watermark();
  slice.last_stable = log.last_stable();
  slice.is_pending = read == nullptr || !read->batches;
  if (slice.is_pending) co_return slice;
  const Result<remote::RemoteBatches>& batches = required(read->batches);
  if (batches) cut(*batches, request, slice);
  if (!batches || slice.next_offset >= batches->next) read->taken.set();
  if (!batches) co_return std::unexpected(batches.error());
  co_return slice;
}

void RemoteReads::cut(const remote::RemoteBatches& batches, const storage::LogRead& request,
                      PartitionSlice& slice) const {
  const BytesView all = batches.records.view();
  std::size_t begin = 0, end = 0;
  if (all.empty()) slice.next_offset = batches.next;
  while (end < all.size()) {
    const Result<tiering::StoredBatch> batch = tiering::stored_batch(all.subspan(end));
    ASSERT(batch, "the remote shard has verified the batches");
    if (batch->next <= request.offset) {
      begin = end += batch->size;
      continue;
    }
    const bool is_forced = end == begin && request.first_batch == storage::FirstBatch::always;
    if (end - begin + batch->size > request.max_bytes && !is_forced) {
      slice.first_batch_left_out = end == begin;
      break;
    }
    end += batch->size;
    slice.next_offset = batch->next;
  }
  slice.records = protocol::Records(all.subspan(begin, end - begin), batches.records.owner());
  std::ranges::copy_if(batches.aborted, std::back_inserter(slice.aborted), [&](const auto& one) {
    return one.last_offset >= request.offset && one.first_offset < slice.next_offset;
  });
}

runtime::Task<Result<std::optional<storage::TimestampHit>>> RemoteReads::find_time(
    std::int64_t timestamp, Instant deadline) {
  const auto found = co_await runtime::until(logs_.shard(), deadline, search(timestamp));
  if (!found) co_return fail(ErrorCode::request_timed_out, "remote storage has not responded");
  if (!*found) {
    suspect_object(found->error(), [this, timestamp] { return search(timestamp); });
    co_return std::unexpected(for_clients(found->error()));
  }
  const std::optional<remote::RemoteRecord>& record = **found;
  if (!record) co_return std::nullopt;
  co_return storage::TimestampHit{record->timestamp, record->offset, record->leader_epoch};
}

runtime::Task<Result<std::optional<remote::RemoteRecord>>> RemoteReads::search(
    std::int64_t timestamp) {
  auto find = [replica = replica_view(partition_), timestamp](remote::RemoteTier& tier) {
    return tier.find_time(replica, timestamp);
  };
  co_return co_await logs_.call(std::move(find));
}

/// As in Kafka, clients get UNKNOWN_SERVER_ERROR for whatever is wrong with the store.
Error RemoteReads::for_clients(const Error& error) {
  // The store's monitor or recheck() reports the other failures, and knows when they end.
  if (error.code == ErrorCode::corrupt_message)
    failure_.note(partition_, "a read", error, logs_.shard().clock().wall());
  const bool is_passed_on = error.code == ErrorCode::replica_not_available ||
                            error.code == ErrorCode::offset_out_of_range ||
                            error.code == ErrorCode::kafka_storage_error;
  if (is_passed_on) return error;
  return {ErrorCode::unknown_server_error, "the records cannot be read from remote storage"};
}

}  // namespace cairn::partition
