// SPDX-License-Identifier: Apache-2.0
// Sends the parts of a request to the data shards that own them, and merges the responses. Each
// remote part costs one cross-shard call. The connection's resources stay on its shard: a part
// posts a message there when the next request may start, and when the request's memory can be
// released. Used by dispatch/exchange.hpp.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <boost/container/small_vector.hpp>

#include <cairn/broker/broker.hpp>
#include <cairn/protocol/messages/fetch.hpp>

#include "split.hpp"

namespace cairn::broker {

/// The state that the parts of one request share, on the connection's shard. A part's messages
/// arrive before its response, so this object outlives them.
class ScatterGather {
 public:
  /// `in_order` is called once every part has allowed the next request to start.
  ScatterGather(Broker& here, const RequestContext& context, std::size_t parts,
                std::function<void()> in_order);
  ScatterGather(Broker& here, const RequestContext& context, std::size_t parts)
      : ScatterGather(here, context, parts, [&context] { context.let_next_start(); }) {}
  ScatterGather(const ScatterGather&) = delete;
  ScatterGather& operator=(const ScatterGather&) = delete;
  ~ScatterGather();

  Broker& here() const { return here_; }
  /// The context for the handler of one part. It lives as long as this object.
  RequestContext& context_for(std::size_t part, int shard);

 private:
  /// Used on the part's shard until its handler returns.
  struct PartState {
    bool crosses = false, in_order = false, released = false;
    Duration waited{};
    std::optional<RequestContext> context;
  };

  void notify_once(const PartState& part, bool& notified, void (ScatterGather::*what)());
  void note_in_order();
  void note_released();

  Broker& here_;
  const RequestContext& context_;
  std::function<void()> in_order_;
  std::size_t not_in_order_, not_released_;
  boost::container::small_vector<PartState, 2> parts_;
};

/// A part in flight. It refers to coroutine frames that are suspended on the connection's shard.
/// The part's shard uses them in place, so that nothing is moved between frames.
template <class Request>
struct SentPart {
  Broker& there;
  RequestContext& context;
  Request& request;
  typename Request::Response& response;
};

/// Runs on the part's shard.
template <class Request>
runtime::Task<> serve_part(SentPart<Request> part) {
  std::optional<transport::AnswerMemory> memory;
  if (part.there.request_memory != nullptr) {
    part.context.resources.answer = &memory.emplace(*part.there.request_memory);
  }
  part.response = co_await handle(part.there, part.context, std::move(part.request));
}

/// `serve(part)` runs on the shard of the part.
template <class Request, class Serve>
runtime::Task<> submit_to(Broker& here, SentPart<Request> part, Serve serve) {
  return runtime::call_on(here.shard, part.there.shard, [part, serve] { return serve(part); });
}

/// Only Produce is frequent enough to justify the compile time of a small_vector.
template <class Response>
using PartResponses =
    std::conditional_t<std::same_as<Response, protocol::ProduceResponse>,
                       boost::container::small_vector<Response, 2>, std::vector<Response>>;

/// `send(part)` returns the task that serves a SentPart on its shard. All parts have been sent when
/// the calling task first suspends.
template <class Request, class Send>
runtime::Task<typename Request::Response> send_out(ScatterGather& whole, Parts<Request>& parts,
                                                   Send send) {
  PartResponses<typename Request::Response> responses(parts.size());
  const auto crossing = [&](std::size_t i) {
    const int shard = parts[i].shard;
    return send(SentPart<Request>{.there = *whole.here().shards[static_cast<std::size_t>(shard)],
                                  .context = whole.context_for(i, shard),
                                  .request = parts[i].request,
                                  .response = responses[i]});
  };
  if (parts.size() == 1) {
    co_await crossing(0);
    co_return std::move(responses[0]);
  }
  // The local part starts last, so that the other shards work in parallel with it.
  std::vector<runtime::Task<>> crossings;
  for (const bool stays : {false, true}) {
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (stays == (parts[i].shard == whole.here().share.index)) crossings.push_back(crossing(i));
    }
  }
  co_await runtime::do_all(whole.here().shard.context(), std::move(crossings));
  if constexpr (requires { merge(responses[0], std::move(responses[0])); }) {
    for (std::size_t i = 1; i < responses.size(); ++i) merge(responses[0], std::move(responses[i]));
  }
  if constexpr (requires { restore_order(responses[0], parts[0].order); }) {
    restore_order(responses[0], parts[0].order);
  }
  co_return std::move(responses[0]);
}

template <class Request>
bool stays(const Broker& here, const Parts<Request>& parts) {
  return parts.size() == 1 && parts.front().shard == here.share.index;
}

template <class Request>
runtime::Task<typename Request::Response> serve_in_parts(Broker& here,
                                                         const RequestContext& context,
                                                         Parts<Request> parts) {
  if (stays(here, parts)) {
    co_return co_await handle(here, context, std::move(parts.front().request));
  }
  const auto send = [&here](SentPart<Request> part) {
    return submit_to(here, part, serve_part<Request>);
  };
  ScatterGather whole(here, context, parts.size());
  co_return co_await send_out(whole, parts, send);
}

/// The next request may start before this produce has appended (produce_order.hpp).
runtime::Task<protocol::ProduceResponse> produce_in_parts(Broker& here,
                                                          const RequestContext& context,
                                                          protocol::ProduceRequest request);

/// Records the parts' shards, so that the connection can move to the shard that it uses most.
template <class Request>
void note_owners(const RequestContext& context, const Parts<Request>& parts) {
  if (context.resources.kept == nullptr) return;
  for (const Part<Request>& part : parts) context.resources.kept->preference.note(part.shard);
}

template <class Request>
runtime::Task<typename Request::Response> route_request(Broker& broker,
                                                        const RequestContext& context,
                                                        Request request) {
  if constexpr (std::same_as<Request, protocol::FetchRequest>) {
    // Its handler sends reads to the shards, not sub-requests (scattered_read.hpp).
    static_assert(Request::routing == protocol::Routing::partition);
  } else if constexpr (Request::routing == protocol::Routing::share_state ||
                       Request::api_key == protocol::ApiKey::share_fetch ||
                       Request::api_key == protocol::ApiKey::share_acknowledge) {
    // Their handlers route each partition, because a share session spans all shards.
    static_assert(!Splittable<Request>);
  } else if constexpr (std::same_as<Request, protocol::ProduceRequest>) {
    if (broker.shards.size() > 1) return produce_in_parts(broker, context, std::move(request));
  } else if constexpr (Request::routing == protocol::Routing::connection) {
    static_assert(!Splittable<Request>, "the schema of an API with split() must name its routing");
  } else {
    static_assert(Splittable<Request>, "the routing in this API's schema needs a split()");
    if (broker.shards.size() > 1) {
      const ShardOwners owners(broker.share, broker.image());
      Parts<Request> parts = split(std::move(request), owners);
      note_owners(context, parts);
      return serve_in_parts(broker, context, std::move(parts));
    }
  }
  return handle(broker, context, std::move(request));
}

}  // namespace cairn::broker
