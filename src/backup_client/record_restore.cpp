// SPDX-License-Identifier: Apache-2.0
#include "record_restore.hpp"

#include "gather.hpp"

namespace cairn::backup_client {

using backup::Extent;
using backup::ListedPack;
using runtime::Task;

namespace {

/// One group of packs is downloaded while the previous one is imported.
constexpr std::uint64_t group_bytes = std::uint64_t{24} << 20,
                        largest_range = std::uint64_t{8} << 20;

}  // namespace

RecordRestore::RecordRestore(Repository& repository, Clients& target, const backup::Point& point,
                             const backup::RestorePlan& plan)
    : repository_(repository), target_(target), point_(point) {
  for (const backup::PlannedTopic& topic : plan.topics) {
    auto row = point.state.copies.lower_bound({topic.source, PartitionIndex(0)});
    for (; row != point.state.copies.end() && row->first.topic == topic.source; ++row) {
      jobs_.push_back({.source = row->first,
                       .copy = row->second,
                       .imported = {.target = {topic.target, row->first.partition}}});
      by_copy_[row->second.id] = &jobs_.back();
    }
  }
}

RecordRestore::Job* RecordRestore::job_of(const Extent& extent) {
  const auto job = by_copy_.find(extent.copy);
  return job != by_copy_.end() && backup::overlaps(job->second->copy, extent) ? job->second
                                                                              : nullptr;
}

// ---- the proof ----

Task<Result<bool>> RecordRestore::list_packs() {
  CO_TRY(const std::vector<ListedPack> listed, co_await repository_.list_packs());
  const auto before = std::exchange(
      packs_, backup::packs_of(listed, point_.state.sessions, point_.header.next_pack));
  const auto name_of = [](const auto& row) { return row.second.name; };
  co_return !std::ranges::equal(before, packs_, {}, name_of, name_of);
}

Task<Result<>> RecordRestore::check() {
  CO_TRY(co_await list_packs());
  for (;;) {
    const Result<> checked = co_await check_once();
    if (checked || !is_damage(checked.error())) co_return checked;
    CO_TRY(const bool have_changed, co_await list_packs());
    if (!have_changed) co_return checked;
  }
}

Task<Result<>> RecordRestore::check_once() {
  std::uint64_t first = UINT64_MAX, next = 0;
  for (Job& job : jobs_) {
    job.coverage = {};
    if (job.copy.start == job.copy.end) continue;
    first = std::min(first, job.copy.first_pack);
    next = std::max(next, job.copy.next_pack);
  }
  std::vector<ListedPack> candidates;
  for (auto row = packs_.lower_bound(first); row != packs_.end() && row->first < next; ++row)
    candidates.push_back(row->second);
  needed_.clear();
  std::map<std::uint64_t, std::string> unreadable;
  const auto add = [&](const ListedPack& pack, const Result<std::vector<Extent>>& extents) {
    if (!extents) {
      unreadable[pack.name.number] = extents.error().message();
      return;
    }
    for (const Extent& extent : *extents) {
      Job* const job = job_of(extent);
      if (job == nullptr) continue;
      job->coverage.add(pack.name.number, extent);
      if (needed_.empty() || needed_.back().first != pack.name.number)
        needed_.emplace_back(pack.name.number, 0);
      needed_.back().second += extent.bytes;
    }
  };
  CO_TRY(co_await repository_.visit_contents(candidates, add));
  for (const Job& job : jobs_) {
    if (const auto hole = job.coverage.first_hole(job.copy)) {
      co_return fail(ErrorCode::corrupt_message, "the backup lacks records",
                     backup::explain(job.source, *hole, packs_, unreadable));
    }
  }
  co_return Result<>();
}

std::uint64_t RecordRestore::bytes_of(const std::string& source) const {
  std::uint64_t bytes = 0;
  auto row = point_.state.copies.lower_bound({source, PartitionIndex(0)});
  for (; row != point_.state.copies.end() && row->first.topic == source; ++row)
    bytes += by_copy_.at(row->second.id)->coverage.bytes;
  return bytes;
}

std::map<std::string, std::int64_t> RecordRestore::oldest() const {
  std::map<std::string, std::int64_t> times;
  for (const Job& job : jobs_) {
    if (job.coverage.oldest < 0) continue;
    std::int64_t& time = times.try_emplace(job.source.topic, INT64_MAX).first->second;
    time = std::min(time, job.coverage.oldest);
  }
  return times;
}

// ---- the import ----

Task<Result<>> RecordRestore::run(std::int64_t advance, OnProgress on_progress) {
  on_progress_ = std::move(on_progress);
  std::vector<ImportedPartition*> all;
  for (Job& job : jobs_) {
    const client::TopicMetadata* topic =
        target_.cluster().metadata().topic(job.imported.target.topic);
    if (topic != nullptr) job.imported.topic_id = topic->id;
    all.push_back(&job.imported);
  }
  CO_TRY(co_await importer_.flush(all));
  for (Job& job : jobs_)
    job.imported.log.emplace(job.copy, std::exchange(job.coverage.aborted, {}),
                             job.imported.log_end);
  CO_TRY(co_await import_packs());
  for (Job& job : jobs_) {
    CO_TRY(required(job.imported.log).finish(advance));
  }
  CO_TRY(co_await importer_.flush(all));
  for (const Job& job : jobs_) {
    if (job.imported.log_end == job.copy.end + advance) continue;
    co_return invalid(fmt::format("{} ends at offset {} instead of {}; delete the topic",
                                  job.imported.target, job.imported.log_end,
                                  job.copy.end + advance));
  }
  co_return co_await set_log_starts();
}

std::size_t RecordRestore::end_of_group(std::size_t first) const {
  std::size_t end = first;
  for (std::uint64_t bytes = 0;
       end < needed_.size() && end - first < requests_at_once && bytes < group_bytes; ++end)
    bytes += needed_[end].second;
  return end;
}

Task<Result<>> RecordRestore::import_packs() {
  std::uint64_t done = 0, total = 0;
  for (const auto& [pack, bytes] : needed_) total += bytes;
  Result<std::vector<Range>> next = co_await download(0);
  for (std::size_t first = 0; first < needed_.size();) {
    if (on_progress_) on_progress_(done, total);
    if (!next) co_return std::unexpected(next.error());
    for (const std::size_t end = end_of_group(first); first < end; ++first)
      done += needed_[first].second;
    Result<> imported;
    std::vector<Task<>> both;
    both.push_back(import_ranges(*std::move(next), imported));
    both.push_back(prefetch(first, next));
    co_await remote::run_together(repository_.shard().context(), std::move(both));
    CO_TRY(imported);
  }
  co_return Result<>();
}

Task<> RecordRestore::prefetch(std::size_t first, Result<std::vector<Range>>& ranges) {
  ranges = co_await download(first);
}

Task<Result<std::vector<RecordRestore::Range>>> RecordRestore::download(std::size_t first) {
  for (;;) {
    auto ranges = co_await download_once(first);
    if (ranges || !runtime::is_not_found(ranges.error())) co_return ranges;
    CO_TRY(const bool have_changed, co_await list_packs());
    if (!have_changed) co_return ranges;
  }
}

/// The tables of contents are read again, because those of a large backup would not fit in memory.
Task<Result<std::vector<RecordRestore::Range>>> RecordRestore::download_once(std::size_t first) {
  std::vector<ListedPack> packs;
  for (std::size_t i = first, end = end_of_group(first); i < end; ++i) {
    if (const auto pack = packs_.find(needed_[i].first); pack != packs_.end())
      packs.push_back(pack->second);
  }
  std::vector<Range> ranges;
  Result<> readable;
  const auto add = [&](const ListedPack& pack, const Result<std::vector<Extent>>& extents) {
    if (!extents) readable = std::unexpected(extents.error());
    std::uint64_t begin = 0, end = 0;
    for (const Extent& extent : extents.value_or(std::vector<Extent>())) {
      Job* const job = job_of(extent);
      if (job == nullptr || !required(job->imported.log).needs(extent)) continue;
      // A small gap costs less than another request.
      if (end == 0 || extent.position - end > extent.bytes || end - begin >= largest_range) {
        ranges.push_back({pack});
        begin = extent.position;
      }
      end = extent.position + extent.bytes;
      ranges.back().extents.push_back(extent);
    }
  };
  CO_TRY(co_await repository_.visit_contents(packs, add));
  CO_TRY(readable);
  const auto read = [this](const Range& range) {
    return repository_.read_extents(range.pack, range.extents);
  };
  auto downloads = co_await gather_each<Result<Bytes>>(repository_.shard().context(),
                                                       std::span(std::as_const(ranges)), read);
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    CO_TRY(ranges[i].bytes, std::move(downloads[i]));
  }
  co_return ranges;
}

