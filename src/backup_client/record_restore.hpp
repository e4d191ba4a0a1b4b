// SPDX-License-Identifier: Apache-2.0
// Restores the records of a plan's topics: it proves that the packs have them all, and then
// downloads only their extents, pack after pack. Owner: the restore.
#pragma once

#include <cairn/backup/coverage.hpp>
#include <cairn/backup_client/restore.hpp>

#include "importer.hpp"

namespace cairn::backup_client {

class RecordRestore {
 public:
  RecordRestore(Repository& repository, Clients& target, const backup::Point& point,
                const backup::RestorePlan& plan);

  /// Reads the tables of contents. Fails if records are missing.
  runtime::Task<Result<>> check();
  std::uint64_t bytes_of(const std::string& source) const;
  /// The lowest timestamp of each source topic.
  std::map<std::string, std::int64_t> oldest() const;
  /// REQUIRES: check() has passed, and the topics are in the client's metadata.
  runtime::Task<Result<>> run(std::int64_t advance, OnProgress on_progress);

 private:
  struct Job {
    TopicPartition source = {};
    backup::Copy copy = {};
    backup::CopyCoverage coverage = {};
    ImportedPartition imported = {};
  };
  /// Extents of one pack that are downloaded together.
  struct Range {
    backup::ListedPack pack = {};
    std::vector<backup::Extent> extents = {};
    Bytes bytes = {};
  };

  Job* job_of(const backup::Extent& extent);
  /// Whether the packs have changed, as they do while `prune` replaces them.
  runtime::Task<Result<bool>> list_packs();
  runtime::Task<Result<>> check_once();
  runtime::Task<Result<std::vector<Range>>> download(std::size_t first);
  runtime::Task<Result<std::vector<Range>>> download_once(std::size_t first);
  runtime::Task<> prefetch(std::size_t first, Result<std::vector<Range>>& ranges);
  runtime::Task<> import_ranges(std::vector<Range> ranges, Result<>& result);
  runtime::Task<Result<>> import_packs();
  runtime::Task<Result<>> set_log_starts();
  std::size_t end_of_group(std::size_t first) const;

  Repository& repository_;
  Clients& target_;
  const backup::Point& point_;
  Importer importer_{target_.cluster()};
  std::deque<Job> jobs_;
  std::map<backup::CopyId, Job*> by_copy_;
  std::map<std::uint64_t, backup::ListedPack> packs_;
  /// The packs that have records of the plan, and how many bytes.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> needed_;
  OnProgress on_progress_;
};

}  // namespace cairn::backup_client
