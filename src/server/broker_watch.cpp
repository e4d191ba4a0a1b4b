// SPDX-License-Identifier: Apache-2.0
#include "broker_watch.hpp"

#include <cairn/base/log.hpp>
#include <cairn/metadata/implementation.hpp>
#include <cairn/protocol/header.hpp>
#include <cairn/protocol/message.hpp>

namespace cairn::server {

using runtime::Task;
using transport::Sign;

namespace {

constexpr Duration closed_patience = std::chrono::milliseconds(200);
constexpr Duration activation_patience = std::chrono::milliseconds(500);
/// Between two heartbeats, by default, and a little more: whoever was heard so lately need not come
/// again for having a new controller.
constexpr Duration lately = std::chrono::milliseconds(2500);
constexpr Duration question_patience = std::chrono::seconds(1);

bool is_of(BytesView frame, protocol::ApiKey key) {
  const auto wanted = static_cast<std::int16_t>(key);
  return frame.size() >= sizeof(wanted) && load_big_endian<std::int16_t>(frame.data()) == wanted;
}

/// The request that a frame holds, if it is one of these.
template <class Request>
std::optional<Request> find_in(BytesView frame) {
  if (!is_of(frame, Request::api_key)) return std::nullopt;
  protocol::Reader reader(frame);
  const auto header = protocol::read_request_header(reader);
  if (!header) return std::nullopt;
  auto request = protocol::decode<Request>(reader.rest(), header->request_api_version);
  return request ? std::optional(*std::move(request)) : std::nullopt;
}

std::set<BrokerId> kafka_brokers(const metadata::Image& image) {
  std::set<BrokerId> ids;
  for (const auto& [id, broker] : image.brokers) {
    if (metadata::implementation_of(broker.features) == metadata::Implementation::kafka)
      ids.insert(id);
  }
  return ids;
}

/// While a broker's fetch is served it is the broker that waits.
class Served {
 public:
  Served(BrokerWatch& watch, BrokerId id) : watch_(watch), id_(id) { watch_.fetches(id_); }
  Served(const Served&) = delete;
  Served& operator=(const Served&) = delete;
  ~Served() { watch_.fetched(id_); }

 private:
  BrokerWatch& watch_;
  BrokerId id_;
};

class WatchedSession : public transport::Session {
 public:
  WatchedSession(std::unique_ptr<transport::Session> inner, BrokerWatch& watch)
      : inner_(std::move(inner)), watch_(watch), number_(watch.next_connection()) {}
  ~WatchedSession() override {
    if (carries_heartbeats_) watch_.closed(number_);
  }

  void introduce(std::string principal) override { inner_->introduce(std::move(principal)); }
  std::size_t max_request_bytes() const override { return inner_->max_request_bytes(); }
  void after_login(const std::function<void()>& done) override { inner_->after_login(done); }
  bool is_overdue(Instant now) const override { return inner_->is_overdue(now); }
  std::size_t memory_for(BytesView begun, std::size_t size) const override {
    return inner_->memory_for(begun, size);
  }
  bool may_overlap(const transport::Frame& request) const override {
    return inner_->may_overlap(request);
  }
  Task<transport::Reply> serve(transport::Frame request, runtime::Latch& next_may_start) override {
    if (is_of(request.bytes, protocol::ApiKey::fetch) ||
        is_of(request.bytes, protocol::ApiKey::fetch_snapshot)) {
      return serve_fetch(std::move(request), next_may_start);
    }
    if (const auto heartbeat = find_in<protocol::BrokerHeartbeatRequest>(request.bytes)) {
      carries_heartbeats_ = true;
      watch_.heard(BrokerId(heartbeat->broker_id), number_);
    } else if (const auto own = find_in<protocol::BrokerRegistrationRequest>(request.bytes)) {
      watch_.comes_anew(BrokerId(own->broker_id), own->incarnation_id);
    }
    return inner_->serve(std::move(request), next_may_start);
  }

