// SPDX-License-Identifier: Apache-2.0
// Restores what a backup has apart from records. Nothing that the target has is overwritten. What
// the target rejects is added to the plan's `unrestored`; a failure that may pass is returned, so
// that a second run repeats the step. Owner: the restore.
#pragma once

#include <cairn/backup_client/restore.hpp>

namespace cairn::backup_client {

class SettingsRestore {
 public:
  /// With validate_only, restore_configs() and restore_access() only fill the plan's `additions`.
  SettingsRestore(Clients& target, const backup::State& state, backup::RestorePlan& plan,
                  client::Admin::Effect effect)
      : target_(target), state_(state), plan_(plan), effect_(effect) {}

  runtime::Task<Result<>> restore_configs();
  /// Sets the values that a topic had from its brokers' defaults, where the target's differ.
  runtime::Task<Result<>> restore_inherited();
  runtime::Task<Result<>> restore_groups(const backup::RestoreRequest& request);
  /// The users, quotas and ACLs.
  runtime::Task<Result<>> restore_access();

 private:
  runtime::Task<Result<>> restore_users();
  runtime::Task<Result<>> restore_quotas();
  runtime::Task<Result<>> restore_acls();
  runtime::Task<Result<>> add_acls(std::vector<client::AccessRule> rules);
  /// Returns whether the caller must leave the change out.
  bool only_plans(const std::string& what);
  runtime::Task<Result<>> commit(const backup::OffsetsByGroup::value_type& group);
  Result<> settle(const std::string& what, const Result<>& result);

  Clients& target_;
  const backup::State& state_;
  backup::RestorePlan& plan_;
  client::Admin::Effect effect_;
};

}  // namespace cairn::backup_client
