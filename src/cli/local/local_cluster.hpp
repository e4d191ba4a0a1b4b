// SPDX-License-Identifier: Apache-2.0
// A cluster of combined nodes on this machine, as `cairn local` keeps it: which ports and files it
// has, and the configuration of each node. Node ids count from 1. Pure. Owner: the command.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cairn::cli {

struct LocalCluster {
  static constexpr int most_brokers = 15;
  static constexpr int ports_each = 3;
  static constexpr std::uint16_t usual_port = 9092;
  /// --port 0 takes one of these blocks: above the ports of services, and below those that the
  /// system gives to connections. A listener on its last port reserves a block.
  static constexpr int first_block = 20000, block_ports = 48, blocks = 250;

  std::string directory;  // absolute
  int brokers = 3;
  std::uint16_t port = usual_port;          // the first; brokers, controllers, metrics in turn
  bool secure = false;                      // with TLS and logins
  bool tiered = false;                      // with a folder as remote storage
  std::vector<std::string> overrides = {};  // KEY=VALUE

  int broker_port(int id) const { return port + id - 1; }
  int controller_port(int id) const { return port + brokers + id - 1; }
  int metrics_port(int id) const { return port + 2 * brokers + id - 1; }
  int last_port() const { return port + ports_each * brokers - 1; }
  /// Nothing unless the ports begin a block.
  std::optional<int> reservation_port() const;
  std::vector<int> ids() const;

  std::string folder(int id) const;
  std::string config_file(int id) const { return folder(id) + "/cairn.yaml"; }
  std::string log_file(int id) const { return folder(id) + "/cairnd.log"; }
  std::string ready_file(int id) const { return folder(id) + "/ready"; }
  std::string pid_file(int id) const { return folder(id) + "/pid"; }
  std::string former_pid_file(int id) const { return pid_file(id) + ".old"; }
  std::string description_file() const { return directory + "/cluster.json"; }
  /// Of one that is secure: Kafka's client properties.
  std::string client_file() const { return directory + "/client.properties"; }
  std::string remote_folder() const { return directory + "/remote"; }
  std::string lock_file() const { return directory + "/lock"; }
  std::string watcher_pid_file() const { return directory + "/watcher.pid"; }

  /// "127.0.0.1:9092,127.0.0.1:9093,...".
  std::string bootstrap() const;
  std::string configuration(int id) const;
  /// The directory for which a node's configuration was written; nothing if log.dirs was edited.
  static std::optional<std::string> directory_in(std::string_view configuration, int id);
  /// What description_file() holds.
  std::string description() const;
  static std::expected<LocalCluster, std::string> parse(std::string directory,
                                                        std::string_view description);
};

/// "cairn-local" in the user's data folder; the arguments are $XDG_DATA_HOME and $HOME.
std::string usual_local_directory(const std::string& data_home, const std::string& home);

/// A value for a node's configuration, quoted so that YAML reads any path as it is.
std::string yaml_string(std::string_view text);

}  // namespace cairn::cli
