// SPDX-License-Identifier: Apache-2.0
#include "remote_writer.hpp"

#include <cairn/base/mutant.hpp>
#include <cairn/tiering/batches.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

using tiering::SegmentEvent;
using tiering::SegmentState;

constexpr std::size_t concurrent_deletions = 8, deletions_per_step = 64;

std::unexpected<Error> segment_changed() {
  return fail(ErrorCode::corrupt_message,
              "the local segment's size or timestamps differ from those of its batches");
}

}  // namespace

/// Turns the batches of an upload into the pieces that the store asks for, within the quota.
class RemoteWriter::SegmentSource {
 public:
  SegmentSource(RemoteWriter& writer, Upload& upload)
      : writer_(writer), upload_(upload), builder_(upload.segment, upload.index_interval_bytes) {}

  runtime::Task<Result<Bytes>> next(std::size_t bytes) {
    Bytes piece;
    piece.reserve(bytes);
    while (piece.size() < bytes) {
      if (rest_.empty()) {
        CO_TRY(co_await read());
        if (rest_.empty()) co_return segment_changed();
      }
      const std::size_t taken = std::min(rest_.size(), bytes - piece.size());
      append(piece, rest_.first(taken));
      rest_ = rest_.subspan(taken);
    }
    co_return piece;
  }

  /// Call after the last piece.
  runtime::Task<Result<tiering::Offsets>> finish() {
    if (rest_.empty()) {
      CO_TRY(co_await read());
    }
    // A timestamp that is too low would let retention delete the segment early.
    if (!rest_.empty() || builder_.max_timestamp() > upload_.segment.max_timestamp)
      co_return segment_changed();
    builder_.finish(upload_.indexes);
    co_return builder_.offsets();
  }

 private:
  runtime::Task<Result<>> read() {
    runtime::Clock& clock = writer_.shard_.clock();
    RateLimiter& quota = writer_.quota_;
    while (quota.exceeded(clock.now())) {
      const Instant soon = clock.now() + std::chrono::seconds(1);  // the quota may be raised
      if (!co_await clock.sleep_until(std::min(quota.free_at(clock.now()), soon)))
        co_return was_cancelled();
    }
    CO_TRY(batches_, co_await upload_.read());
    rest_ = batches_.view();
    quota.record(static_cast<double>(rest_.size()), clock.now());
    co_return builder_.add(rest_);
  }

  RemoteWriter& writer_;
  Upload& upload_;
  tiering::IndexBuilder builder_;
  protocol::Records batches_;
  BytesView rest_;
};

RemoteWriter::RemoteWriter(runtime::Shard& shard, ObjectStore& store, StoreMonitor& monitor,
                           MetadataFeeds& feeds, DownloadCache& cache, std::string prefix,
                           BrokerId self)
    : shard_(shard),
      store_(store),
      monitor_(monitor),
      feeds_(feeds),
      cache_(cache),
      prefix_(std::move(prefix)),
      self_(self),
      deletions_(concurrent_deletions) {}

SegmentEvent RemoteWriter::update(SegmentEvent event, SegmentState state) const {
  event.segment.state = state;
  event.broker = self_;
  event.timestamp = to_timestamp(shard_.clock().wall());
  event.is_update = state != SegmentState::copy_started;
  return event;
}

std::string RemoteWriter::key_of(const SegmentEvent& event) const {
  return tiering::object_key(prefix_, event.topic, event.partition, event.segment);
}

runtime::Task<Result<>> RemoteWriter::upload(Upload upload) {
  CO_TRY(co_await monitor_.check_writable());
  // The event names this shard's image as one that has the topic.
  if (!feeds_.knows_topic(upload.partition.topic))
    co_return fail(ErrorCode::not_leader_or_follower, "the topic is not in the metadata");
  upload.segment.id = Uuid::random(shard_.random());
  const SegmentEvent started = update({.partition = upload.partition,
                                       .topic = upload.topic,
                                       .segment = upload.segment,
                                       .log_start = upload.log_start},
                                      SegmentState::copy_started);
  CO_TRY(co_await feeds_.append(std::vector(1, started)));
  const Result<> stored = co_await put_objects(started, std::move(upload));
  if (stored) co_return co_await finish(started);
  monitor_.note(stored.error());
  co_await abandon(started);
  co_return stored;
}

runtime::Task<Result<>> RemoteWriter::put_objects(SegmentEvent started, Upload upload) {
  const std::string key = key_of(started);
  SegmentSource batches(*this, upload);
  ObjectStore::Source source = [&batches](std::size_t bytes) { return batches.next(bytes); };
  CO_TRY(co_await store_.put(key + std::string(tiering::log_suffix),
                             static_cast<std::uint64_t>(upload.segment.size), std::move(source)));
  CO_TRY(const tiering::Offsets offsets, co_await batches.finish());
  Bytes indexes;
  for (const Bytes& index : upload.indexes) append(indexes, index);
  CO_TRY(co_await store_.put_bytes(key + std::string(tiering::indexes_suffix), std::move(indexes)));
  co_return co_await store_.put_bytes(key + std::string(tiering::manifest_suffix),
                                      tiering::encode_manifest(started, upload.indexes, offsets));
}

