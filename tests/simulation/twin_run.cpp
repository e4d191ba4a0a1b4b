// SPDX-License-Identifier: Apache-2.0
#include "twin_run.hpp"

#include <fmt/format.h>

#include <cairn/base/log.hpp>

#include "balancer_probe.hpp"
#include "operator_clients.hpp"
#include "stray_probe.hpp"
#include "twin_clients.hpp"
#include "workload.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

enum class Balancer : std::uint8_t { off, on };

runtime::Task<> create_twin_topic(client::Admin& admin, TwinTopic topic) {
  std::vector<client::NewTopic> topics(1);
  topics[0].name = topic.name;
  topics[0].partitions = topic.partitions;
  topics[0].replication_factor = topic.replicas;
  if (topic.is_compacted) {
    topics[0].configs = {{"cleanup.policy", "compact"},
                         {"segment.ms", "400"},
                         {"delete.retention.ms", "200"},
                         {"min.cleanable.dirty.ratio", "0.01"}};
  }
  (void)co_await admin.create_topics(std::move(topics));
}

class Twin {
 public:
  Twin(const RunOptions& options, const TwinPlan& plan, Balancer balancer)
      : options_(options),
        plan_(plan),
        balancer_(balancer),
        world_(options.seed),
        cluster_(world_, roles_of(0, 1, plan.brokers), settings(), plan.racks),
        clients_(world_, cluster_) {
    cluster_.on_turn([this] { look(); });
  }

  RunResult go() {
    const Instant began = world_.now();
    if (start() && play() && settle())
      std::ranges::move(clients_.audit(), std::back_inserter(violations_));
    for (const auto* some : {&cluster_.violations(), &probe_.violations()})
      violations_.insert(violations_.end(), some->begin(), some->end());
    return {.violations = violations_,
            .trace_hash = world_.trace_hash(),
            .virtual_time = world_.now() - began,
            .acknowledged = clients_.acknowledged(),
            .faults = plan_.events.size(),
            .plan = plan_.words()};
  }

  const std::vector<std::string>& harms() const { return clients_.harms(); }

 private:
  Settings settings() const {
    Settings all = plan_.settings;
    all["cairn.balancer.enable"] = balancer_ == Balancer::on ? "true" : "false";
    return all;
  }

  void look() {
    if (world_.now() < next_look_ || cluster_.newest_image() == nullptr) return;
    next_look_ = world_.now() + 10ms;
    probe_.look(cluster_.newest_image());
    clients_.look();
  }

  bool start() {
    for (int id = 1; id <= 1 + plan_.first_brokers; ++id) cluster_.start(id);
    const auto starting = [this] {
      for (int id = 1; id <= 1 + plan_.first_brokers; ++id) {
        if (!cluster_.node(id).ready()) return fmt::format("the start of node {}", id);
      }
      return std::string();
    };
    if (!await("I29", 1min, starting)) return false;
    for (std::size_t i = 0; i < plan_.first_topics; ++i)
      begin({{}, TwinEvent::Kind::create_topic, static_cast<int>(i)});
    return true;
  }

  bool play() {
    const Instant began = world_.now();
    for (const TwinEvent& event : plan_.events) {
      cluster_.run_for(std::max(began + event.at - world_.now(), Duration::zero()));
      begin(event);
    }
    cluster_.run_for(std::max(began + options_.faulty - world_.now(), Duration::zero()));
    return cluster_.violations().empty();
  }

  void begin(const TwinEvent& event) {
    using enum TwinEvent::Kind;
    logging::debug("twin: event {} for {}", static_cast<int>(event.kind), event.subject);
    if (event.kind == start) return restart(event.subject);
    if (event.kind == stop && cluster_.node(event.subject).ready()) {
      // The partitions that lack another replica may have no successor to hand over to.
      if (has_replica_out_of_sync()) clients_.note_kill();
      clients_.note_stop();
      return cluster_.node(event.subject).stop();
    }
    if (event.kind == stop || event.kind == kill) {
      clients_.note_kill();
      return cluster_.kill(event.subject);
    }
    if (event.kind == create_topic)
      clients_.start(plan_.topics[static_cast<std::size_t>(event.subject)]);
    start_client(world_, fmt::format("operator-{}", ++requests_),
                 [this, event](world::Process& process) { return request(process, event); });
  }

  bool has_replica_out_of_sync() {
    for (const auto& [id, topic] : cluster_.newest_image()->topics) {
      for (const auto& [index, state] : topic->partitions) {
        if (state.isr.size() + state.adding_replicas.size() < state.replicas.size()) return true;
      }
    }
    return false;
  }

  void restart(int id) {
    if (cluster_.node(id).up()) {
      cluster_.run_until([&] { return cluster_.node(id).ended(); }, 10s);
      cluster_.kill(id);
    }
    cluster_.start(id);
  }

