// SPDX-License-Identifier: Apache-2.0
// Repairs the corrupt ranges of a shard's replicas from the other replicas. A range is patched in
// place if another replica has the same batches; otherwise the replica is rebuilt from there on.
// Invariant: there is no task, timer or connection while nothing can be repaired. Owner:
// Replication.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/partition/partition.hpp>
#include <cairn/runtime/network.hpp>

namespace cairn::partition {

/// The replica ID of a Fetch that followers serve too (Kafka's debugging consumer).
inline constexpr std::int32_t debugging_replica_id = -2;

/// A client waits for missing offsets while other replicas may have them, and else skips them.
storage::MissingOffsets missing_offsets_for_client(const Partition& partition);
/// The error for a client whose read failed. Clients do not retry CORRUPT_MESSAGE, so it becomes
/// KAFKA_STORAGE_ERROR while a repair is possible.
Error read_error_for_client(const Partition& partition, const Error& error);

class Repairs {
 public:
  /// Takes the replica out of leadership, ISR and ELR, calls discard_from(from), follows again, and
  /// returns once it is back in the ISR. After an error nothing was discarded.
  using Rebuild = std::function<runtime::Task<Result<>>(std::shared_ptr<Partition>, Offset from)>;

  Repairs(runtime::Shard& shard, runtime::Network& network, const config::ServerConfig& config,
          Rebuild rebuild);

  void adopt(std::shared_ptr<const metadata::Image> image);
  /// The partition's log has corrupt ranges. Idempotent.
  void submit(std::shared_ptr<Partition> partition);
  runtime::Task<> stop();

 private:
  struct Corrupt {
    std::weak_ptr<Partition> partition;
    bool is_running = false;
    runtime::Event submitted;
  };
  using Replicas = std::map<replication::ReplicaKey, Corrupt>;

  bool has_sources(const Partition& partition) const;
  void start_if_possible(Corrupt& corrupt);
  runtime::Task<> run(Corrupt& corrupt);
  runtime::Task<Result<>> repair(std::shared_ptr<Partition> partition);
  runtime::Task<Result<std::optional<Offset>>> patch_all(std::shared_ptr<Partition> partition);
  void note_repaired(Partition& partition, Counter& counter, std::string detail);

  runtime::Shard& shard_;
  runtime::Network& network_;
  const config::ServerConfig& config_;
  Rebuild rebuild_;
  std::shared_ptr<const metadata::Image> image_;
  std::shared_ptr<Replicas> replicas_;  // shared with the gauge, which outlives this
  Counter &found_, &patched_, &rebuilt_, &failed_;
  runtime::Turn patch_turn_;  // bounds the connections and the memory
  runtime::TaskGroup tasks_;
};

}  // namespace cairn::partition
