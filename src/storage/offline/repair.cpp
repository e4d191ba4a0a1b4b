// SPDX-License-Identifier: Apache-2.0
// Repair takes out what is damaged, which stays beside the log; the rest is a start's recovery,
// told where to begin.
#include <algorithm>
#include <limits>
#include <map>

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/storage/partition_log.hpp>
#include <cairn/storage/removed_records.hpp>
#include <cairn/storage/verify.hpp>

#include "cuts.hpp"
#include "recovery/loss_marker.hpp"
#include "recovery/set_aside.hpp"

namespace cairn::storage {

using log::FileKind;

namespace {

/// By the name of the partition's directory.
using Offsets = std::map<std::string, Offset, std::less<>>;

std::string name_of(const std::string& directory) {
  return directory.substr(directory.rfind('/') + 1);
}

/// A partition's entries in the checkpoints, from before the repair lowers them.
struct KnownOffsets {
  Offset log_start, recovery_point;
};

struct Repairer {
  Environment& environment;
  RepairOptions options;
  Repairs done;
  bool lowered = false;  // a checkpoint knew of more than there is

  Repairer(Environment& with, RepairOptions how) : environment(with), options(how) {}

  bool acts() const { return options.mode == RepairMode::act; }
  void say(std::string line) { done.lines.push_back(std::move(line)); }
  void give_up(const Finding& finding) {
    say(finding.file + ": " + finding.what + "; this command cannot repair it");
    done.complete = false;
  }

