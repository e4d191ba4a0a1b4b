// SPDX-License-Identifier: Apache-2.0
// Restores the records of a plan's topics: it proves that the packs have them all, and then
// downloads only their extents, pack after pack. Owner: the restore.
#pragma once

#include <cairn/backup/coverage.hpp>
#include <cairn/backup_client/restore.hpp>

#include "importer.hpp"
#include "read_ahead.hpp"

namespace cairn::backup_client {

class RecordRestore {
 public:
  RecordRestore(Repository& repository, Clients& target, const backup::Point& point,
                const backup::RestorePlan& plan);

  /// Reads the tables of contents. Fails if records are missing.
  runtime::Task<Result<>> check();
  std::uint64_t bytes_of(const std::string& source) const;
  /// What each partition will take on a disk.
  backup::PartitionBytes sizes() const;
  Importer& importer() { return importer_; }
  /// The lowest timestamp of each source topic.
  std::map<std::string, std::int64_t> oldest() const;
  /// REQUIRES: check() has passed, and the topics are in the client's metadata.
  runtime::Task<Result<>> run(std::int64_t advance, OnProgress on_progress);
  /// Fails if a topic was replaced or completed meanwhile. Later steps can only use its name.
  runtime::Task<Result<>> confirm_topics();

 private:
  struct Job {
    TopicPartition source = {};
    backup::Copy copy = {};
    backup::CopyCoverage coverage = {};
    ImportedPartition imported = {};
  };
  using Downloads = ReadAhead<backup::PackPart>;

  Job* job_of(const backup::Extent& extent);
  /// Whether the packs have changed, as they do while `prune` replaces them.
  runtime::Task<Result<bool>> list_packs();
  runtime::Task<Result<>> check_once();
  /// Of the first needed pack from `number` on. Returns the number after it.
  Result<std::uint64_t> start_download(Downloads& downloads, std::uint64_t number);
  runtime::Task<Result<>> import_downloads(Downloads& downloads);
  runtime::Task<Result<>> import_packs();
  runtime::Task<Result<>> set_log_starts();

  Repository& repository_;
  Clients& target_;
  const backup::Point& point_;
  Importer importer_{target_.cluster()};
  std::deque<Job> jobs_;
  std::map<backup::CopyId, Job*> by_copy_;
  std::map<std::uint64_t, backup::ListedPack> packs_;
  /// The numbers of the packs that have records of the plan and are not imported, with their bytes.
  std::map<std::uint64_t, std::uint64_t> needed_;
  std::uint64_t needed_bytes_ = 0, imported_bytes_ = 0;
  bool is_resumed_ = false;
  OnProgress on_progress_;
};

}  // namespace cairn::backup_client
