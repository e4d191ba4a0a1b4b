// SPDX-License-Identifier: Apache-2.0
// All of a node, built on the seams it is given: log directories, controller, partitions, groups,
// listeners. The main program runs one on the real seams, the simulator many on its own.
//
//   start: directories locked -> listeners bound -> controller listener served -> cluster found
//          -> in the quorum -> registered -> logs loaded -> accepting -> unfenced
//   stop:  left the cluster -> requests answered -> groups, partitions, logs -> controller
//
// Partitions and coordinators are divided among the data shards; the controller and its listeners
// have a shard of their own. Owner: the program; stop() it before it dies.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/remote/object_store.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/runtime/processes.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/storage/journal_options.hpp>

namespace cairn::controller {
class Controller;
}
namespace cairn::partition {
class PartitionTable;
}

namespace cairn::server {

/// A data shard, and what runs on it.
struct DataSeams {
  runtime::Shard& shard;
  runtime::Disk& disk;
  runtime::Network& network;
  storage::JournalOptions journal = {};                // the configuration sets max_bytes
  std::optional<std::size_t> smallest_zero_copy = {};  // see storage::EnvironmentLimits
  runtime::HttpClient* http = nullptr;                 // only of the console's shard
};

struct Seams {
  std::vector<DataSeams> data;  // one at least; the node itself runs on the first
  runtime::Shard& control;
  runtime::Disk& control_disk;
  runtime::Network& control_network;
  std::uint64_t memory_bytes = 0;  // the machine's, or what is left of it for us; 0: unknown
  /// Advertised where a listener names no address, and asked for only then. Empty: unknown.
  std::function<runtime::Task<std::string>()> host_name = {};
  std::function<runtime::ProcessUsage()> process_usage = {};  // for metrics; empty: unknown
  std::size_t descriptors = 0;  // files and connections that may be open together; 0: unknown
  std::function<void()> return_memory = {};  // gives freed pages to the system; may be empty
  std::optional<DataSeams> web =
      {};  // for the console and the lag metrics; nothing: there are none
  std::optional<remote::RemoteSeams> remote = {};  // REQUIRED by a broker with remote storage
};

struct BoundListener {
  std::string name;
  runtime::Endpoint at;  // with the real port
  bool for_controllers = false;
};

class Node {
 public:
  Node(Seams seams, config::ServerConfig config);
  ~Node();

  /// Serves when this returns. If it fails, with one line for a person, stop() it all the same. It
  /// waits as long as it takes for a cluster and a quorum to be there.
  runtime::Task<std::expected<void, std::string>> start();
  /// Makes a start() that waits for other nodes fail; one that needs nobody any more goes on.
  void interrupt();
  /// Hands its leaderships over, answers what has begun (for at most `patience`), closes its logs.
  runtime::Task<> stop(Duration patience);

  /// "ready node.id=1 listeners=PLAINTEXT://127.0.0.1:9092"
  std::string ready_line() const;
  /// Set when the node can no longer serve (its last log directory failed); then stop() it.
  runtime::Latch& failed();
  /// For who watches a node from outside (a simulation); used on its shard. Null before start().
  controller::Controller* controller() const;
  /// The same, of its replicas on a data shard; null before they are loaded.
  partition::PartitionTable* partitions(std::size_t shard = 0) const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace cairn::server
