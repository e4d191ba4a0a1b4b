// SPDX-License-Identifier: Apache-2.0
// Named clusters. A profile is a file of Kafka's client properties in the user's configuration
// folder. Invariant: only its owner can read it. Owner: the command.
#pragma once

#include "cli.hpp"
#include "kafka/clients.hpp"

namespace cairn::cli {

/// Empty if the variable is not set.
std::string variable_of(const Session& session, std::string_view name);
/// For CLI11: empty if the text can name a profile.
std::string check_profile_name(const std::string& name);

/// Each error is a complete message.
class Profiles {
 public:
  explicit Profiles(Session& session);

  runtime::Task<Result<std::vector<std::string>>> names();
  /// Fails if there is no such profile.
  runtime::Task<Result<std::string>> existing_file(std::string name);
  std::string file(std::string_view name) const;
  runtime::Task<Result<>> save(std::string name, kafka::Properties properties);
  runtime::Task<Result<>> remove(std::string name);

  /// The one that `cairn profile use` has chosen; empty if there is none.
  runtime::Task<Result<std::string>> current();
  runtime::Task<Result<>> set_current(std::string name);

 private:
  std::string current_file() const { return folder_ + "/current"; }

  Session& session_;
  std::string folder_;  // empty if the user has no home folder
};

}  // namespace cairn::cli
