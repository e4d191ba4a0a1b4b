// SPDX-License-Identifier: Apache-2.0
#include "local_cluster.hpp"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "core/output.hpp"

namespace cairn::cli {

namespace {

constexpr int last_port_there_is = 65535;

}  // namespace

std::string yaml_string(std::string_view text) { return std::move(Json().value(text).text()); }

std::optional<int> LocalCluster::reservation_port() const {
  static_assert(most_brokers * ports_each < block_ports);
  const int place = port - first_block;
  if (place < 0 || place >= blocks * block_ports || place % block_ports != 0) return std::nullopt;
  return port + block_ports - 1;
}

std::vector<int> LocalCluster::ids() const {
  std::vector<int> all(static_cast<std::size_t>(brokers));
  std::iota(all.begin(), all.end(), 1);
  return all;
}

std::string LocalCluster::folder(int id) const { return fmt::format("{}/node-{}", directory, id); }

std::string LocalCluster::bootstrap() const {
  std::string out;
  for (int id = 1; id <= brokers; id++) {
    out += fmt::format("{}127.0.0.1:{}", id == 1 ? "" : ",", broker_port(id));
  }
  return out;
}

std::string LocalCluster::configuration(int id) const {
  std::string voters;
  for (int voter = 1; voter <= brokers; voter++) {
    voters +=
        fmt::format("{}{}@127.0.0.1:{}", voter == 1 ? "" : ",", voter, controller_port(voter));
  }
  const int replicas = std::min(brokers, 3);
  std::string tiering;
  if (tiered) {
    tiering = fmt::format(
        "cairn.remote.storage.url: {}\n"
        "remote.log.manager.task.interval.ms: 1000\n"
        "log.initial.task.delay.ms: 1000\n"
        "log.retention.check.interval.ms: 5000\n",
        yaml_string("file://" + remote_folder()));
  }
  return fmt::format(
      "# Node {0} of {1}, written once by `cairn local`. Edits are preserved and take effect\n"
      "# at the next start, unless the cluster has a dynamic value for the key. It always has one\n"
      "# for min.insync.replicas: use `cairn config set broker default min.insync.replicas=N`.\n"
      "node.id: {0}\n"
      "process.roles: broker,controller\n"
      "controller.quorum.voters: {2}\n"
      "controller.listener.names: CONTROLLER\n"
      "listeners: {9}://127.0.0.1:{3},CONTROLLER://127.0.0.1:{4}\n"
      "cairn.http.listener: 127.0.0.1:{5}\n"
      "cairn.console.changes.enable: true\n"
      "log.dirs: {6}\n"
      "default.replication.factor: {7}\n"
      "offsets.topic.replication.factor: {7}\n"
      "min.insync.replicas: {8}\n"
      "transaction.state.log.replication.factor: {7}\n"
      "transaction.state.log.min.isr: {8}\n"
      "share.coordinator.state.topic.replication.factor: {7}\n"
      "share.coordinator.state.topic.min.isr: {8}\n"
      "group.initial.rebalance.delay.ms: 0\n{10}",
      id, brokers, voters, broker_port(id), controller_port(id), metrics_port(id),
      yaml_string(folder(id) + "/data"), replicas, replicas == 3 ? 2 : 1,
      secure ? "SASL_SSL" : "PLAINTEXT", tiering);
}

std::optional<std::string> LocalCluster::directory_in(std::string_view configuration, int id) {
  constexpr std::string_view key = "\nlog.dirs: ";
  const std::size_t at = configuration.find(key);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view rest = configuration.substr(at + key.size());
  const auto value = nlohmann::json::parse(rest.substr(0, rest.find('\n')), nullptr, false);
  const std::string path = value.is_string() ? value.get<std::string>() : "";
  const std::string own_part = fmt::format("/node-{}/data", id);
  if (!path.ends_with(own_part)) return std::nullopt;
  return path.substr(0, path.size() - own_part.size());
}

std::string LocalCluster::description() const {
  Json json;
  json.begin_object().field("brokers", std::int64_t{brokers});
  json.field("port", std::int64_t{port});
  if (secure) json.field("secure", true);
  if (tiered) json.field("tiered", true);
  if (!overrides.empty()) {
    json.key("overrides").begin_array();
    for (const std::string& one : overrides) json.value(one);
    json.end_array();
  }
  return std::move(json.end_object().text()) + '\n';
}

std::expected<LocalCluster, std::string> LocalCluster::parse(std::string directory,
                                                             std::string_view description) {
  const auto root = nlohmann::json::parse(description, nullptr, false);  // discarded: none
  const auto number = [&](const char* name) -> std::int64_t {
    const auto found = root.is_object() ? root.find(name) : root.end();
    return found != root.end() && found->is_number_integer() ? found->get<std::int64_t>() : 0;
  };
  const std::int64_t brokers = number("brokers");
  const std::int64_t port = number("port");
  if (brokers < 1 || brokers > most_brokers || port < 1 ||
      port + ports_each * brokers - 1 > last_port_there_is) {
    return std::unexpected("\"brokers\" or \"port\" is missing or out of range");
  }
  std::vector<std::string> overrides;
  for (const auto& one : root.value("overrides", nlohmann::json::array())) {
    if (!one.is_string()) return std::unexpected("\"overrides\" is not a list of texts");
    overrides.push_back(one.get<std::string>());
  }
  return LocalCluster{.directory = std::move(directory),
                      .brokers = static_cast<int>(brokers),
                      .port = static_cast<std::uint16_t>(port),
                      .secure = root.value("secure", false),
                      .tiered = root.value("tiered", false),
                      .overrides = std::move(overrides)};
}

std::string usual_local_directory(const std::string& data_home, const std::string& home) {
  if (!data_home.empty()) return data_home + "/cairn-local";
  if (!home.empty()) return home + "/.local/share/cairn-local";
  return "cairn-local";
}

}  // namespace cairn::cli
