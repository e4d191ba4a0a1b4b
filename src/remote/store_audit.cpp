// SPDX-License-Identifier: Apache-2.0
#include "store_audit.hpp"

#include <set>

#include <cairn/base/log.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

constexpr std::size_t concurrent_audit_requests = 16;
/// Bounds the time between the first check of a verification and the deletion that follows it.
constexpr std::size_t most_segments_verified = 64;

}  // namespace

StoreAudit::StoreAudit(runtime::Context& context, ObjectStore& store, StoreMonitor& monitor,
                       MetadataFeeds& feeds, RemoteWriter& writer, std::string prefix)
    : context_(context),
      store_(store),
      monitor_(monitor),
      feeds_(feeds),
      writer_(writer),
      prefix_(std::move(prefix)),
      requests_(concurrent_audit_requests) {}

runtime::Task<Result<Verification>> StoreAudit::verify(tiering::CopyQuery query) {
  const tiering::ReplicaView& replica = query.replica;
  CO_TRY(SharedCatalog catalog, co_await feeds_.loaded(replica.partition));
  tiering::CopyProof proof(query);
  std::map<Uuid, Error> defects;
  std::vector<tiering::RemoteSegment> segments;
  while (!(segments = proof.next_segments(*catalog, concurrent_audit_requests)).empty() &&
         proof.checked_segments() < most_segments_verified) {
    std::vector<Result<>> outcomes(segments.size());
    std::vector<runtime::Task<>> checks;
    for (std::size_t i = 0; i < segments.size(); ++i) {
      checks.push_back(find_objects(
          tiering::object_key(prefix_, catalog->topic(), replica.partition, segments[i]),
          segments[i], outcomes[i]));
    }
    co_await run_together(context_, std::move(checks));
    tiering::Catalog* const notes = feeds_.editable(replica.partition);
    for (std::size_t i = 0; i < segments.size(); ++i) {
      const Uuid& id = segments[i].id;
      if (outcomes[i]) {
        proof.note_found(id);
        if (notes != nullptr) notes->note_success(id);
        continue;
      }
      if (!is_object_defect(outcomes[i].error())) co_return std::unexpected(outcomes[i].error());
      proof.note_missing(id);
      if (notes != nullptr) notes->note_failure(id);
      defects.emplace(id, outcomes[i].error());
    }
  }
  if (query.purpose == tiering::Purpose::deletion && proof.verified_end(*catalog) > query.from) {
    CO_TRY(co_await check_right_store(catalog, replica));
    CO_TRY(co_await fence(catalog, query));
  }
  // The deletion of a segment may have begun meanwhile.
  CO_TRY(catalog, co_await feeds_.current(replica.partition));
  if (!defects.empty()) {  // a new leader of the metadata may not show that deletion yet
    CO_TRY(catalog, co_await feeds_.complete(replica.partition));
  }
  Verification result{.verified_end = proof.verified_end(*catalog)};
  if (result.verified_end >= query.to) co_return result;
  const std::vector<tiering::SegmentPart> copies =
      catalog->copies_at(result.verified_end, replica, query.agreement);
  for (const tiering::SegmentPart& copy : copies) {
    const auto defect = defects.find(copy.segment.id);
    if (defect == defects.end()) co_return Verification{result.verified_end, true};
    result.defect = defect->second;
  }
  result.lost_copies = tiering::lost_copies(*catalog, replica, result.verified_end);
  result.has_lost_its_copy = tiering::has_lost_its_copy(*catalog, replica, result.verified_end);
  co_return result;
}

/// A copy in the wrong store is lost to the cluster once the operator corrects the URL or the
/// mount.
runtime::Task<Result<>> StoreAudit::check_right_store(SharedCatalog catalog,
                                                      tiering::ReplicaView replica) {
  if (!monitor_.owner().is_unfamiliar() || recognized_.contains(replica.partition))
    co_return Result<>();
  const auto oldest = catalog->part_at(replica.log_start, replica);
  if (oldest && replica.log_start < replica.local_start) {
    Result<> found;
    std::string key =
        tiering::object_key(prefix_, catalog->topic(), replica.partition, oldest->segment);
    co_await find_objects(std::move(key), oldest->segment, found);
    if (!found && !is_object_defect(found.error())) co_return found;
    if (!found) {
      co_return fail(
          ErrorCode::corrupt_message, "the store may be the wrong one",
          fmt::format("local segments are kept, because this store is new to the broker "
                      "and may be the wrong one: {}; correct {} or the mount, or copy the "
                      "objects, or skip the lost records with DeleteRecords",
                      found.error().message(), config::remote_url_key));
    }
  }
  recognized_.insert(replica.partition);
  co_return Result<>();
}

