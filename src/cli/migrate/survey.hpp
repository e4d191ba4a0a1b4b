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
  std::string failure;  // why the implementation is unknown
  std::vector<client::ConfigEntry> settings;

  /// As process.roles has them.
  std::string_view roles() const;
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
  std::vector<std::string> tiered_topics;
  std::map<std::string, std::string> flush_messages;  // of the topics that set it
  std::vector<BrokerId> departed_controllers;         // registered, but not in the quorum
  std::optional<ConfigFile> file;

  /// Null if there is none.
  const SurveyedNode* node(BrokerId id) const;
  std::int16_t level(std::string_view feature) const;
  BrokerId active_controller() const { return status.quorum ? status.quorum->leader : no_broker; }
  bool has_zookeeper() const { return code_of(status.quorum) == ErrorCode::unsupported_version; }
};

}  // namespace cairn::cli::migration
