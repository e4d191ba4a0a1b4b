// SPDX-License-Identifier: Apache-2.0
#include "lost_aborts.hpp"

#include <algorithm>

#include <cairn/base/log.hpp>
#include <cairn/record/control.hpp>

#include "log/segment.hpp"

namespace cairn::storage {

runtime::Task<Aborts> read_indexed_aborts(runtime::Disk& disk, const LogFiles& files,
                                          const OpenLog& request) {
  Aborts all;
  if (!request.only_copy) co_return all;
  for (std::size_t i = files.index_of(request.recovery_point); i < files.segments().size(); ++i) {
    const Segment& segment = *files.segments()[i];
    if (!segment.has_transaction_index) continue;
    std::string name = segment.path(files.directory(), log::FileKind::transaction_index);
    const Result<Bytes> content = co_await runtime::read_file(disk, std::move(name));
    if (!content) continue;
    const auto entries = log::decode_transaction_index(*content, segment.base_offset);
    if (entries) all.insert(all.end(), entries->begin(), entries->end());
  }
  co_return all;
}

namespace {

runtime::Task<Result<>> append_abort_markers(PartitionLog& log, Aborts indexed) {
  std::erase_if(indexed, [&log](const auto& entry) { return entry.last_offset < log.log_end(); });
  const auto latest = log.epochs().latest();
  if (indexed.empty() || !latest) co_return Result<>();
  const std::vector<log::ProducerEntry> producers = log.producers().entries();
  for (const log::ProducerEntry& producer : producers) {
    const auto is_its_abort = [&producer](const log::AbortedTransaction& entry) {
      return entry.producer_id == producer.id &&
             entry.first_offset == producer.transaction_first_offset;
    };
    if (std::ranges::none_of(indexed, is_its_abort)) continue;
    const record::EndTransactionMarker abort{record::ControlType::abort,
                                             std::max(producer.coordinator_epoch, 0)};
    Bytes marker =
        record::build_marker_batch(abort, producer.id, producer.epoch, log.environment().now_ms());
    const LeaderAppend append{.batches = marker,
                              .leader_epoch = latest->epoch,
                              .admission = {.origin = record::Origin::coordinator}};
    const Result<Appended> appended = co_await log.append_as_leader(append);
    if (!appended && !runtime::is_no_space(appended.error()))
      co_return std::unexpected(appended.error());
    logging::warn("{} a lost abort marker: partition={} producer={}",
                  appended ? "restored" : "no space to restore", log.partition(), producer.id);
  }
  const Result<> flushed = co_await log.flush();
  co_return flushed || runtime::is_no_space(flushed.error()) ? Result<>() : flushed;
}

}  // namespace

runtime::Task<Result<std::shared_ptr<PartitionLog>>> restore_abort_markers(
    std::shared_ptr<PartitionLog> log, Aborts indexed) {
  if (log->damage().loss()) {
    CO_TRY(co_await append_abort_markers(*log, std::move(indexed)));
  }
  co_return log;
}

}  // namespace cairn::storage
