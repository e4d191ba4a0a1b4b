// SPDX-License-Identifier: Apache-2.0
// Sends the parts of a request to the data shards that own what they name, and puts the answers
// together. A crossing for each part, none for that of the connection's own shard. What the
// connection lends stays on its shard: a part says there, by a message, when the next request may
// start and when the request's memory is free. Used by route.hpp.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <boost/container/small_vector.hpp>

#include <cairn/broker/broker.hpp>
#include <cairn/protocol/messages/fetch.hpp>

#include "split.hpp"

namespace cairn::broker {

/// What the parts of one request have in common, on the shard of its connection. What a part says
/// arrives before its answer, so this outlives it.
class ScatterGather {
 public:
  /// `in_order` is called once the order of what all parts do is fixed.
  ScatterGather(Broker& here, const RequestContext& context, std::size_t parts,
                std::function<void()> in_order);
  ScatterGather(Broker& here, const RequestContext& context, std::size_t parts)
      : ScatterGather(here, context, parts, [&context] { context.let_next_start(); }) {}
  ScatterGather(const ScatterGather&) = delete;
  ScatterGather& operator=(const ScatterGather&) = delete;
  ~ScatterGather();

  Broker& here() const { return here_; }
  /// What the handler of a part is given on its shard. It lives as long as this.
  RequestContext& context_for(std::size_t part, int shard);

 private:
  /// Used on the shard of the part until that is answered.
  struct OfPart {
    bool crosses = false, in_order = false, released = false;
    Duration waited{};
    std::optional<RequestContext> context;
  };

  void tell_once(const OfPart& part, bool& told, void (ScatterGather::*what)());
  void note_in_order();
  void note_released();

  Broker& here_;
  const RequestContext& context_;
  std::function<void()> in_order_;
  std::size_t not_in_order_, not_released_;
  boost::container::small_vector<OfPart, 2> parts_;
};

/// A part on its way. All of it stays in the frames of the connection's shard, which waits; the
/// shard of the part uses it there, so that nothing is moved from frame to frame.
template <class Request>
struct SentPart {
  Broker& there;
  RequestContext& context;
  Request& request;
  typename Request::Response& answer;
};

/// On the shard of the part.
template <class Request>
runtime::Task<> serve_part(SentPart<Request> part) {
  std::optional<transport::AnswerMemory> memory;
  if (part.there.request_memory != nullptr) {
    part.context.lent.answer = &memory.emplace(*part.there.request_memory);
  }
  part.answer = co_await handle(part.there, part.context, std::move(part.request));
}

/// `serve(part)` runs on the shard of the part.
template <class Request, class Serve>
runtime::Task<> submit_to(Broker& here, SentPart<Request> part, Serve serve) {
  return runtime::call_on(here.shard, part.there.shard, [part, serve] { return serve(part); });
}

/// `send(part)` makes the task that has a SentPart served on its shard. All parts are on their way
/// when the calling task first suspends.
template <class Request, class Send>
runtime::Task<typename Request::Response> send_out(ScatterGather& whole, Parts<Request>& parts,
                                                   Send send) {
  boost::container::small_vector<typename Request::Response, 2> answers(parts.size());
  const auto crossing = [&](std::size_t i) {
    const int shard = parts[i].shard;
    return send(SentPart<Request>{.there = *whole.here().shards[static_cast<std::size_t>(shard)],
                                  .context = whole.context_for(i, shard),
                                  .request = parts[i].request,
                                  .answer = answers[i]});
  };
  if (parts.size() == 1) {
    co_await crossing(0);
    co_return std::move(answers[0]);
  }
  // The part that stays begins last, so that the other shards work meanwhile.
  std::vector<runtime::Task<>> crossings;
  for (const bool stays : {false, true}) {
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (stays == (parts[i].shard == whole.here().share.index)) crossings.push_back(crossing(i));
    }
  }
  co_await runtime::do_all(whole.here().shard.context(), std::move(crossings));
  if constexpr (requires { merge(answers[0], std::move(answers[0])); }) {
    for (std::size_t i = 1; i < answers.size(); ++i) merge(answers[0], std::move(answers[i]));
  }
  if constexpr (requires { restore_order(answers[0], parts[0].order); }) {
    restore_order(answers[0], parts[0].order);
  }
  co_return std::move(answers[0]);
}

template <class Request>
bool stays(const Broker& here, const Parts<Request>& parts) {
  return parts.size() == 1 && parts.front().shard == here.share.index;
}

template <class Request>
runtime::Task<typename Request::Response> answer_in_parts(Broker& here,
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

/// The next request may start before it has appended (produce_order.hpp).
runtime::Task<protocol::ProduceResponse> produce_in_parts(Broker& here,
                                                          const RequestContext& context,
                                                          protocol::ProduceRequest request);

/// So that the connection is served where it asks for most.
template <class Request>
void note_owners(const RequestContext& context, const Parts<Request>& parts) {
  if (context.lent.kept == nullptr) return;
  for (const Part<Request>& part : parts) context.lent.kept->preference.note(part.shard);
}

template <class Request>
runtime::Task<typename Request::Response> answer(Broker& broker, const RequestContext& context,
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
      return answer_in_parts(broker, context, std::move(parts));
    }
  }
  return handle(broker, context, std::move(request));
}

}  // namespace cairn::broker