  runtime::Task<> request(world::Process& process, TwinEvent event) {
    using enum TwinEvent::Kind;
    client::Admin admin(process.shard(), process.network(), operator_options(cluster_));
    if (event.kind == drain) {
      client::Configs change;
      change[std::string(balance::drain_key)] =
          event.subject == 0 ? "" : fmt::to_string(event.subject);
      (void)co_await admin.alter_configs(client::ResourceKind::broker, "", std::move(change));
    } else if (event.kind == elect) {
      (void)co_await admin.elect_leaders(client::Election::preferred, std::nullopt);
    } else {
      const TwinTopic& topic = plan_.topics[static_cast<std::size_t>(event.subject)];
      if (event.kind == create_topic) co_await create_twin_topic(admin, topic);
      if (event.kind == add_partition)
        (void)co_await admin.create_partitions(topic.name, topic.partitions + 1);
    }
    co_await admin.stop();
  }

  /// The producers go on for a while, because the last joins and returns cause moves too.
  bool settle() {
    for (int id = 2; id <= cluster_.size(); ++id) {
      if (!cluster_.node(id).ready() && last_event(id) != TwinEvent::Kind::start) restart(id);
    }
    cluster_.run_for(5s);
    clients_.stop();
    if (!await("I61", 6min, [this] { return remaining_work(); })) return false;
    cluster_.run_for(1s);  // for the cleaners
    return true;
  }

  TwinEvent::Kind last_event(int id) const {
    TwinEvent::Kind last =
        id <= 1 + plan_.first_brokers ? TwinEvent::Kind::start : TwinEvent::Kind::stop;
    for (const TwinEvent& event : plan_.events) {
      if (event.kind <= TwinEvent::Kind::kill && event.subject == id) last = event.kind;
    }
    return last;
  }

  std::string remaining_work() {
    if (!cluster_.all_ready() || !cluster_.all_agree() || !clients_.is_idle())
      return "a node or a write";
    const metadata::Image& image = *cluster_.newest_image();
    for (const TwinTopic& planned : plan_.topics) {
      const metadata::Topic* topic = image.topic(planned.name);
      if (topic == nullptr) continue;
      for (const auto& [index, state] : topic->partitions) {
        if (const std::string what = remaining_work(image, planned, state); !what.empty())
          return fmt::format("{} of {}-{}", what, topic->name, index);
      }
    }
    for (int id = 2; id <= cluster_.size(); ++id) {
      if (const std::string path = find_needless_stray(cluster_, id); !path.empty())
        return fmt::format("the stray {} of node {}", path, id);
    }
    return balancer_ == Balancer::on ? probe_.remaining_work() : "";
  }

  /// A drain during an outage may have to give up a rack, which `doctor` then reports.
  std::string remaining_work(const metadata::Image& image, const TwinTopic& planned,
                             const metadata::Partition& state) const {
    if (std::ssize(state.replicas) != planned.replicas) return "the replication factor";
    if (state.isr.size() != state.replicas.size() || state.leader == no_broker) return "the ISR";
    std::set<std::optional<std::string>> racks;
    for (const BrokerId id : state.replicas) racks.insert(image.broker(id)->rack);
    const bool spreads = plan_.racks > 0 && !plan_.has_drains && balancer_ == Balancer::on;
    return spreads && racks.size() < state.replicas.size() ? "the racks" : "";
  }

  bool await(std::string_view invariant, Duration limit,
             const std::function<std::string()>& remainder) {
    for (const Instant deadline = world_.now() + limit;; cluster_.run_for(250ms)) {
      std::string lacking = remainder();
      if (lacking.empty()) return true;
      if (world_.now() < deadline) continue;
      violations_.push_back({invariant, "still waiting for " + lacking});
      return false;
    }
  }

  RunOptions options_;
  const TwinPlan& plan_;
  Balancer balancer_;
  world::World world_;
  QuorumCluster cluster_;
  TwinClients clients_;
  BalancerProbe probe_;
  Instant next_look_{};
  int requests_ = 0;
  std::vector<Violation> violations_;
};

}  // namespace

/// No twin can fare better than without any harm, so most seeds can omit the second one.
RunResult simulate_twins(const RunOptions& options) {
  Random random(options.seed);
  const TwinPlan plan = draw_twin_plan(random, options.faulty);
  RunResult result;
  std::vector<std::string> harms;
  {
    Twin with(options, plan, Balancer::on);
    result = with.go();
    harms = with.harms();
  }
  if (!result.violations.empty() || (harms.empty() && options.seed % 8 != 0)) return result;
  logging::debug("twin: now without the balancer");
  Twin without(options, plan, Balancer::off);
  result.violations = without.go().violations;
  if (harms.size() > without.harms().size()) {
    result.violations.push_back(
        {"I59", fmt::format("{} writes suffered with the balancer, and {} without; the first is {}",
                            harms.size(), without.harms().size(), harms.front())});
  }
  return result;
}

}  // namespace cairn::simulation