/// A leader that saw tiered storage disabled may still be about to delete these segments. Any event
/// from after the topic's last change makes that deletion void.
runtime::Task<Result<>> StoreAudit::fence(SharedCatalog catalog, tiering::CopyQuery query) {
  const tiering::PartitionKey& partition = query.replica.partition;
  // The objects may lie in the empty folder that a lost mount has left.
  if (monitor_.owner().ownership() != Ownership::foreign) {
    CO_TRY(co_await monitor_.check_owner());
  }
  if (!feeds_.is_tiered(partition.topic))
    co_return fail(ErrorCode::not_leader_or_follower, "the topic is not tiered");
  if (catalog->fence() >= feeds_.configured_at(partition.topic)) co_return Result<>();
  const std::vector<tiering::SegmentPart> copies =
      catalog->copies_at(query.from, query.replica, query.agreement);
  if (copies.empty()) co_return fail(ErrorCode::not_leader_or_follower, "the segment was deleted");
  tiering::SegmentEvent event{partition, catalog->topic(), copies.front().segment};
  co_return co_await writer_.repeat_listing(std::move(event));
}

runtime::Task<> StoreAudit::find_objects(std::string key, tiering::RemoteSegment segment,
                                         Result<>& outcome) {
  outcome = co_await check_objects(key, segment);
  if (!outcome && is_object_defect(outcome.error()))
    outcome = unreadable_segment(key, segment, outcome.error());
}

/// A read of one byte proves the object's size, and also that it is not archived or denied.
runtime::Task<Result<>> StoreAudit::check_objects(std::string key, tiering::RemoteSegment segment) {
  CO_TRY(const Bytes json, co_await get(key + std::string(tiering::manifest_suffix), std::nullopt));
  CO_TRY(const tiering::Manifest manifest, tiering::decode_manifest(json));
  if (std::cmp_not_equal(manifest.segment_bytes, segment.size))
    co_return fail(ErrorCode::corrupt_message, "the manifest has the wrong segment size");
  const std::array objects{std::pair(tiering::indexes_suffix, manifest.indexes_object_bytes()),
                           std::pair(tiering::log_suffix, manifest.log_object_bytes())};
  for (const auto& [suffix, bytes] : objects) {
    if (bytes == 0) continue;
    const ObjectRange first_byte{{0, 1}, bytes};
    CO_TRY(co_await get(key + std::string(suffix), first_byte));
  }
  co_return Result<>();
}

runtime::Task<Result<StoreAudit::StoredSegments>> StoreAudit::stored_segments(
    tiering::PartitionKey partition, std::string topic, Manifests which) {
  CO_TRY(const SharedCatalog catalog, co_await feeds_.current(partition));
  std::set<std::string> listed;
  for (const tiering::RemoteSegment& one : catalog->segments()) {
    if (which == Manifests::unlisted && one.state != tiering::SegmentState::copy_started)
      listed.insert(tiering::object_key(prefix_, topic, partition, one));
  }
  CO_TRY(const std::vector<ListedObject> objects,
         co_await store_.list(tiering::partition_folder(prefix_, topic, partition)));
  std::vector<std::string> keys;
  for (const ListedObject& object : objects) {
    if (!object.key.ends_with(tiering::manifest_suffix)) continue;
    std::string key = object.key.substr(0, object.key.size() - tiering::manifest_suffix.size());
    if (!listed.contains(key)) keys.push_back(std::move(key));
  }
  std::ranges::sort(keys);
  StoredSegments found;
  for (std::size_t first = 0; first < keys.size(); first += most_segments_verified) {
    std::vector<Result<tiering::SegmentEvent>> events(
        std::min(most_segments_verified, keys.size() - first));
    std::vector<runtime::Task<>> reads;
    for (std::size_t i = 0; i < events.size(); ++i)
      reads.push_back(read_upload_event(keys[first + i], events[i]));
    co_await run_together(context_, std::move(reads));
    for (std::size_t i = 0; i < events.size(); ++i) {
      Result<tiering::SegmentEvent>& event = events[i];
      if (!event && !is_object_defect(event.error())) co_return std::unexpected(event.error());
      if (event && event->partition == partition && event->topic == topic) {
        found.events.push_back(*std::move(event));
      } else if (code_of(event) == ErrorCode::network_exception) {
        found.access = std::unexpected(event.error());
      } else if (!event) {
        logging::warn("the rebuild skips the remote segment {}: {}", keys[first + i],
                      event.error().message());
      }
    }
  }
  co_return found;
}

/// A manifest has no checksum, so the event needs two equal downloads.
runtime::Task<> StoreAudit::read_upload_event(std::string key,
                                              Result<tiering::SegmentEvent>& event) {
  constexpr int most_downloads = 5;
  Result<Bytes> json = Bytes(), previous;
  for (int count = 0; json && (count < 2 || *json != *previous); ++count) {
    previous = std::move(json);
    json = store_failure("the store returns different bytes for each read of a manifest");
    if (count < most_downloads)
      json = co_await get(key + std::string(tiering::manifest_suffix), std::nullopt);
  }
  event = json ? tiering::decode_upload_event(*json) : std::unexpected(json.error());
  if (event && key != tiering::object_key(prefix_, event->topic, event->partition, event->segment))
    event = fail(ErrorCode::corrupt_message, "its manifest describes another segment");
}

runtime::Task<Result<Bytes>> StoreAudit::get(std::string key, std::optional<ObjectRange> range) {
  if (!co_await requests_.take(1)) co_return was_cancelled();
  Result<Bytes> bytes = co_await store_.get(std::move(key), range);
  requests_.give_back(1);
  if (!bytes) monitor_.note(bytes.error());
  co_return bytes;
}

}  // namespace cairn::remote