/// If the append fails, the segment may be readable all the same, so its objects stay.
runtime::Task<Result<>> RemoteWriter::finish(SegmentEvent started) {
  CO_TRY(co_await feeds_.append(std::vector(1, update(started, SegmentState::copy_finished))));
  CO_TRY(const SharedCatalog catalog, co_await feeds_.current(started.partition));
  const tiering::RemoteSegment* segment = catalog->find(started.segment.id);
  if (segment != nullptr && segment->is_readable()) co_return Result<>();
  // Another broker has deleted the segment, perhaps before its objects were written.
  Result<> ignored;
  co_await remove_objects(started, ignored);
  co_await abandon(started);
  co_return fail(ErrorCode::not_leader_or_follower, "another broker has discarded the upload");
}

/// The objects are deleted in a later round, when no request for them is still in flight. The first
/// event names the segment again if its deletion has finished already.
runtime::Task<> RemoteWriter::abandon(SegmentEvent started) {
  if (co_await runtime::cancelled()) co_return;
  std::vector events{started, update(started, SegmentState::delete_started)};
  (void)co_await feeds_.append(std::move(events));
}

runtime::Task<Result<>> RemoteWriter::begin_deletion(std::vector<SegmentEvent> segments) {
  std::vector<SegmentEvent> started;
  for (const SegmentEvent& one : segments) {
    if (one.segment.state != SegmentState::delete_started)
      started.push_back(update(one, SegmentState::delete_started));
  }
  return append_all(std::move(started));
}

runtime::Task<Result<>> RemoteWriter::repeat_listing(SegmentEvent segment) {
  return append_all(std::vector(1, update(std::move(segment), SegmentState::copy_finished)));
}

runtime::Task<Result<>> RemoteWriter::list_again(std::vector<SegmentEvent> segments) {
  std::vector<SegmentEvent> events;
  for (const SegmentEvent& one : segments) {
    events.push_back(update(one, SegmentState::copy_started));
    events.push_back(update(one, SegmentState::copy_finished));
  }
  return append_all(std::move(events));
}

/// A batch stays well below max.message.bytes.
runtime::Task<Result<>> RemoteWriter::append_all(std::vector<SegmentEvent> events) {
  constexpr std::ptrdiff_t events_per_batch = 1'000;
  for (auto next = events.begin(); next != events.end();) {
    const auto first = std::exchange(next, next + std::min(events_per_batch, events.end() - next));
    std::vector<SegmentEvent> batch(first, next);
    CO_TRY(co_await feeds_.append(std::move(batch)));
  }
  co_return Result<>();
}

runtime::Task<Result<>> RemoteWriter::finish_deletion(std::vector<SegmentEvent> segments) {
  // While the store fails, each call costs the retries of one segment.
  for (std::size_t next = 0; next < segments.size();) {
    const std::size_t end = std::min(next == 0 ? 1 : next + deletions_per_step, segments.size());
    std::vector<SegmentEvent> step;
    for (; next < end; ++next) step.push_back(std::move(segments[next]));
    CO_TRY(co_await remove_step(std::move(step)));
  }
  co_return Result<>();
}

runtime::Task<Result<>> RemoteWriter::remove_step(std::vector<SegmentEvent> segments) {
  std::vector<SegmentEvent> finished;
  std::vector<Result<>> outcomes(segments.size());
  std::vector<runtime::Task<>> removals;
  removals.reserve(segments.size());
  for (std::size_t i = 0; i < segments.size(); ++i)
    removals.push_back(remove_objects(segments[i], outcomes[i]));
  co_await run_together(shard_.context(), std::move(removals));
  Result<> outcome;
  for (std::size_t i = 0; i < segments.size(); ++i) {
    if (outcomes[i] || MUTANT("U14"))
      finished.push_back(update(segments[i], SegmentState::delete_finished));
    if (!outcomes[i]) outcome = outcomes[i];
  }
  // The deletion of a missing object succeeds, also in a store that has just been replaced.
  if (!finished.empty() && !MUTANT("REP3")) {
    CO_TRY(co_await monitor_.check_owner());
  }
  if (!finished.empty()) {
    CO_TRY(co_await feeds_.append(std::move(finished)));
  }
  co_return outcome;
}

/// The manifest goes first, so that the bucket alone shows which segments are complete.
runtime::Task<> RemoteWriter::remove_objects(SegmentEvent segment, Result<>& outcome) {
  outcome = was_cancelled();
  if (!co_await deletions_.take(1)) co_return;
  outcome = Result<>();
  cache_.forget(segment.segment.id);
  const std::string key = key_of(segment);
  for (const std::string_view suffix :
       {tiering::manifest_suffix, tiering::indexes_suffix, tiering::log_suffix}) {
    const auto size = static_cast<std::uint64_t>(segment.segment.size);
    if (outcome) outcome = co_await store_.remove(key + std::string(suffix), size);
  }
  deletions_.give_back(1);
  if (!outcome) monitor_.note(outcome.error());
}

}  // namespace cairn::remote
