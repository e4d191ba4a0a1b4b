// SPDX-License-Identifier: Apache-2.0
#include "client_session.hpp"

#include <cairn/base/required.hpp>
#include <cairn/broker/shares.hpp>

#include "frame_key.hpp"
#include "handlers/elections.hpp"
#include "handlers/session.hpp"
#include "sharding/produce_order.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {

using transport::Reply;

namespace {

constexpr std::int16_t first_flexible_produce = 9;

/// Whether a produce request has acks=all. Decodes only the start of the frame.
bool has_acks_all(BytesView frame) {
  protocol::Reader reader(frame);
  const Result<protocol::RequestHeader> header = protocol::read_request_header(reader);
  if (!header) return false;
  std::optional<std::string> transactional_id;
  reader.read(transactional_id,
              protocol::compact_if(header->request_api_version >= first_flexible_produce));
  std::int16_t acks = 0;
  reader.read(acks);
  return reader.ok() && acks == -1;
}

}  // namespace

/// The records of a produce stay in its frame; all else is copied.
std::size_t ClientSession::memory_for(BytesView begun, std::size_t size) const {
  const bool is_produce = key_of(begun) == protocol::ApiKey::produce;
  return is_produce ? size : size + protocol::request_memory(size);
}

/// A produce waits for its commit after the append, and a leader lookup may wait for an election.
/// All other requests are served one at a time, which needs no extra task.
bool ClientSession::may_overlap(const transport::Frame& request) const {
  if (login_ && !login_->is_done()) return false;
  switch (key_of(request.bytes)) {
    case protocol::ApiKey::produce:
      return has_acks_all(request.bytes);
    case protocol::ApiKey::add_partitions_to_txn:  // brokers send those of many producers
    case protocol::ApiKey::write_txn_markers:
    case protocol::ApiKey::initialize_share_group_state:
    case protocol::ApiKey::read_share_group_state:
    case protocol::ApiKey::write_share_group_state:
    case protocol::ApiKey::delete_share_group_state:
    case protocol::ApiKey::read_share_group_state_summary:
      return true;
    case protocol::ApiKey::metadata:
    case protocol::ApiKey::find_coordinator:
      return service_->role() == ListenerRole::broker && election_is_due(service_->broker());
    default:
      return false;
  }
}

bool ClientSession::may_go_ahead(const transport::Frame& request) const {
  if (kept_.produce_order == nullptr || (login_ && !login_->is_done())) return false;
  return kept_.produce_order->crossed_lately() &&
         key_of(request.bytes) == protocol::ApiKey::produce;
}

void ClientSession::on_close() {
  unlink();
  record_disconnection();
  if (kept_.share_connection != 0) service_->broker().shares->disconnect(kept_.share_connection);
}

RequestContext ClientSession::context_of(const protocol::RequestHeader& header) const {
  RequestContext context;
  context.api_key = static_cast<protocol::ApiKey>(header.request_api_key);
  context.version = header.request_api_version;
  context.correlation_id = header.correlation_id;
  context.software = software_.name;
  context.caller.client_id = header.client_id.value_or("");
  context.caller.host = peer_.host;
  context.caller.port = peer_.port;
  context.caller.principal = principal_;
  context.caller.by_token = login_ && login_->by_token();
  context.caller.listener = service_->listener_name();
  context.caller.on_controller_listener = service_->role() == ListenerRole::controller;
  return context;
}

bool ClientSession::is_served_here(const protocol::ApiEntry& api) const {
  return is_served(api, service_->role() == ListenerRole::controller);
}

Reply ClientSession::refuse(const protocol::RequestHeader* header, const char* why) {
  metrics_->count_refused();
  if (header == nullptr) {
    logging::warn("closing connection client={} listener={}: {}", to_string(peer_),
                  service_->listener_name(), why);
  } else {
    logging::warn("closing connection client={} client_id={} listener={} api_key={} version={}: {}",
                  to_string(peer_), header->client_id.value_or(""), service_->listener_name(),
                  header->request_api_key, header->request_api_version, why);
  }
  return Reply::closing();
}

Reply ClientSession::refuse_unsupported(const protocol::RequestHeader& header, const char* why) {
  const Route* const route = find_route(header.request_api_key);
  const std::string api = route == nullptr ? fmt::format("API key {}", header.request_api_key)
                                           : std::string(protocol::api_entry(route->key).name);
  record_for(context_of(header).caller, service_->broker().shard,
             {.kind = EventKind::closed_connection,
              .code = event_code::unsupported_request,
              .detail = fmt::format("{} version {}: {}", api, header.request_api_version, why)});
  return refuse(&header, why);
}