 private:
  Task<transport::Reply> serve_fetch(transport::Frame request, runtime::Latch& next_may_start) {
    if (fetcher_ == no_broker) {  // a connection has one replica's
      if (const auto fetch = find_in<protocol::FetchRequest>(request.bytes)) {
        const auto& state = fetch->replica_state;
        fetcher_ = BrokerId(state.replica_id >= 0 ? state.replica_id : fetch->replica_id);
      }
    }
    const Served served(watch_, fetcher_);
    Task<transport::Reply> serving = inner_->serve(std::move(request), next_may_start);
    co_return co_await std::move(serving);
  }

  std::unique_ptr<transport::Session> inner_;
  BrokerWatch& watch_;
  std::uint64_t number_;
  bool carries_heartbeats_ = false;
  BrokerId fetcher_ = no_broker;
};

}  // namespace

std::unique_ptr<transport::Session> WatchedService::open_session(const runtime::Endpoint& peer) {
  return std::make_unique<WatchedSession>(inner_->open_session(peer), watch_);
}

BrokerWatch::BrokerWatch(runtime::Network& network, const config::ServerConfig& config,
                         controller::Controller& controller)
    : network_(network),
      config_(config),
      controller_(controller),
      shard_(controller.shard()),
      detector_(config.node_id, metadata::silence_limit(config.controller.broker_session_timeout)),
      tasks_(shard_.context()) {}

Task<> BrokerWatch::stop() {
  tasks_.cancel();
  co_await tasks_.join();
}

void BrokerWatch::publish(std::shared_ptr<const metadata::Image> image) {
  image_ = std::move(image);
  if (!controller_.is_active() || image_->brokers.size() < 2 || tasks_.stopping()) return;
  detector_.allow_pauses(kafka_brokers(*image_));
  const Epoch epoch = controller_.quorum_status().epoch;
  if (std::exchange(active_in_, epoch) != epoch) begin(*image_);
  if (!std::exchange(looking_, true)) tasks_.spawn(look_after_brokers());
}

/// A new active controller has heard nobody yet; but of the one before it may know why it is new.
void BrokerWatch::begin(const metadata::Image& image) {
  detector_.begin(now());
  for (const auto& [id, broker] : image.brokers) {
    const Contact& contact = contacts_[id];
    if (contact.open && contact.heard + lately >= now()) continue;
    if (const auto since = controller_.suspected_since(id)) detector_.suspect(id, *since);
    detector_.miss(id, now(), activation_patience);
  }
  look_now_.set();
}

void BrokerWatch::heard(BrokerId id, std::uint64_t connection) {
  // A broker with a slow disk tries every voter, and does not return to one that rejects it.
  if (!controller_.quorum_status().leading) return;
  Contact& contact = contacts_[id];
  contact.connection = connection;
  contact.heard = now();
  contact.open = true;
  detector_.lives(id, now());
  if (contact.fetches > 0) detector_.waits(id);
}

void BrokerWatch::closed(std::uint64_t connection) {
  for (auto& [id, contact] : contacts_) {
    if (contact.connection != connection) continue;
    contact.open = false;
    detector_.miss(id, now(), closed_patience);
    look_now_.set();
  }
}

void BrokerWatch::fetches(BrokerId id) {
  if (id == no_broker) return;
  ++contacts_[id].fetches;
  detector_.heard(id, now());
  detector_.waits(id);
}

void BrokerWatch::fetched(BrokerId id) {
  if (id != no_broker && --contacts_[id].fetches == 0) detector_.expect(id, now());
}

/// Its former process is gone, unless that is heard: nobody waits for the end of its session.
void BrokerWatch::comes_anew(BrokerId id, const Uuid& incarnation) {
  const metadata::Broker* before = image_ ? image_->broker(id) : nullptr;
  if (before == nullptr || before->incarnation == incarnation) return;
  const Contact& contact = contacts_[id];
  if (contact.open && contact.heard + config_.controller.broker_session_timeout >= now()) return;
  detector_.ended(id, now());
  look_now_.set();
}

/// The brokers that are to be heard, this node's own among them.
std::vector<BrokerId> BrokerWatch::expected() const {
  std::vector<BrokerId> ids;
  for (const auto& [id, broker] : image_->brokers) {
    if (!broker.fenced) ids.push_back(id);
  }
  return ids;
}

Task<> BrokerWatch::look_after_brokers() {
  while (controller_.is_active()) {
    if (co_await runtime::cancelled()) break;
    const auto orders = detector_.look(expected(), now());
    for (const BrokerId id : orders.to_probe) tasks_.spawn(ask(id));
    for (const auto& lost : orders.lost) tasks_.spawn(fence(lost));
    co_await look_now_.wait_until(shard_.clock(), orders.next);
  }
  looking_ = false;
}

/// A controller apart need not be told which listener brokers use among themselves. Of the others
/// some may lead nowhere from here, so the broker is gone only where all refuse.
std::vector<runtime::Endpoint> BrokerWatch::addresses_of(BrokerId id) const {
  const metadata::Broker* broker = image_->broker(id);
  if (broker == nullptr) return {};
  const auto* known = broker->endpoint(config_.inter_broker_listener_name);
  std::vector<runtime::Endpoint> all;
  for (const metadata::Endpoint& endpoint : broker->endpoints) {
    if (known == nullptr || known == &endpoint) all.push_back({endpoint.host, endpoint.port});
  }
  // A node that is busy with records may still answer as a controller.
  if (const auto* controller = image_->controllers.find(id)) {
    for (const auto& endpoint : controller->end_points) {
      all.push_back({endpoint.host, endpoint.port});
    }
  }
  return all;
}

Task<> BrokerWatch::ask(BrokerId id) {
  std::vector<runtime::Endpoint> addresses = addresses_of(id);
  const std::size_t count = addresses.size();
  std::size_t refusals = 0;
  const auto note = [&](Sign sign) {
    if (sign == Sign::accepted) detector_.accepted(id);
    if (sign == Sign::answered) detector_.responded(id, now());
    if (sign == Sign::refused && ++refusals == count) detector_.refused(id, now());
    if (sign == Sign::refused) look_now_.set();
  };
  const bool is_kafka =
      metadata::broker_implementation(*image_, id) == metadata::Implementation::kafka;
  const auto probe = is_kafka ? transport::probe_address : transport::ask_for_sign;
  std::vector<Task<>> questions;
  for (runtime::Endpoint& at : addresses) {
    questions.push_back(probe(shard_, network_, std::move(at), question_patience, note));
  }
  co_await runtime::do_all(shard_.context(), std::move(questions));
}

Task<> BrokerWatch::fence(metadata::FailureDetector::Lost lost) {
  const BrokerId id = lost.id;
  const metadata::Broker* broker = image_->broker(id);
  if (broker == nullptr || broker->fenced || !controller_.is_active()) co_return;
  // A restart of all nodes is no failure: some start later than others, and some exit before their
  // controlled shutdown is recorded.
  const metadata::Broker* own = image_->broker(config_.node_id);
  if (lost.restarted) {
    logging::info("fencing broker.id={}: it has restarted and is registering again", id);
  } else if (contacts_[id].connection == 0 &&
             now() < started_ + config_.controller.broker_session_timeout) {
    logging::info("fencing broker.id={}: it has not connected since this node started", id);
  } else if (broker->in_controlled_shutdown || (own != nullptr && own->in_controlled_shutdown)) {
    logging::info("fencing broker.id={} during a shutdown: {}", id, lost.why);
  } else {
    logging::warn("fencing broker.id={}: {}", id, lost.why);
  }
  protocol::BrokerHeartbeatRequest request;
  request.broker_id = id.value();
  request.broker_epoch = broker->epoch.value();
  request.current_metadata_offset = no_offset.value();
  request.want_fence = true;
  auto fencing = controller_.broker_heartbeat(std::move(request));
  co_await std::move(fencing);
}

}  // namespace cairn::server
