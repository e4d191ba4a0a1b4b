// SPDX-License-Identifier: Apache-2.0
// The first steps of a node's start, without a node: reads its configuration, keystores and logins
// as cairnd does. It opens no listener and no log directory. Owner: the caller.
#pragma once

#include <cairn/config/server_config.hpp>
#include <cairn/security/java_properties.hpp>
#include <cairn/transport/secure_network.hpp>

namespace cairn::setup {

struct Preflight {
  std::optional<config::ServerConfig> config;  // none if there are problems
  config::Problems problems;                   // why cairnd would not start
  transport::ConnectionSecurity to_brokers, to_controllers;
};

runtime::Task<Preflight> preflight(runtime::Disk& disk, std::string config_file,
                                   security::Environment environment);

}  // namespace cairn::setup
