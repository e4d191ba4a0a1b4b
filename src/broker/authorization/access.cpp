// SPDX-License-Identifier: Apache-2.0
#include "access.hpp"

#include <initializer_list>

#include "audit.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {
namespace {

/// The operations that apply to a resource type.
std::initializer_list<AclOperation> operations_of(AclResource type) {
  using enum AclOperation;
  static constexpr auto topic = {read,  write,    create,           remove,
                                 alter, describe, describe_configs, alter_configs};
  static constexpr auto group = {read, remove, describe, describe_configs, alter_configs};
  static constexpr auto cluster = {create,           alter,         describe,        cluster_action,
                                   describe_configs, alter_configs, idempotent_write};
  if (type == AclResource::topic) return topic;
  return type == AclResource::group ? group : cluster;
}

}  // namespace

bool Access::is_limited() const {
  return config_.authorizer.enabled && !caller().is_this_node &&
         !metadata::is_super_user(config_.authorizer, caller().principal);
}

bool Access::may(AclOperation operation, AclResource type, std::string_view name) const {
  const auto verdict =
      metadata::judge(config_.authorizer, *image_, acl_caller(), operation, type, name);
  if (verdict.allowed) return true;
  const std::string sentence = metadata::explain(verdict, acl_caller(), operation, type, name);
  const std::string key = std::to_string(std::hash<std::string>()(sentence));  // names may be long
  const auto count =
      logged_denials_ != nullptr ? logged_denials_->to_log(key, cluster_denied, now_) : 1;
  if (count) audit_denial(context_, {operation, type, name, sentence, *count});
  if (shard_ == nullptr) return false;
  HistoryEvent event{
      .kind = EventKind::denial, .code = event_code::access_denied, .detail = sentence};
  if (type == AclResource::topic) event.topic = name;
  if (type == AclResource::group) event.group = name;
  if (type == AclResource::transactional_id) event.transactional_id = name;
  record_for(caller(), *shard_, std::move(event));
  return false;
}

bool Access::might(AclOperation operation, AclResource type, std::string_view name) const {
  return metadata::judge(config_.authorizer, *image_, acl_caller(), operation, type, name).allowed;
}

bool Access::may_write_any_topic() const {
  return metadata::may_somewhere(config_.authorizer, *image_, acl_caller(), AclOperation::write,
                                 AclResource::topic);
}

std::int32_t Access::operations(AclResource type, std::string_view name) const {
  std::int32_t bits = 0;
  for (const AclOperation operation : operations_of(type)) {
    if (might(operation, type, name)) bits |= 1 << static_cast<int>(operation);
  }
  return bits;
}

std::string_view Access::name_of(const TopicId& id) const {
  const metadata::Topic* topic = image_->topic(id);
  return topic == nullptr ? std::string_view{} : topic->name;
}

}  // namespace cairn::broker