Task<> RecordRestore::import_ranges(std::vector<Range> ranges, Result<>& result) {
  std::map<backup::CopyId, ImportedPartition*> changed;
  for (Range& range : ranges) {
    const Bytes bytes = std::move(range.bytes);
    for (const Extent& extent : range.extents) {
      ImportedPartition& partition = job_of(extent)->imported;
      const std::uint64_t position = extent.position - range.extents.front().position;
      result =
          required(partition.log).add(extent, BytesView(bytes).subspan(position, extent.bytes));
      if (!result) co_return;
      changed[extent.copy] = &partition;
    }
  }
  std::vector<ImportedPartition*> partitions;
  partitions.reserve(changed.size());
  for (const auto& [copy, partition] : changed) partitions.push_back(partition);
  result = co_await importer_.flush(std::move(partitions));
}

/// Empty batches have filled each log from offset 0, so that all replicas agree on its start.
Task<Result<>> RecordRestore::set_log_starts() {
  std::map<TopicPartition, Offset> starts;
  for (const Job& job : jobs_) {
    if (job.copy.start > Offset(0)) starts[job.imported.target] = job.copy.start;
  }
  client::Cluster& cluster = target_.cluster();
  const Instant deadline = cluster.api_deadline() + 2 * cluster.options().api_timeout;
  for (client::Backoff backoff(cluster.options()); !starts.empty();) {
    CO_TRY(const auto results, co_await target_.admin.delete_records(starts));
    for (const auto& [partition, result] : results) {
      if (result) starts.erase(partition);
    }
    if (starts.empty()) break;
    const bool is_denied = std::ranges::any_of(results, [](const auto& row) {
      return code_of(row.second) == ErrorCode::topic_authorization_failed;
    });
    if (co_await cluster.pause(backoff, is_denied ? Instant::min() : deadline)) continue;
    co_return invalid(fmt::format(
        "the log start offset of {} cannot be set; the user needs Delete on the topic, and all its "
        "replicas must respond",
        starts.begin()->first));
  }
  co_return Result<>();
}

}  // namespace cairn::backup_client
