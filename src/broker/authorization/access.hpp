// SPDX-License-Identifier: Apache-2.0
// Checks the permissions of one request's caller against the newest ACLs known on the deciding
// node. A denial is logged with the ACL that caused it. Owner: the task that serves the request.
#pragma once

#include <memory>

#include <cairn/broker/refusals.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/metadata/authorizer.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::broker {

using metadata::AclOperation;
using metadata::AclResource;

/// Where a request is authorized. Requests that change the cluster are decided by the controller.
enum class DecidedBy : std::uint8_t { broker, controller };

class Access {
 public:
  Access(const config::ServerConfig& config, std::shared_ptr<const metadata::Image> image,
         const RequestContext& context, DecidedBy by)
      : config_(config), image_(std::move(image)), context_(context), by_(by) {}

  /// Rate-limits the logging of denials, because clients retry denied requests repeatedly.
  void count_denials_in(Refusals& logged_denials, Instant now) {
    logged_denials_ = &logged_denials;
    now_ = now;
  }
  /// Records denials in the history of this shard, on which the request must be decided.
  void record_denials_on(runtime::Shard& shard) { shard_ = &shard; }
  /// False if the caller is allowed every operation.
  bool is_limited() const;

  bool may(AclOperation operation, AclResource type, std::string_view name) const;
  /// As may(), but a denial is not logged: for checks that filter a response or have a fallback.
  bool might(AclOperation operation, AclResource type, std::string_view name) const;
  bool may_on_cluster(AclOperation operation) const {
    return may(operation, AclResource::cluster, metadata::the_cluster);
  }
  bool might_on_cluster(AclOperation operation) const {
    return might(operation, AclResource::cluster, metadata::the_cluster);
  }
  /// Whether the caller may write to some topic, which idempotent producers require.
  bool may_write_any_topic() const;

  /// The bit set of allowed operations, in the format of Kafka's authorized operations fields.
  std::int32_t operations(AclResource type, std::string_view name) const;
  /// Empty if no topic has that ID.
  std::string_view name_of(const TopicId& id) const;

  const metadata::Image& image() const { return *image_; }
  const config::ServerConfig& config() const { return config_; }
  const Caller& caller() const { return context_.caller; }
  /// The identity of the current ACLs, for detecting a change.
  const auto& rules() const { return image_->acl_rules.identity(); }
  DecidedBy decided_by() const { return by_; }

 private:
  metadata::AclCaller acl_caller() const {
    return {.principal = context_.caller.principal, .host = context_.caller.host};
  }

  const config::ServerConfig& config_;
  std::shared_ptr<const metadata::Image> image_;
  const RequestContext& context_;
  DecidedBy by_;
  Refusals* logged_denials_ = nullptr;
  runtime::Shard* shard_ = nullptr;
  Instant now_{};
};

}  // namespace cairn::broker
