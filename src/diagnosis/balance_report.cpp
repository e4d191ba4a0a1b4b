// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>

#include <cairn/diagnosis/balance_report.hpp>

namespace cairn::diagnosis {
namespace {

void add_copies(const Facts& facts, const balance::State& state, const balance::Topic& topic,
                const balance::Partition& partition, std::vector<Copy>& copies) {
  for (const balance::Replica& replica : partition.replicas) {
    if (!replica.is_changing_directory) continue;
    copies.push_back({{topic.name, partition.index},
                      replica.broker,
                      replica.broker,
                      {},
                      partition.bytes,
                      partition.bytes});
  }
  if (partition.hold != balance::Hold::moving) return;
  const auto& [id, move] = *facts.status.moves.find({topic.name, partition.index});
  const auto own = state.moves.find({topic.id, partition.index});
  std::size_t paired = 0;
  for (const balance::Replica& replica : partition.replicas) {
    if (std::ranges::count(move.adding, replica.broker) == 0) continue;
    copies.push_back(
        {.partition = id,
         .from = paired < move.removing.size() ? move.removing[paired++] : no_broker,
         .to = replica.broker,
         .reason = own == state.moves.end() ? std::nullopt : std::optional(own->second.reason),
         .bytes = partition.bytes,
         .bytes_left = partition.bytes - replica.bytes});
  }
}

void write_broker_id(Json& json, const char* name, BrokerId id) {
  if (id == no_broker) {
    json.key(name).null();
  } else {
    json.field(name, id.value());
  }
}

void write_broker_ids(Json& json, const char* name, const std::vector<BrokerId>& ids) {
  json.key(name).begin_array();
  for (const BrokerId id : ids) json.value(id.value());
  json.end_array();
}

Json& begin_partition(Json& json, const TopicPartition& id) {
  return json.begin_object().field("topic", id.topic).field("partition", id.partition.value());
}

void write_load(Json& json, const char* name, const balance::BrokerLoad& load) {
  json.key(name)
      .begin_object()
      .field("replicas", load.replicas)
      .field("leaders", load.leaders)
      .field("bytes", load.bytes);
  json.field("disk_percent", load.disk_percent.value_or(std::numeric_limits<double>::quiet_NaN()))
      .end_object();
}

void write_copy(Json& json, const Copy& copy) {
  write_broker_id(begin_partition(json, copy.partition), "from", copy.from);
  json.field("to", copy.to.value())
      .field("bytes", copy.bytes)
      .field("bytes_left", copy.bytes_left)
      .key("reason");
  (copy.reason ? json.value(to_string(*copy.reason)) : json.null()).end_object();
}

void write_moves(Json& json, const balance::Plan& plan, std::size_t most) {
  json.key("moves").begin_array();
  for (std::size_t i = 0; i < std::min(most, plan.moves.size()); ++i) {
    const balance::Move& move = plan.moves[i];
    write_broker_ids(begin_partition(json, move.partition), "from", move.from);
    write_broker_ids(json, "to", move.to);
    json.field("bytes", move.bytes_to_copy()).field("reason", to_string(move.reason));
    json.field("text", describe(move)).end_object();
  }
  json.end_array().key("directory_moves").begin_array();
  for (std::size_t i = 0; i < std::min(most, plan.directory_moves.size()); ++i) {
    const balance::DirectoryMove& move = plan.directory_moves[i];
    begin_partition(json, move.partition)
        .field("broker", move.broker.value())
        .field("from", move.from);
    json.field("to", move.to).field("bytes", move.bytes).field("reason", to_string(move.reason));
    json.field("text", describe(move)).end_object();
  }
  json.end_array();
}

void write_obstacle(Json& json, const balance::Obstacle& obstacle) {
  json.begin_object()
      .field("goal", to_string(obstacle.goal))
      .field("cause", to_string(obstacle.cause));
  write_broker_id(json, "broker", obstacle.broker);
  json.key("partition");
  obstacle.partition ? json.value(fmt::format("{}", *obstacle.partition)) : json.null();
  json.field("partitions", static_cast<std::int64_t>(obstacle.partitions));
  json.field("temporary", obstacle.is_temporary()).field("text", describe(obstacle)).end_object();
}

const BalanceFacts& balance_of(const Facts& facts) {
  ASSERT(facts.balance.has_value(), "a report needs the facts about the balance");
  return *facts.balance;
}

std::shared_ptr<const balance::Plan> current_plan(const BalanceFacts& facts) {
  if (facts.current_plan == nullptr) {
    const balance::Status& status = facts.status;
    const bool has_round = status.mode == balance::Mode::on && status.state.has_round();
    facts.current_plan = std::make_shared<const balance::Plan>(balance::plan(
        facts.cluster, has_round ? status.current_goals() : status.requested_goals()));
  }
  return facts.current_plan;
}

}  // namespace

BalanceReport::BalanceReport(const Facts& all)
    : BalanceReport(all, current_plan(balance_of(all))) {}

BalanceReport::BalanceReport(const Facts& all, std::shared_ptr<const balance::Plan> made)
    : facts(balance_of(all)), plan(std::move(made)) {
  for (const balance::Topic& topic : facts.cluster.topics) {
    for (const balance::Partition& partition : topic.partitions)
      add_copies(all, facts.status.state, topic, partition, copies);
  }
}

std::vector<balance::BrokerLoad> BalanceReport::present_loads() const {
  std::vector<balance::BrokerLoad> loads = plan->before;
  const auto add = [&loads](BrokerId id, int replicas, std::int64_t bytes) {
    const auto load = std::ranges::find(loads, id, &balance::BrokerLoad::id);
    if (load == loads.end()) return;
    load->replicas += replicas;
    load->bytes += bytes;
  };
  for (const Copy& copy : copies) {
    if (copy.from == copy.to) continue;
    add(copy.from, 1, copy.bytes);
    add(copy.to, -1, -copy.bytes_left);
  }
  return loads;
}

std::int64_t BalanceReport::bytes_left() const {
  std::int64_t bytes = plan->bytes_to_copy();
  for (const Copy& copy : copies) bytes += copy.bytes_left;
  return bytes;
}

std::string_view BalanceReport::state_of(BrokerId id) const {
  const auto broker = std::ranges::find(facts.cluster.brokers, id, &balance::Broker::id);
  if (broker == facts.cluster.brokers.end()) return "down";
  if (broker->is_drained) return "draining";
  if (broker->state == balance::BrokerState::lost) return "lost";
  return broker->state == balance::BrokerState::down ? "down" : "live";
}

std::string_view BalanceReport::rack_of(BrokerId id) const {
  const auto broker = std::ranges::find(facts.cluster.brokers, id, &balance::Broker::id);
  return broker == facts.cluster.brokers.end() ? std::string_view() : broker->rack;
}

void BalanceReport::write(Json& json, std::size_t most) const {
  const balance::Status& status = facts.status;
  json.field("mode", to_string(status.mode)).field("explanation", explain(status.mode));
  json.field("balancing", status.mode == balance::Mode::on && status.state.has_round())
      .key("drains")
      .begin_array();
  for (const balance::Drain& drain : status.settings.drains) json.value(drain.text());
  json.end_array().key("brokers").begin_array();
  const std::vector<balance::BrokerLoad> present = present_loads();
  for (std::size_t i = 0; i < plan->before.size(); ++i) {
    const BrokerId id = plan->before[i].id;
    json.begin_object()
        .field("id", id.value())
        .field("rack", rack_of(id))
        .field("state", state_of(id));
    write_load(json, "now", present[i]);
    write_load(json, "planned", plan->after[i]);
    json.end_object();
  }
  json.end_array().key("in_progress").begin_array();
  for (std::size_t i = 0; i < std::min(most, copies.size()); ++i) write_copy(json, copies[i]);
  write_moves(json.end_array(), *plan, most);
  json.field("total_in_progress", std::ssize(copies))
      .field("total_planned", std::ssize(plan->moves) + std::ssize(plan->directory_moves));
  json.field("bytes_left", bytes_left()).key("obstacles").begin_array();
  for (const balance::Obstacle& obstacle : plan->obstacles) write_obstacle(json, obstacle);
  json.end_array();
}

}  // namespace cairn::diagnosis
