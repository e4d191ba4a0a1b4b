// SPDX-License-Identifier: Apache-2.0
#include "record_restore.hpp"

#include "gather.hpp"

namespace cairn::backup_client {

using backup::Extent;
using backup::ListedPack;
using runtime::Task;

namespace {

/// Eight full packs: a store gives each connection only a part of its rate, and a download that has
/// ended keeps its place until its pack is imported.
constexpr std::uint64_t bytes_read_ahead = std::uint64_t{256} << 20;
constexpr std::ptrdiff_t starts_per_request = 500;
/// Small packs are imported together.
constexpr std::uint64_t bytes_per_import = std::uint64_t{16} << 20;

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
  for (auto row = packs_.lower_bound(first); row != packs_.end() && row->second.name.first() < next;
       ++row)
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
      needed_[pack.name.number] += extent.bytes;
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

backup::PartitionBytes RecordRestore::sizes() const {
  backup::PartitionBytes sizes;
  for (const Job& job : jobs_)
    sizes[job.imported.target] = backup::restored_bytes(job.copy, job.coverage);
  return sizes;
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
  CO_TRY(co_await confirm_topics());
  for (const Job& job : jobs_) {
    if (job.imported.log_start > job.copy.start) {
      co_return invalid(fmt::format(
          "another client has deleted the records of {} below offset {}; delete the topic",
          job.imported.target, job.imported.log_start));
    }
    if (job.imported.log_end == job.copy.end + advance) continue;
    co_return invalid(fmt::format("{} ends at offset {} instead of {}; delete the topic",
                                  job.imported.target, job.imported.log_end,
                                  job.copy.end + advance));
  }
  co_return co_await set_log_starts();
}

/// `prune` may replace packs meanwhile, also with one that has records that are imported already.
Task<Result<>> RecordRestore::import_packs() {
  for (const auto& [pack, bytes] : needed_) needed_bytes_ += bytes;
  is_resumed_ = std::ranges::any_of(
      jobs_, [](const Job& job) { return job.imported.log_end > job.copy.start; });
  for (;;) {
    Downloads downloads(repository_.shard().context(), bytes_read_ahead);
    const Result<> imported = co_await import_downloads(downloads);
    co_await downloads.stop();
    if (imported || !runtime::is_not_found(imported.error())) co_return imported;
    CO_TRY(const bool have_changed, co_await list_packs());
    if (!have_changed) co_return imported;
  }
}

/// The tables of contents are read again, because those of a large backup would not fit in memory.
Result<std::uint64_t> RecordRestore::start_download(Downloads& downloads, std::uint64_t number) {
  auto row = needed_.lower_bound(number);
  const ListedPack* const pack = backup::holder_of(packs_, row->first);
  if (pack == nullptr) {
    return std::unexpected(Error{
        .cause = Cause::not_found,
        .detail = ErrorDetail(fmt::format("the object packs/{:012}-* is missing", row->first))});
  }
  std::uint64_t bytes = 0;
  for (; row != needed_.end() && row->first <= pack->name.number; ++row) bytes += row->second;
  const auto is_wanted = [this](const Extent& extent) {
    const Job* const job = job_of(extent);
    return job != nullptr && required(job->imported.log).needs(extent);
  };
  // Only the table of contents shows what an earlier run has left of a pack.
  downloads.start(repository_.read_part(*pack, is_resumed_ ? 0 : bytes, is_wanted), bytes);
  return pack->name.number + 1;
}

Task<Result<>> RecordRestore::import_downloads(Downloads& downloads) {
  std::deque<std::uint64_t> ends;  // the number after each download's pack
  std::uint64_t next = 0, pending_bytes = 0;
  std::map<backup::CopyId, ImportedPartition*> changed;
  while (!needed_.empty()) {
    if (on_progress_) on_progress_(imported_bytes_, needed_bytes_);
    while (downloads.has_room() && needed_.rbegin()->first >= next) {
      CO_TRY(next, start_download(downloads, next));
      ends.push_back(next);
    }
    CO_TRY(backup::PackPart part, co_await downloads.next());
    for (const auto& [extent, batches] : part.extents) {
      ImportedPartition& partition = job_of(extent)->imported;
      CO_TRY(required(partition.log).add(extent, batches));
      changed[extent.copy] = &partition;
      pending_bytes += batches.size();
    }
    part = {};
    for (; !needed_.empty() && needed_.begin()->first < ends.front();
         needed_.erase(needed_.begin()))
      imported_bytes_ += needed_.begin()->second;
    ends.pop_front();
    if (pending_bytes < bytes_per_import && !needed_.empty()) continue;
    std::vector<ImportedPartition*> partitions;
    partitions.reserve(changed.size());
    for (const auto& [copy, partition] : changed) partitions.push_back(partition);
    changed.clear();
    pending_bytes = 0;
    CO_TRY(co_await importer_.flush(std::move(partitions)));
  }
  co_return Result<>();
}

/// An import without chunks names its topic by ID, and returns the bounds of the log.
Task<Result<>> RecordRestore::confirm_topics() {
  std::vector<ImportedPartition*> all;
  all.reserve(jobs_.size());
  for (Job& job : jobs_) all.push_back(&job.imported);
  return importer_.flush(std::move(all));
}

/// Empty batches have filled each log from offset 0, so that all replicas agree on its start.
Task<Result<>> RecordRestore::set_log_starts() {
  std::map<TopicPartition, Offset> starts;
  for (const Job& job : jobs_) {
    if (job.copy.start > Offset(0)) starts[job.imported.target] = job.copy.start;
  }
  client::Cluster& cluster = target_.cluster();
  const Duration timeout = 3 * cluster.options().api_timeout;
  Instant deadline = cluster.now() + timeout;
  for (client::Backoff backoff(cluster.options()); !starts.empty();) {
    // A broker sets the starts in turn, so a request with thousands would time out.
    const auto some_end =
        std::next(starts.begin(), std::min(std::ssize(starts), starts_per_request));
    std::map<TopicPartition, Offset> some(starts.begin(), some_end);
    const std::size_t left = starts.size() - some.size();
    CO_TRY(const auto results, co_await target_.admin.delete_records(std::move(some)));
    for (const auto& [partition, result] : results) {
      if (result && starts.erase(partition) > 0) deadline = cluster.now() + timeout;
    }
    if (starts.size() == left) continue;
    const bool is_denied = std::ranges::any_of(results, [](const auto& row) {
      return code_of(row.second) == ErrorCode::topic_authorization_failed;
    });
    if (co_await cluster.pause(backoff, is_denied ? Instant::min() : deadline)) {
      CO_TRY(co_await confirm_topics());
      continue;
    }
    co_return invalid(fmt::format(
        "the log start offset of {} cannot be set; {}", starts.begin()->first,
        is_denied ? "the user needs Delete on the topic" : "all its replicas must respond"));
  }
  co_return Result<>();
}

}  // namespace cairn::backup_client
