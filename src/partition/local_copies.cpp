// SPDX-License-Identifier: Apache-2.0
#include "local_copies.hpp"

namespace cairn::partition {

runtime::Task<Result<bool>> LocalCopies::examine(const remote::Inventory& inventory) {
  if (std::exchange(store_generation_, inventory.store_generation) != inventory.store_generation) {
    checked_end_ = Offset(0);
    has_checked_oldest_ = false;
  }
  if (loss_) checked_end_ = std::min(checked_end_, loss_->offset);
  previous_loss_ = std::exchange(loss_, std::nullopt);
  const bool had_defect = std::exchange(local_defect_, std::nullopt).has_value();
  const config::TopicTiering tiering = partition_.options().tiering;
  if (!tiering.is_enabled || !partition_.leads()) old_defect_.reset();
  if (tiering.is_enabled && partition_.leads()) {
    CO_TRY(co_await check_oldest());
  }
  // The owner of a foreign store may delete any copy.
  if (!tiering.copies() || inventory.ownership != remote::Ownership::own) co_return false;
  CO_TRY(const bool has_more, co_await delete_expired());
  if (has_more || local_defect_ || !partition_.leads()) co_return has_more;
  // A segment that has failed no longer counts as uploaded, but its objects may have returned.
  co_return co_await check_ahead(had_defect ? partition_.log().log_end() : inventory.uploaded_end);
}

runtime::Task<Result<bool>> LocalCopies::delete_expired() {
  storage::PartitionLog& log = partition_.log();
  if (log.segment_count() < 2) co_return false;
  storage::PartitionLog::Tiers tiers(log);
  CO_TRY(const Offset expired_end, co_await tiers.expired_end());
  const tiering::OffsetRange expired{log.log_start(), expired_end};
  if (expired.empty()) co_return false;
  const std::uint64_t generation = log.generation();
  CO_TRY(const remote::Verification found,
         co_await verify_copies(logs_, partition_, expired, tiering::Agreement::whole,
                                tiering::Purpose::deletion));
  note(found);
  if (found.verified_end == expired.from) co_return false;
  const Result<std::size_t> deleted =
      co_await tiers.delete_verified(found.verified_end, generation);
  if (log.log_start() > expired.from) partition_.watchers().on_move(replication::Moved::told_later);
  CO_TRY(deleted);
  co_return found.is_partial && *deleted > 0;
}

runtime::Task<Result<bool>> LocalCopies::check_ahead(Offset uploaded_end) {
  const tiering::OffsetRange unchecked{std::max(checked_end_, partition_.log().log_start()),
                                       uploaded_end};
  if (unchecked.empty()) co_return false;
  CO_TRY(const remote::Verification found,
         co_await verify_copies(logs_, partition_, unchecked, tiering::Agreement::whole,
                                tiering::Purpose::inspection));
  note(found);
  checked_end_ = found.verified_end;
  co_return found.is_partial&& found.verified_end > unchecked.from;
}

/// An emptied or wrong store, and a lifecycle rule, all show in the oldest segment.
runtime::Task<Result<>> LocalCopies::check_oldest() {
  const storage::PartitionLog& log = partition_.log();
  if (has_checked_oldest_ && !old_defect_) co_return Result<>();
  remote::Verification found;
  if (const Offset start = log.earliest(); start < log.log_start()) {
    const tiering::OffsetRange oldest{start, start + 1};
    CO_TRY(found, co_await verify_copies(logs_, partition_, oldest, tiering::Agreement::partial,
                                         tiering::Purpose::inspection));
  }
  old_defect_ = std::move(found.defect);
  if (old_defect_) {
    old_defect_->detail = ErrorDetail(fmt::format(
        "{}. It is the partition's oldest segment, so the store may be the wrong one: check {}. "
        "After a "
        "restore, the original cluster may have deleted it; DeleteRecords skips such records",
        old_defect_->message(), config::remote_url_key));
  }
  has_checked_oldest_ = true;
  co_return Result<>();
}

void LocalCopies::note(const remote::Verification& found) {
  if (found.defect) local_defect_ = found.defect;
  if (!found.has_lost_its_copy && !found.defect) return;
  // A follower that had to upload the previous segment does not wait for the leader again.
  const bool continues = previous_loss_ && (previous_loss_->offset == found.verified_end ||
                                            previous_loss_->since < last_upload_);
  loss_ = Loss{found.verified_end, continues ? previous_loss_->since : logs_.shard().clock().now(),
               found.lost_copies};
}

void LocalCopies::note_upload(tiering::OffsetRange records) {
  last_upload_ = logs_.shard().clock().now();
  if (!loss_ && std::max(checked_end_, partition_.log().log_start()) >= records.from)
    checked_end_ = std::max(checked_end_, records.to);
}

/// A follower leaves the upload to the leader for a while. It must act in the end, because the
/// leader may have deleted its own copy.
bool LocalCopies::is_repair_due() const {
  constexpr int rounds_for_the_leader = 10;
  if (!loss_) return false;
  const Duration wait = logs_.limits().task_interval * rounds_for_the_leader;
  return partition_.leads() || logs_.shard().clock().now() - loss_->since >= wait;
}

bool LocalCopies::must_wait() const {
  constexpr int most_doublings = 8;
  if (!loss_ || loss_->copies < 2) return false;
  const int rounds = 1 << std::min(loss_->copies - 1, most_doublings);
  return logs_.shard().clock().now() < last_upload_ + logs_.limits().task_interval * rounds;
}

}  // namespace cairn::partition
