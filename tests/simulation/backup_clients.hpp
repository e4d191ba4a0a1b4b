// SPDX-License-Identifier: Apache-2.0
// The processes of a simulated backup: the writer, `prune`, `verify`, a restore, a producer without
// transactions, and a reader of restored topics. Each may be killed at any step.
// Owner: BackupScene, which outlives them.
#pragma once

#include <cairn/backup_client/restore.hpp>
#include <cairn/backup_client/writer.hpp>
#include <cairn/client/consumer.hpp>
#include <cairn/client/producer.hpp>

#include "backup_checkers.hpp"
#include "plan.hpp"
#include "sim_bucket.hpp"

namespace cairn::simulation {

client::ClientOptions backup_client_options(std::vector<runtime::Endpoint> brokers);
/// Of the backup in a SimBucket.
config::RemoteStorageConfig backup_location();

/// A process with the clients of a backup command.
class BackupProcess {
 public:
  BackupProcess(world::Process& process, SimBucket& bucket, std::vector<runtime::Endpoint> brokers);

  runtime::Task<> write(backup_client::WriterOptions options);
  runtime::Task<> prune(backup_client::PruneOptions options);
  runtime::Task<> verify(backup_client::Verification& into);
  runtime::Task<> restore(backup::RestoreRequest request);
  runtime::Task<> produce_plainly(PlainLedger& ledger, TopicPlan trimmed);
  /// Reads the topic `name` as if it were `source`, with the offsets of the groups in `into`.
  runtime::Task<> read_restored(std::string name, std::string source, RestoredState& into);
  /// For a command of the caller's own on repository().
  runtime::Task<> run(runtime::Task<Result<>> command) { outcome_ = co_await std::move(command); }

  backup_client::Repository& repository() { return repository_; }
  Instant began() const { return began_; }
  /// Nothing while it runs.
  const std::optional<Result<>>& outcome() const { return outcome_; }

 private:
  runtime::Task<Result<>> read_topic(std::string name, std::string source, RestoredState& into);
  runtime::Task<Result<>> send_plainly(PlainLedger& ledger, int number);

  world::Process& process_;
  Instant began_;
  client::ClientOptions options_;
  std::unique_ptr<runtime::HttpClient> http_;
  backup_client::Repository repository_;
  backup_client::Clients clients_;
  runtime::Latch never_;
  std::unique_ptr<client::Producer> producer_;
  std::unique_ptr<client::Consumer> consumer_;
  backup_client::Restoration restoration_;
  std::optional<Result<>> outcome_;
  bool may_trim_ = true;
};

}  // namespace cairn::simulation
