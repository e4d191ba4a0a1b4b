// SPDX-License-Identifier: Apache-2.0
// Sends the parts of a request to the data shards that own what they name, and puts the answers
// together. A crossing for each part, none for that of the connection's own shard. What the
// connection lends stays on its shard: a part says there, by a message, when the next request may
// start and when the request's memory is free. Used by route.hpp.
#pragma once

#include <algorithm>
#include <memory>

#include <cairn/broker/broker.hpp>

#include "divide.hpp"

namespace cairn::broker {

/// What the parts of one request have in common, on the shard of its connection.
class Whole {
 public:
  Whole(Broker& here, const RequestContext& context, std::size_t parts);
  Whole(const Whole&) = delete;
  Whole& operator=(const Whole&) = delete;
  ~Whole();

  /// What the handler of a part is given on its shard.
  RequestContext context_for(std::size_t part, int shard);

 private:
  /// Outlives the request: a part may speak after it was answered.
  struct Shared {
    const RequestContext* context;  // null once the request is answered
    std::size_t may_not_start, holds_request;
  };

  std::function<void()> when_all(std::size_t Shared::* left, void (RequestContext::*then)() const);

  Broker& here_;
  const RequestContext& context_;
  std::shared_ptr<Shared> shared_;
  std::vector<Duration> waited_;
};

/// On the shard of `there`.
template <class Request>
runtime::Task<typename Request::Response> serve_part(Broker& there, RequestContext context,
                                                     Request request) {
  std::optional<transport::AnswerMemory> answer;
  if (there.request_memory != nullptr) context.lent.answer = &answer.emplace(*there.request_memory);
  co_return co_await handle(there, context, std::move(request));
}

template <class Request>
runtime::Task<> cross(Broker& here, Part<Request> part, RequestContext context,
                      typename Request::Response& answer) {
  Broker& there = *here.shards[static_cast<std::size_t>(part.shard)];
  auto serve = [&there, context = std::move(context), request = std::move(part.request)]() mutable {
    return serve_part(there, std::move(context), std::move(request));
  };
  answer = co_await runtime::call_on(here.shard, there.shard, std::move(serve));
}

/// `send(part, context, answer)` makes the task that has a part served on its shard.
template <class Request, class Send>
runtime::Task<typename Request::Response> send_out(Broker& here, const RequestContext& context,
                                                   Parts<Request> parts, Send send) {
  Whole whole(here, context, parts.size());
  std::vector<typename Request::Response> answers(parts.size());
  std::vector<runtime::Task<>> crossings;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    RequestContext own = whole.context_for(i, parts[i].shard);
    crossings.push_back(send(std::move(parts[i]), std::move(own), answers[i]));
  }
  co_await runtime::do_all(here.shard.context(), std::move(crossings));
  if constexpr (requires { join(answers[0], std::move(answers[0])); }) {
    for (std::size_t i = 1; i < answers.size(); ++i) join(answers[0], std::move(answers[i]));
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
  if (stays(here, parts)) return handle(here, context, std::move(parts.front().request));
  const auto send = [&here](Part<Request> part, RequestContext own,
                            typename Request::Response& answer) {
    return cross(here, std::move(part), std::move(own), answer);
  };
  return send_out(here, context, std::move(parts), send);
}

/// Answered as soon as one shard can answer; the others then say what they have
/// (fetch_in_parts.cpp).
runtime::Task<protocol::FetchResponse> fetch_in_parts(Broker& here, const RequestContext& context,
                                                      protocol::FetchRequest request);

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
    if (broker.shards.size() > 1) return fetch_in_parts(broker, context, std::move(request));
  } else if constexpr (std::same_as<Request, protocol::ProduceRequest>) {
    if (broker.shards.size() > 1) return produce_in_parts(broker, context, std::move(request));
  } else if constexpr (Divided<Request>) {
    if (broker.shards.size() > 1) {
      const ShardOwners owners(broker.share, broker.image());
      Parts<Request> parts = divide(std::move(request), owners);
      note_owners(context, parts);
      return answer_in_parts(broker, context, std::move(parts));
    }
  }
  return handle(broker, context, std::move(request));
}

}  // namespace cairn::broker
