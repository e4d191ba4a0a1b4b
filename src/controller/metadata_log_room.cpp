// SPDX-License-Identifier: Apache-2.0
// The metadata log on a full disk: space set aside beforehand, and writes that wait for room.
#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/runtime/disk.hpp>

#include "metadata_log.hpp"

namespace cairn::controller {
namespace {

/// Half of it holds 20,000 changes of a leader or an ISR (about 100 bytes each): the loss of a
/// broker and its return on a large cluster, or weeks of a small one.
constexpr std::uint64_t full_headroom = std::uint64_t{4} << 20;
/// Of a small disk no more than this part.
constexpr std::uint64_t headroom_part = 64;
constexpr Duration pause_of_full_disk = std::chrono::milliseconds(500);
constexpr std::uint64_t worth_a_try = std::uint64_t{16} << 10;
/// Stays free beside the headroom: small files are replaced by new ones while the old are there.
constexpr std::uint64_t room_for_replacements = std::uint64_t{64} << 10;

}  // namespace

/// REQUIRES: a write that a full disk refuses has changed nothing, or can be done again.
runtime::Task<Result<>> MetadataLog::once_there_is_room(
    std::function<runtime::Task<Result<>>()> write) {
  for (;;) {
    const Result<> done = co_await write();
    const bool full = !done && runtime::is_no_space(done.error());
    if (full && !waits_for_room_) {
      logging::warn("the metadata log in {} is waiting for free disk space", directory_);
    } else if (!full && waits_for_room_) {
      logging::info("the metadata log in {} resumed writing: disk space is available again",
                    directory_);
    }
    waits_for_room_ = full;
    if (!full) co_return done;
    if (!co_await wait_for_room()) co_return done;
  }
}

/// Until it is worth a try, for each that fails is an error in the node's log. False: it stops.
runtime::Task<bool> MetadataLog::wait_for_room() {
  for (;;) {
    const Instant next = environment_.clock.now() + pause_of_full_disk;
    if (co_await stopped_waiting_.wait_until(environment_.clock, next)) co_return false;
    if (co_await runtime::cancelled()) co_return false;
    if (on_waiting) on_waiting();
    const auto space = co_await environment_.disk.free_space(directory_);
    if (!space || space->free >= worth_a_try) co_return true;
  }
}

/// Nobody is elected without it. On a full disk it takes its room from what is set aside.
runtime::Task<Result<>> MetadataLog::replace_election(Bytes content) {
  const std::string file = path(raft::quorum_state_file);
  const Result<> written = co_await runtime::replace_file(environment_.disk, file, content);
  const std::uint64_t aside = log_->headroom();
  const bool full = !written && runtime::is_no_space(written.error());
  if (!full || aside < room_for_replacements) co_return written;
  co_await log_->keep_headroom(0);
  const Result<> again = co_await runtime::replace_file(environment_.disk, file, content);
  co_await log_->keep_headroom(aside - room_for_replacements);
  co_return again;
}

runtime::Task<> MetadataLog::set_headroom() {
  const auto space = co_await environment_.disk.free_space(directory_);
  headroom_ = space ? std::min(full_headroom, space->total / headroom_part) : full_headroom;
  if (co_await set_aside(headroom_)) co_return;
  // What a life before set aside, and did not use, is still the file's.
  for (std::uint64_t bytes = headroom_; bytes >= worth_a_try; bytes /= 2) {
    if (co_await log_->keep_headroom(bytes)) break;
  }
  co_await renew_headroom();
}

/// Looks first: that it does not fit is no fault of the disk, and not to be logged as one.
runtime::Task<bool> MetadataLog::set_aside(std::uint64_t bytes) {
  const std::uint64_t held = log_->headroom();
  if (held >= bytes) co_return true;
  const auto space = co_await environment_.disk.free_space(directory_);
  if (space && space->free < bytes - held + room_for_replacements) co_return false;
  co_return co_await log_->keep_headroom(bytes);
}

runtime::Task<> MetadataLog::renew_headroom() {
  if (!short_ && log_->headroom() >= headroom_ / 2) co_return;
  note_room(co_await set_aside(headroom_) ? Room::enough : Room::lacking);
}

runtime::Task<bool> MetadataLog::may_grow(std::uint64_t bytes) {
  if (!short_ && log_->headroom() >= headroom_ / 2 + bytes) co_return true;
  const bool may = co_await set_aside(headroom_ + bytes);
  note_room(may ? Room::enough : Room::lacking);
  co_return may;
}

/// Says when it changes.
void MetadataLog::note_room(Room room) {
  if (short_ == (room == Room::lacking)) return;
  short_ = room == Room::lacking;
  if (short_) {
    logging::warn(
        "the metadata log disk is full: as active controller, this node rejects new topics and "
        "partitions; other changes use the {} bytes reserved in {}",
        log_->headroom(), directory_);
  } else {
    logging::info("the metadata log disk has free space again: topics can be created");
  }
}

}  // namespace cairn::controller