runtime::Task<Reply> ClientSession::serve(transport::Frame request,
                                          runtime::Latch& next_may_start) {
  if (login_) {
    const Instant now = service_->broker().now();
    if (login_->is_revoked(*service_->broker().image())) {
      return log_in(
          {.why = "the user or delegation token was deleted", .user = user_of(principal_)});
    }
    if (!login_->can_bypass(request.bytes, now)) {
      login_->use(service_->login_rules());
      SaslSession::Step step = login_->take(request.bytes, service_->broker().image(), now,
                                            service_->broker().shard.clock().wall());
      if (step.then != SaslSession::Step::Then::serve) return log_in(std::move(step));
    }
  }
  return serve_request(std::move(request), next_may_start);
}

/// A failed authentication is reported after a delay, to slow down password guessing.
runtime::Task<Reply> ClientSession::log_in(SaslSession::Step step) {
  using enum SaslSession::Step::Then;
  if (!step.why.empty()) {
    audit_failed_login(context_of({}).caller, step.user, step.why);
    service_->broker().shard.record({.kind = EventKind::failed_login,
                                     .code = event_code::login_failed,
                                     .client_id = required(login_).client_id(),
                                     .principal = step.user.empty() ? "" : "User:" + step.user,
                                     .host = peer_.host,
                                     .detail = step.why});
    service_->count_login(false);
  }
  if (step.then == respond) {
    if (required(login_).is_done()) {
      principal_ = required(login_).principal();
      service_->count_login(true);
      if (on_first_login_) std::exchange(on_first_login_, nullptr)();
    }
    co_return Reply{.frame = std::move(step.frame), .close = false};
  }
  if (step.then == end_later) {
    runtime::Clock& clock = service_->broker().shard.clock();
    co_await clock.sleep_for(service_->login_rules()->rejection_delay);
  }
  co_return Reply{.frame = std::move(step.frame), .close = true};
}

runtime::Task<Reply> ClientSession::serve_request(transport::Frame request,
                                                  runtime::Latch& next_may_start) {
  protocol::Reader reader(request.bytes);
  const Result<protocol::RequestHeader> header = protocol::read_request_header(reader);
  if (!header) co_return refuse(nullptr, header.error().why);

  const Route* route = find_route(header->request_api_key);
  if (route == nullptr) co_return refuse_unsupported(*header, "unsupported API");
  const protocol::ApiEntry& api = protocol::api_entry(route->key);
  if (!is_served_here(api))
    co_return refuse_unsupported(*header, "the API is not available on this listener");
  if (!api.supported.contains(header->request_api_version)) {
    if (api.key != protocol::ApiKey::api_versions) {
      co_return refuse_unsupported(*header, "unsupported API version");
    }
    Served rejection = detail::encode(unsupported_api_versions(), 0, header->correlation_id);
    co_return Reply{.frame = std::move(rejection.frame), .close = false};
  }

  ProduceOrder* const order = kept_.produce_order.get();
  if (order != nullptr && api.key != protocol::ApiKey::produce && !order->are_all_appended()) {
    if (!co_await order->wait_all_appended()) co_return Reply::closing();
  }

  const Instant begun = service_->broker().now();
  RequestTimes times{.queued = begun - request.received};
  RequestContext context = context_of(*header);
  context.answer_before = responded_at_;
  context.resources.answer = request.answer;
  context.resources.sends_files = request.sends_files;
  context.resources.release = [&request] { request.release(); };
  KeptOnShard& kept = kept_.on[static_cast<std::size_t>(service_->broker().share.index)];
  context.resources.gather = &kept_.gather;
  context.resources.refused = &kept.refused;
  context.resources.kept = &kept_;
  context.resources.waited = &times.waited;
  const std::size_t request_bytes = request.bytes.size();
  QuotaUsage charge(account_, request_bytes, begun, times);
  context.resources.charge = &charge;
  context.resources.start_next = [&next_may_start, &charge] {
    if (!charge.holds_next_back()) next_may_start.set();
  };
  Result<Served> served =
      co_await serve_route(*route, service_->broker(), context, software_, reader.rest());
  if (!served) co_return refuse(&*header, served.error().why);
  const std::size_t response_bytes = served->frame ? required(served->frame).size() : 0;
  responded_at_ = service_->broker().now();
  times.total = responded_at_ - request.received;
  const CountedApi counted{api, served->from_follower};
  metrics_->count(counted, context.version, request_bytes, response_bytes, times);
  count(context, request_bytes, response_bytes, times.total, served->pause);
  if (!served->errors.empty()) metrics_->count_errors(api, served->errors);
  if (served->close) co_return refuse(&*header, "a produce request with acks=0 failed");
  co_return Reply{.frame = std::move(served->frame),
                  .close = false,
                  .pause = served->pause,
                  .queue_time = &metrics_->answer_queue_time(counted),
                  .send_time = &metrics_->send_time(counted)};
}

}  // namespace cairn::broker
