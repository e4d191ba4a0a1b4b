// SPDX-License-Identifier: Apache-2.0
// A process that runs one backup command against a simulated node and a bucket. A test can fail
// each of its requests to either. Owner: the process.
#pragma once

#include <cairn/backup_client/restore.hpp>
#include <cairn/backup_client/writer.hpp>

#include "sim_bucket.hpp"

namespace cairn::simulation {

enum class RequestFault : std::uint8_t {
  none,
  denied_once,    // by the store
  store_fails,    // from then on
  lost_response,  // of the store, after the request has taken effect
  network_fails,  // to the cluster, from then on
  cancelled,      // at a request to either
};

struct RequestFaults {
  RequestFault kind = RequestFault::none;
  int step = 0;                        // the number of the request that meets the fault
  std::function<void()> at_step = {};  // called instead, before that request to the store
  /// May change a request to the cluster, but not its size.
  std::function<void(Bytes& frame)> rewrite = {};
  /// May replace the body of a response of the cluster.
  std::function<void(protocol::ApiKey, std::int16_t version, Bytes& body)> rewrite_response = {};
};

class BackupCommand {
 public:
  BackupCommand(world::Process& process, SimBucket& bucket, std::vector<runtime::Endpoint> brokers,
                RequestFaults faults);

  /// Cancels the task that `canceller` was given to, if that is the fault.
  void cancel_if_due(runtime::Canceller& canceller) const;
  bool has_met_fault() const { return requests_ > faults_.step; }

  world::Process& process() { return process_; }
  const client::ClientOptions& options() const { return options_; }
  backup_client::Repository& repository() { return repository_; }
  backup_client::Clients& clients() { return clients_; }
  remote::ObjectStore& store() { return *store_; }

 private:
  class Http;
  class Network;
  class Stream;

  world::Process& process_;
  RequestFaults faults_;
  int requests_ = 0;
  client::ClientOptions options_;
  std::unique_ptr<runtime::HttpClient> http_;
  std::unique_ptr<runtime::Network> network_;
  std::unique_ptr<remote::ObjectStore> store_;
  backup_client::Repository repository_;
  backup_client::Clients clients_;
};

}  // namespace cairn::simulation