  void report(const std::string& where, const Ending& ending);
  runtime::Task<Result<>> remove_losses(const PartitionFindings& found, Offset recovery_point);
  runtime::Task<Result<>> take_out(std::string file, std::vector<SegmentCut> cuts);
  runtime::Task<Result<>> write_anew(std::string file, std::vector<SegmentCut> cuts,
                                     std::string kept, std::uint64_t size);
  runtime::Task<Result<>> copy_sound(std::string file, std::vector<SegmentCut> cuts, std::string to,
                                     std::uint64_t size);
  runtime::Task<Result<>> remove_unfinished(const PartitionFindings& found);
  runtime::Task<Result<>> recover(const PartitionFindings& found, Offset log_start);
  runtime::Task<Result<>> partition(const PartitionFindings& found, KnownOffsets known);
  runtime::Task<Result<>> beside(std::string directory, Offsets ends, bool incomplete);
  runtime::Task<Result<>> checkpoint(std::string directory, log::Checkpoint kind,
                                     const Offsets& ends);
  runtime::Task<Result<>> set_aside_unreadable(const PartitionFindings& found);
  runtime::Task<Result<>> set_aside(std::string file, const char* cause = "is invalid");
};

bool is_metadata_log(const std::string& directory) {
  return directory.ends_with(log::metadata_log_directory);
}

/// What a snapshot of the metadata holds is not lost, and nothing behind it need go.
bool is_held_by_snapshot(const PartitionFindings& found) {
  if (found.losses.empty()) return false;
  const Loss& last = found.losses.back();
  return last.first < last.next && last.next <= found.snapshot_end;
}

CutExtent extent_for(const PartitionFindings& found, CutExtent asked) {
  return is_held_by_snapshot(found) ? CutExtent::batch : asked;
}

/// What leaves the segment with this base, in order.
std::vector<Loss> losses_in(const PartitionFindings& found, Offset base, CutExtent extent) {
  extent = extent_for(found, extent);
  std::vector<Loss> losses;
  std::ranges::copy_if(found.losses, std::back_inserter(losses),
                       [&](const Loss& loss) { return loss.segment == base; });
  if (losses.empty() || extent == CutExtent::batch) return losses;
  losses.resize(1);
  losses[0].to = std::numeric_limits<std::uint64_t>::max();
  const auto next = std::ranges::upper_bound(found.bases, base);
  losses[0].next = next == found.bases.end() ? losses[0].first : *next;
  return losses;
}

/// Where the log will end; no_offset if nobody can say.
Offset end_of(const PartitionFindings& found, CutExtent extent) {
  if (found.bases.empty() || found.unreadable) return no_offset;
  extent = extent_for(found, extent);
  const auto last = losses_in(found, found.bases.back(), extent);
  return extent == CutExtent::batch || last.empty() ? found.log_end : last.front().first;
}

void Repairer::report(const std::string& where, const Ending& ending) {
  const std::string subject = fmt::format("{}: the transaction of producer {} at offsets {} to {}",
                                          where, ending.producer, ending.first, ending.last);
  const bool is_unknown = ending.basis == Ending::Basis::unknown;
  const char* outcome = ending.type == record::ControlType::commit ? "committed" : "aborted";
  const std::string state = is_unknown ? "has an UNKNOWN outcome" : fmt::format("was {}", outcome);
  if (ending.offset == no_offset) {
    say(fmt::format("{} {}; it stays open, and the producer's next marker decides it", subject,
                    state));
  } else if (is_unknown) {
    say(
        fmt::format("{} {}; a new marker at offset {} aborts it, so check whether its records must "
                    "be produced again",
                    subject, state, ending.offset));
  } else {
    say(fmt::format("{} {}; its marker is written again at offset {}", subject, state,
                    ending.offset));
  }
  if (!is_unknown && ending.offset != no_offset) return;
  done.complete = false;
  // The lines are lost if the repair fails later, and the next run no longer sees this transaction.
  if (acts()) logging::error("{}", done.lines.back());
}

runtime::Task<Result<>> Repairer::remove_losses(const PartitionFindings& found,
                                                Offset recovery_point) {
  std::vector<Loss> removed;
  for (const Offset base : found.bases) {
    std::ranges::copy(losses_in(found, base, options.extent), std::back_inserter(removed));
  }
  CO_TRY(const CutPlan plan, co_await plan_cuts(environment, found, removed, recovery_point));
  // Only now: an absent transaction index would show that nothing was aborted.
  CO_TRY(co_await set_aside_unreadable(found));
  for (const Ending& ending : plan.unended) report(found.directory, ending);
  // Valid batches behind the corruption may have been acknowledged, whatever the checkpoints say.
  if (acts() && end_of(found, options.extent) < found.log_end) {
    CO_TRY(co_await write_loss_marker(environment.disk, found.directory, Offset(0)));
  }
  for (const Offset base : found.bases) {
    std::vector<SegmentCut> cuts;
    std::ranges::copy_if(plan.cuts, std::back_inserter(cuts),
                         [&](const SegmentCut& cut) { return cut.loss.segment == base; });
    if (cuts.empty()) continue;
    std::string file = found.directory + "/" + log::file_name(base, FileKind::segment);
    // One that the segment before it reaches into is no part of this log.
    const bool stale = cuts.front().loss.from == 0 && cuts.front().loss.first > base;
    if (stale) {
      CO_TRY(co_await set_aside(std::move(file)));
    } else {
      CO_TRY(co_await take_out(std::move(file), std::move(cuts)));
    }
  }
  co_return Result<>();
}

runtime::Task<Result<>> Repairer::take_out(std::string file, std::vector<SegmentCut> cuts) {
  CO_TRY(const runtime::FileStatus status, co_await environment.disk.stat(file));
  const std::uint64_t from = cuts.front().loss.from;
  std::string kept;
  if (from < status.size) {
    CO_TRY(kept, co_await name_for_tail(environment.disk, file, from));
    for (const auto& [loss, endings] : cuts) {
      const std::uint64_t to = std::min(loss.to, status.size);
      if (loss.from < to) {
        say(fmt::format("{}: bytes {} to {} are removed, where offset {} was expected", file,
                        loss.from, to, loss.first));
      }
    }
    say(fmt::format("{}: the original data from byte {} onward is kept as {}", file, from, kept));
  }
  const std::string directory = runtime::parent_directory(file);
  for (const SegmentCut& cut : cuts) {
    const RemovedRange range{cut.loss.first, cut.loss.next};
    if (range.first >= range.next) continue;
    say(
        fmt::format("{}: offsets {} to {} are lost here; the broker fetches them again if another "
                    "replica has them",
                    file, range.first, range.next - 1));
    for (const Ending& ending : cut.endings) report(file, ending);
    // Before the segment changes, because its empty batches are valid and hide the loss.
    if (acts() && !is_metadata_log(directory) && !MUTANT("FIX1")) {
      CO_TRY(co_await write_removal_marker(environment.disk, directory, range));
    }
  }
  if (!acts()) co_return Result<>();
  co_return co_await write_anew(std::move(file), std::move(cuts), std::move(kept), status.size);
}

/// The old segment stays whole until the new one takes its place.
runtime::Task<Result<>> Repairer::write_anew(std::string file, std::vector<SegmentCut> cuts,
                                             std::string kept, std::uint64_t size) {
  runtime::Disk& disk = environment.disk;
  const Loss first = cuts.front().loss;
  const std::string fresh = file + std::string(unfinished_suffix);
  Result<> made = co_await copy_sound(file, std::move(cuts), fresh, size);
  if (made && !kept.empty()) made = co_await keep_tail(disk, file, first.from, std::move(kept));
  if (!made) {
    co_await disk.remove(fresh);
    co_return made;
  }
  // They know the old places. Recovery makes them anew, and if it does not come to that, a start.
  const std::string directory = runtime::parent_directory(file);
  for (const FileKind kind : {FileKind::offset_index, FileKind::time_index}) {
    std::string index = directory + "/" + log::file_name(first.segment, kind);
    const Result<> removed = co_await disk.remove(std::move(index));
    if (!removed && !runtime::is_not_found(removed.error())) co_return removed;
  }
  CO_TRY(co_await disk.rename(fresh, std::move(file)));
  co_return co_await disk.sync_directory(directory);
}

/// What is sound, and empty batches for what is lost.
runtime::Task<Result<>> Repairer::copy_sound(std::string file, std::vector<SegmentCut> cuts,
                                             std::string to, std::uint64_t size) {
  CO_TRY(const auto source, co_await environment.disk.open(file, runtime::OpenMode::read));
  CO_TRY(const auto target, co_await environment.disk.open(to, runtime::OpenMode::create));
  CO_TRY(co_await target->truncate(0));
  std::uint64_t from = 0, at = 0;
  for (const SegmentCut& cut : cuts) {
    const Loss& loss = cut.loss;
    CO_TRY(co_await copy_bytes(*source, from, loss.from, *target, at));
    at += loss.from - from;
    from = std::min(loss.to, size);
    const Bytes batches = replacement_for(cut);
    if (batches.empty()) continue;
    const BytesView parts[] = {batches};
    CO_TRY(co_await target->write_at(at, parts));
    at += batches.size();
  }
  CO_TRY(co_await copy_bytes(*source, from, size, *target, at));
  co_return co_await target->sync();
}

runtime::Task<Result<>> Repairer::recover(const PartitionFindings& found, Offset log_start) {
  say(fmt::format("{}: indexes, leader epochs and producer state are rebuilt from offset {}",
                  found.directory, *found.first_damaged));
  if (!acts()) co_return Result<>();
  const std::string name = name_of(found.directory);
  const auto parsed = log::parse_directory_name(name);
  OpenLog request;
  request.directory = found.directory;
  request.partition = parsed ? parsed->partition : TopicPartition{name, PartitionIndex(0)};
  request.recovery_point = *found.first_damaged;
  // Behind the metadata log's end its snapshot goes on.
  request.log_start =
      found.snapshot_end > end_of(found, options.extent) ? found.snapshot_end : log_start;
  // Whether it is compacted is not known here: then its holes are no sign of a loss.
  LogOptions compacted;
  compacted.rules.compacted = compacted.cleaning.compact = true;
  compacted.tiering.is_enabled = true;  // nor whether it needs the epochs of remote records
  request.options = std::move(compacted);
  DirectoryHealth health(found.directory, environment.limits);
  CO_TRY(const auto log, co_await PartitionLog::open(environment, health, std::move(request)));
  co_return co_await log->close();
}

runtime::Task<Result<>> Repairer::remove_unfinished(const PartitionFindings& found) {
  for (const Finding& finding : found.findings) {
    if (!finding.file.ends_with(unfinished_suffix)) continue;
    say(finding.file + ": " + finding.what + "; it is removed");
    if (!acts()) continue;
    CO_TRY(co_await environment.disk.remove(finding.file));
  }
  co_return Result<>();
}

/// Recovery rebuilds the files that derive from the segments, but fails if it cannot read one.
runtime::Task<Result<>> Repairer::set_aside_unreadable(const PartitionFindings& found) {
  for (const Finding& finding : found.findings) {
    const std::string name = name_of(finding.file);
    const auto file = log::parse_file_name(name);
    const bool is_derived =
        file ? file->kind != FileKind::segment : name == log::file_names::leader_epochs;
    if (!is_derived || finding.severity != Severity::damage) continue;
    const auto content = co_await runtime::read_file(environment.disk, finding.file);
    if (content || runtime::is_not_found(content.error())) continue;
    CO_TRY(co_await set_aside(finding.file, "cannot be read"));
  }
  co_return Result<>();
}

runtime::Task<Result<>> Repairer::partition(const PartitionFindings& found, KnownOffsets known) {
  CO_TRY(co_await remove_unfinished(found));
  if (!found.damaged()) co_return Result<>();
  // A voter must not vote with lost metadata, and a repair would hide the loss from its start.
  if (is_metadata_log(found.directory) && !is_held_by_snapshot(found) &&
      !(found.incomplete && MUTANT("FIX8"))) {
    say(found.directory + ": skipped; the node always recovers the metadata log at startup");
    const bool is_only_torn = found.losses.size() == 1 && found.losses[0].first == found.log_end;
    if (found.incomplete && !is_only_torn) {
      give_up({found.directory, Severity::damage,
               "metadata is missing: start the node, which fetches it from the other controllers, "
               "or run `cairn log rescue` if there are none"});
    }
    co_return Result<>();
  }
  for (const Finding& finding : found.findings) {
    const bool beyond =
        finding.file.ends_with(log::file_names::partition_metadata) ||
        (finding.file == found.directory && found.bases.empty() && !found.first_damaged);
    if (beyond && finding.severity == Severity::damage) give_up(finding);
  }
  if (found.unreadable) {
    give_up({found.directory, Severity::damage, "some of its data cannot be read from disk"});
    co_return Result<>();
  }
  CO_TRY(co_await remove_losses(found, known.recovery_point));
  if (found.first_damaged) {
    CO_TRY(co_await recover(found, known.log_start));
  }
  co_return Result<>();
}

/// The checkpoints, and the marker of a clean stop: it vouches for all that was acknowledged, and
/// the controller would trust this replica. Before the logs: who finds them repaired by a run that
/// was cut off does not know that records are missing.
runtime::Task<Result<>> Repairer::beside(std::string directory, Offsets ends, bool incomplete) {
  std::erase_if(ends, [](const auto& end) { return end.second == no_offset; });
  for (const log::Checkpoint kind : log::checkpoints) {
    CO_TRY(co_await checkpoint(directory, kind, ends));
  }
  const std::string marker = directory + "/" + std::string(log::file_names::clean_shutdown);
  CO_TRY(const runtime::FileStatus marked, co_await environment.disk.stat(marker));
  if (!(incomplete || lowered) || !marked.exists) co_return Result<>();
  say(marker + ": removed, since records are missing");
  if (!acts()) co_return Result<>();
  CO_TRY(co_await environment.disk.remove(marker));
  co_return co_await environment.disk.sync_directory(directory);
}

/// An invalid or unreadable one is set aside: a start does better without. Entries beyond their
/// logs' ends are brought back to them, and a loss marker takes their place as evidence.
runtime::Task<Result<>> Repairer::checkpoint(std::string directory, log::Checkpoint kind,
                                             const Offsets& ends) {
  std::string file = directory + "/" + std::string(log::file_name(kind));
  const auto content = co_await runtime::read_file(environment.disk, file);
  if (!content && runtime::is_not_found(content.error())) co_return Result<>();
  if (!content) co_return co_await set_aside(std::move(file), "cannot be read");
  auto entries = log::decode_offset_checkpoint(*content);
  if (!entries) co_return co_await set_aside(std::move(file));
  bool changed = false;
  for (log::PartitionOffset& entry : *entries) {
    const auto end = ends.find(log::directory_name(entry.partition));
    if (end == ends.end() || entry.offset <= end->second) continue;
    say(fmt::format("{}: offset {} of {} is lowered to {}, the log end offset", file, entry.offset,
                    entry.partition, end->second));
    const bool was_committed = kind == log::Checkpoint::high_watermark;
    if (acts() && (was_committed || kind == log::Checkpoint::recovery_point) && !MUTANT("D15")) {
      std::string folder = directory + "/" + end->first;
      const Offset known = was_committed ? entry.offset : Offset(0);
      CO_TRY(co_await write_loss_marker(environment.disk, std::move(folder), known));
    }
    entry.offset = end->second;
    changed = lowered = true;
  }
  if (!changed || !acts()) co_return Result<>();
  Bytes fresh = log::encode_offset_checkpoint(*entries);
  co_return co_await runtime::replace_file(environment.disk, std::move(file), std::move(fresh));
}

runtime::Task<Result<>> Repairer::set_aside(std::string file, const char* cause) {
  CO_TRY(std::string kept, co_await name_for_whole(environment.disk, file));
  say(fmt::format("{}: {}; renamed to {}; the node can start without it", file, cause, kept));
  if (!acts()) co_return Result<>();
  co_return co_await environment.disk.rename(std::move(file), std::move(kept));
}

/// The entries of a log directory's checkpoint. An invalid one has none.
runtime::Task<Offsets> read_offsets(runtime::Disk& disk, std::string directory,
                                    log::Checkpoint kind) {
  Offsets offsets;
  const auto content =
      co_await runtime::read_file(disk, directory + "/" + std::string(log::file_name(kind)));
  const auto entries = content ? log::decode_offset_checkpoint(*content)
                               : Result<std::vector<log::PartitionOffset>>();
  if (!entries) co_return offsets;
  for (const auto& entry : *entries) offsets[log::directory_name(entry.partition)] = entry.offset;
  co_return offsets;
}

Offset offset_in(const Offsets& offsets, const std::string& directory) {
  const auto at = offsets.find(name_of(directory));
  return at == offsets.end() ? Offset(0) : at->second;
}

}  // namespace

runtime::Task<Result<Repairs>> repair_partition(Environment& environment, PartitionFindings found,
                                                RepairOptions options) {
  Repairer repairer(environment, options);
  const std::string directory = runtime::parent_directory(found.directory);
  runtime::Disk& disk = environment.disk;
  const Offsets starts = co_await read_offsets(disk, directory, log::Checkpoint::log_start);
  const Offsets points = co_await read_offsets(disk, directory, log::Checkpoint::recovery_point);
  Offsets end = {{name_of(found.directory), end_of(found, options.extent)}};
  CO_TRY(co_await repairer.beside(directory, std::move(end), found.incomplete));
  const KnownOffsets known{offset_in(starts, found.directory), offset_in(points, found.directory)};
  CO_TRY(co_await repairer.partition(found, known));
  co_return std::move(repairer.done);
}

runtime::Task<Result<Repairs>> repair_log_directory(Environment& environment, std::string directory,
                                                    DirectoryFindings found,
                                                    RepairOptions options) {
  Repairer repairer(environment, options);
  runtime::Disk& disk = environment.disk;
  const Offsets starts = co_await read_offsets(disk, directory, log::Checkpoint::log_start);
  const Offsets points = co_await read_offsets(disk, directory, log::Checkpoint::recovery_point);
  Offsets ends;
  bool incomplete = false;
  for (const PartitionFindings& partition : found.partitions) {
    ends[name_of(partition.directory)] = end_of(partition, options.extent);
    incomplete = incomplete || partition.incomplete;
  }
  CO_TRY(co_await repairer.beside(directory, std::move(ends), incomplete));
  for (const PartitionFindings& partition : found.partitions) {
    const KnownOffsets known{offset_in(starts, partition.directory),
                             offset_in(points, partition.directory)};
    CO_TRY(co_await repairer.partition(partition, known));
  }
  for (const Finding& finding : found.findings) {
    if (finding.severity == Severity::note || finding.file.ends_with("-checkpoint")) continue;
    if (finding.file.ends_with(log::file_names::bootstrap)) {
      CO_TRY(co_await repairer.set_aside(finding.file));  // for an empty metadata log
    } else {
      repairer.give_up(finding);
    }
  }
  co_return std::move(repairer.done);
}

}  // namespace cairn::storage
