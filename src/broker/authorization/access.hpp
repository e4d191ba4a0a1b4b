// SPDX-License-Identifier: Apache-2.0
// What the caller of one request may do, by the newest rules that are known where it is decided. A
// denial is told in the log with the rule that it rests on. Owner: the task that serves
// the request.
#pragma once

#include <memory>

#include <cairn/broker/refusals.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/metadata/authorizer.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::broker {

using metadata::AclOperation;
using metadata::AclResource;

/// Where a request is decided: a broker asks the controller for what changes the cluster.
enum class DecidedBy : std::uint8_t { broker, controller };

class Access {
 public:
  Access(const config::ServerConfig& config, std::shared_ptr<const metadata::Image> image,
         const RequestContext& context, DecidedBy by)
      : config_(config), image_(std::move(image)), context_(context), by_(by) {}

  /// Clients ask again and again: with this a denial gets a line now and then, not each time.
  void count_denials_in(Refusals& told, Instant now) {
    told_ = &told;
    now_ = now;
  }
  /// Records denials in the history of this shard, on which the request must be decided.
  void record_denials_on(runtime::Shard& shard) { shard_ = &shard; }
  /// False: it may do everything.
  bool is_limited() const;

  bool may(AclOperation operation, AclResource type, std::string_view name) const;
  /// The same for what only filters an answer, or has an alternative: a no is none for the log.
  bool might(AclOperation operation, AclResource type, std::string_view name) const;
  bool may_on_cluster(AclOperation operation) const {
    return may(operation, AclResource::cluster, metadata::the_cluster);
  }
  bool might_on_cluster(AclOperation operation) const {
    return might(operation, AclResource::cluster, metadata::the_cluster);
  }
  /// Idempotent producers need a right to write, wherever that is.
  bool may_write_somewhere() const;

  /// A bit for each operation that is allowed, as "authorized operations" have them.
  std::int32_t operations(AclResource type, std::string_view name) const;
  /// Empty: there is no topic of that id.
  std::string_view name_of(const TopicId& id) const;

  const metadata::Image& image() const { return *image_; }
  const config::ServerConfig& config() const { return config_; }
  const Caller& caller() const { return context_.caller; }
  const RequestContext& context() const { return context_; }
  /// The rules as they are now, to be compared.
  const auto& rules() const { return image_->acl_rules.identity(); }
  DecidedBy decided_by() const { return by_; }

 private:
  metadata::AclAsker asker() const {
    return {.principal = context_.caller.principal, .host = context_.caller.host};
  }

  const config::ServerConfig& config_;
  std::shared_ptr<const metadata::Image> image_;
  const RequestContext& context_;
  DecidedBy by_;
  Refusals* told_ = nullptr;
  runtime::Shard* shard_ = nullptr;
  Instant now_{};
};

}  // namespace cairn::broker
