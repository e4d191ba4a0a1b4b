// SPDX-License-Identifier: Apache-2.0
// What `cairn migrate` has learned about a cluster at one time. Values only.
// Owner: the command.
#pragma once

#include <cairn/metadata/implementation.hpp>

#include "core/shared_logic.hpp"

namespace cairn::cli::migration {

using metadata::Implementation;

struct SurveyedNode {
  BrokerId id = no_broker;
  bool is_broker = false;
  bool is_controller = false;
  runtime::Endpoint address;  // where it was queried
  Implementation implementation = Implementation::unknown;
  std::string failure;                        // why the implementation is unknown
  std::vector<client::ConfigEntry> settings;  // none of a controller before Kafka 3.7
  bool migrates_from_zookeeper = false;

  /// As process.roles has them.
  std::string_view roles() const;
  /// Null if the node has no such key.
  const client::ConfigEntry* entry(std::string_view key) const;
  /// The value in force; empty if it has none or is hidden.
  std::string setting(std::string_view key) const;
};

/// The file of --config, as cairnd would read it.
struct ConfigFile {
  std::string path;
  std::optional<config::ServerConfig> config;  // none if there are problems
  config::Problems problems;
  std::vector<std::string> failed_logins;  // of this node at other nodes
};

struct Survey {
  ClusterStatus status;
  std::vector<SurveyedNode> nodes;  // by ID
  std::map<std::string, std::int16_t> features;
  std::vector<client::GroupListing> groups;
  std::map<std::string, config::Overrides> topic_settings;  // of the topics that have any
  std::vector<std::string> hidden_topics;                   // the user may not describe them
  std::vector<std::string> failed_queries;
  std::vector<BrokerId> departed_controllers;  // registered, but not in the quorum
  std::optional<ConfigFile> file;

  /// Null if there is none.
  const SurveyedNode* node(BrokerId id) const;
  /// The topic's own value; empty if it has none.
  std::string topic_setting(const std::string& topic, std::string_view key) const;
  std::int16_t level(std::string_view feature) const;
  BrokerId active_controller() const { return status.quorum ? status.quorum->leader : no_broker; }
  bool has_zookeeper() const { return code_of(status.quorum) == ErrorCode::unsupported_version; }
};

}  // namespace cairn::cli::migration
