// SPDX-License-Identifier: Apache-2.0
// The result of authorize() (permits.hpp): either a complete error response, or a function that
// completes the response to the authorized part of the request. Errors use Kafka's codes and
// messages. Owner: the task that serves the request.
#pragma once

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include <cairn/base/required.hpp>

#include "access.hpp"

namespace cairn::broker {

inline constexpr auto topic_denied = ErrorCode::topic_authorization_failed;
inline constexpr auto cluster_denied = ErrorCode::cluster_authorization_failed;

/// Kafka's message for an authorization error.
constexpr const char* denial_text(ErrorCode code) {
  switch (code) {
    case ErrorCode::topic_authorization_failed:
      return "Topic authorization failed.";
    case ErrorCode::group_authorization_failed:
      return "Group authorization failed.";
    default:
      return "Cluster authorization failed.";
  }
}

template <class Response>
struct Permit {
  /// The complete response. If it is set, the handler does not run.
  std::optional<Response> rejection = {};
  /// Completes or filters the handler's response; empty if that needs no change.
  std::function<void(Response&)> amend = {};
};

template <class Request>
using PermitFor = Permit<typename Request::Response>;

/// The operation that a request's schema requires. Does not compile if the schema names none.
template <class Request>
inline constexpr AclOperation on_topic = protocol::needed_on<Request, AclResource::topic>;
template <class Request>
inline constexpr AclOperation on_group = protocol::needed_on<Request, AclResource::group>;
template <class Request>
inline constexpr AclOperation on_cluster = protocol::needed_on<Request, AclResource::cluster>;
template <class Request>
inline constexpr AclOperation on_transactional_id =
    protocol::needed_on<Request, AclResource::transactional_id>;

/// The message for a request that lacks a permission on the cluster. As in Kafka, it names the
/// permission for ACL and feature requests and for changes of SCRAM credentials.
std::string cluster_denial_text(protocol::ApiKey api, AclOperation needed);

template <class Request>
std::string cluster_denial_text() {
  return cluster_denial_text(Request::api_key, on_cluster<Request>);
}

/// Removes and returns the elements for which `allowed` is false, in their order.
template <class Element, class Allowed>
std::vector<Element> take_out(std::vector<Element>& from, Allowed allowed) {
  std::vector<Element> out;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < from.size(); ++i) {
    if (!allowed(std::as_const(from[i]))) {
      out.push_back(std::move(from[i]));
    } else if (kept++ != i) {
      from[kept - 1] = std::move(from[i]);
    }
  }
  from.resize(kept);
  return out;
}

/// Checks an operation on a topic given by name or by ID. Topic IDs are not secret, so an unknown
/// ID is left to the handler.
template <class Topic, class Name>
bool may_on_topic(const Access& access, AclOperation operation, const Topic& topic, Name name) {
  if constexpr (requires { topic.topic_id; }) {
    if (!topic.topic_id.is_zero()) {
      const std::string_view known = access.name_of(topic.topic_id);
      return known.empty() || access.may(operation, AclResource::topic, known);
    }
  }
  return access.may(operation, AclResource::topic, std::invoke(name, topic));
}

/// Adds a result with the error code for each partition of each topic. `complete` sets the other
/// fields of a partition's result.
template <class Result, class Topic, class Complete>
void refuse_partitions(std::vector<Result>& results, const std::vector<Topic>& topics,
                       ErrorCode code, Complete complete) {
  for (const Topic& topic : topics) {
    Result& result = results.emplace_back();
    result.name = topic.name;
    if constexpr (requires { result.topic_id = topic.topic_id; }) result.topic_id = topic.topic_id;
    const auto refuse = [&](std::int32_t partition) {
      auto& outcome = result.partitions.emplace_back();
      outcome.partition_index = partition;
      outcome.error_code = code;
      complete(outcome);
    };
    if constexpr (requires { topic.partition_indexes; }) {
      std::ranges::for_each(topic.partition_indexes, refuse);
    } else {
      for (const auto& partition : topic.partitions) refuse(partition.partition_index);
    }
  }
}
template <class Result, class Topic>
void refuse_partitions(std::vector<Result>& results, const std::vector<Topic>& topics,
                       ErrorCode code) {
  refuse_partitions(results, topics, code, [](const auto&) {});
}

/// Rejects a request whose response has a single top-level error code.
template <class Request>
PermitFor<Request> refuse_whole(ErrorCode code) {
  typename Request::Response response;
  response.error_code = code;
  if constexpr (requires { response.error_message; }) {
    response.error_message = denial_text(code);
  }
  return {.rejection = std::move(response)};
}

/// Requires one operation on the cluster for the whole request.
template <class Request>
PermitFor<Request> need_on_cluster(const Access& access) {
  if (access.may_on_cluster(on_cluster<Request>)) return {};
  auto refused = refuse_whole<Request>(cluster_denied);
  if constexpr (requires { refused.rejection->error_message; }) {
    required(refused.rejection).error_message = cluster_denial_text<Request>();
  }
  return refused;
}

}  // namespace cairn::broker
