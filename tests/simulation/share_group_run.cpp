// SPDX-License-Identifier: Apache-2.0
// A share group (KIP-932) of native share consumers, in most seeds with a dead-letter topic
// (KIP-1191). All members treat a record alike, so some records are never accepted.
#include <cairn/base/crc32c.hpp>
#include <cairn/base/log.hpp>
#include <cairn/client/share_admin.hpp>
#include <cairn/client/share_consumer.hpp>
#include <cairn/protocol/messages/share_fetch.hpp>

#include "group_run.hpp"
#include "share_checkers.hpp"
#include "tapped_network.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;
using client::Acknowledge;

const std::string dead_letter_topic = "dlq.work";

struct ShareChoices {
  int delivery_limit = 10;
  bool has_dead_letters = false, copies_records = false;
  bool sets_start_offsets = false;  // otherwise share.auto.offset.reset is `earliest`
};

void draw_dead_letters(Random& random, GroupPlan& plan, ShareChoices& choices) {
  static constexpr int limits[] = {2, 3, 5, 10};
  choices.has_dead_letters = true;
  choices.copies_records = random.chance(0.5);
  choices.delivery_limit = limits[random.below(std::size(limits))];
  plan.words += ", dead letters";
  if (random.chance(0.25)) {
    plan.cluster.settings["errors.deadletterqueue.auto.create.topics.enable"] = "true";
    return;
  }
  plan.cluster.topics[dead_letter_topic] = {
      .partitions = static_cast<std::int32_t>(random.between(1, 2)),
      .replication_factor = plan.cluster.replication_factor,
      .configs = {{"errors.deadletterqueue.group.enable", "true"}}};
}

GroupPlan draw_share_group_plan(Random& random, ShareChoices& choices) {
  GroupPlan plan =
      draw_group_plan(random, "share", static_cast<std::int32_t>(random.between(1, 3)));
  choices = {.sets_start_offsets = random.chance(0.5)};
  if (random.chance(0.8)) draw_dead_letters(random, plan, choices);
  auto& settings = plan.cluster.settings;
  const std::string state_topic = "share.coordinator.state.topic.";
  settings[state_topic + "num.partitions"] = "2";
  settings[state_topic + "replication.factor"] = settings.at("offsets.topic.replication.factor");
  settings[state_topic + "min.isr"] = settings.at("min.insync.replicas");
  if (random.chance(0.7)) {
    settings["share.coordinator.snapshot.update.records.per.snapshot"] = "5";
    settings["share.coordinator.cold.partition.snapshot.interval.ms"] = "4000";
    settings[state_topic + "prune.interval.ms"] = "3000";
  }
  if (random.chance(0.3)) settings["share.coordinator.load.buffer.size"] = "1";
  if (random.chance(0.3)) settings["group.share.partition.max.record.locks"] = "100";
  settings["group.share.delivery.count.limit"] = fmt::to_string(choices.delivery_limit);
  settings["group.share.min.record.lock.duration.ms"] = "1000";
  settings["group.share.record.lock.duration.ms"] = fmt::to_string(random.between(1'000, 6'000));
  const bool is_fair = random.chance(0.5);
  settings["cairn.group.share.fair.enable"] = is_fair ? "true" : "false";
  plan.words += fmt::format(", delivery limit {}, {} assignment", choices.delivery_limit,
                            is_fair ? "fair" : "Kafka's");
  return plan;
}

/// One record in 25 is always released, and reaches the delivery limit. Two in 25 are rejected.
Acknowledge draw_acknowledgement(Random& random, BytesView value, int delivery_count) {
  const std::uint32_t kind = crc32c(value) % 25;
  if (kind == 0 || (delivery_count <= 2 && random.chance(0.2))) return Acknowledge::release;
  return kind <= 2 ? Acknowledge::reject : Acknowledge::accept;
}

DeadLetter to_dead_letter(const TopicPartition& from, const record::RecordView& record) {
  constexpr std::string_view prefix = "__dlq.errors.";
  DeadLetter letter{.partition = from.partition.value()};
  if (record.value) letter.value = as_text(*record.value);
  for (const record::Header header : record.headers) {
    if (!header.key.starts_with(prefix) || !header.value) continue;
    letter.headers.emplace(header.key.substr(prefix.size()), as_text(*header.value));
  }
  return letter;
}

class ShareGroupRun : private ShareChoices, public GroupRun {
 public:
  explicit ShareGroupRun(const RunOptions& options)
      : GroupRun(options, [this](Random& random) { return draw_share_group_plan(random, *this); }),
        shares_{.group = group_name,
                .topic = group_topic,
                .delivery_limit = delivery_limit,
                .copies_records = copies_records} {}

 private:
  // ---- before the faults ----

  bool prepare() override {
    return run_client("group-admin", [this](world::Process& on) { return configure_group(on); });
  }

  runtime::Task<bool> configure_group(world::Process& process) {
    client::Configs configs;
    configs["share.auto.offset.reset"] = sets_start_offsets ? "latest" : "earliest";
    if (has_dead_letters) configs["errors.deadletterqueue.topic.name"] = dead_letter_topic;
    if (copies_records) configs["errors.deadletterqueue.copy.record.enable"] = "true";
    client::Admin admin(process.shard(), process.network(), client_options(stage_, "admin"));
    const auto configured =
        co_await admin.alter_configs(client::ResourceKind::group, group_name, std::move(configs));
    co_await admin.stop();
    if (!configured || configured->error != ErrorCode::none) co_return false;
    if (!sets_start_offsets) co_return true;
    std::map<TopicPartition, Offset> starts;
    for (const TopicPartition& partition : plan_.work()) starts[partition] = Offset(0);
    client::ShareAdmin shares(process.shard(), process.network(), client_options(stage_, "admin"));
    const Result<> altered = co_await shares.alter_offsets(group_name, std::move(starts));
    co_await shares.stop();
    co_return altered.has_value();
  }

  // ---- members ----

  runtime::Task<> take_part(world::Process& process, const Member& member) override {
    Random& random = process.shard().random();
    runtime::Network& network =
        tapped_network(process, [this](const TappedResponse& one) { note_deliveries(one); });
    client::ShareOptions options{.group_id = group_name};
    if (random.chance(0.3)) options.max_poll_records = 5;
    options.limits_records = random.chance(0.3);
    client::ShareConsumer consumer(process.shard(), network, options_of(member), options);
    const Result<> subscribed = consumer.subscribe({group_topic});
    if (!subscribed) note_failure(member, "subscribe", subscribed.error());
    std::vector<RecordPlace> finishing;  // accepted or rejected since the last commit
    while (!member.closes) {
      const auto polled = co_await consumer.poll(1s);
      if (co_await runtime::cancelled()) co_return;
      if (!polled) {
        note_failure(member, "poll", polled.error());
        break;
      }
      acknowledge(member, consumer, random, *polled, finishing);
      if (!co_await process.clock().sleep_for(1ms * random.between(0, is_healed_ ? 10 : 200))) {
        co_return;
      }
      if (random.chance(0.2)) continue;  // the next ShareFetch carries the acknowledgements
      const Result<> committed = co_await consumer.commit();
      if (co_await runtime::cancelled()) co_return;
      if (committed) note_finished(finishing);
      finishing.clear();
    }
    const Result<> closed = co_await consumer.close();
    if (co_await runtime::cancelled()) co_return;
    if (closed) note_finished(finishing);
  }

  void acknowledge(const Member& member, client::ShareConsumer& consumer, Random& random,
                   const std::vector<client::SharedRecords>& polled,
                   std::vector<RecordPlace>& finishing) {
    std::set<RecordPlace> seen;  // a poll returns a record twice if its first lock has ended
    for (const client::SharedRecords& part : polled) {
      has_reached_limit_ = has_reached_limit_ || part.delivery_count == delivery_limit;
      for (const record::RecordView& record : part.records) {
        const RecordPlace place{part.partition.partition.value(), record.offset};
        SharedRecord& known = shares_.records[place];
        known.was_polled = true;
        history_.polled.push_back({member.id, ++poll_sessions_, part.partition, record.offset,
                                   std::string(as_text(*record.value)), ++history_.step});
        if (!seen.insert(place).second) continue;
        Acknowledge type = draw_acknowledgement(random, *record.value, part.delivery_count);
        // The member renews the lock and then lets it expire.
        if (!is_healed_ && random.chance(0.02)) type = Acknowledge::renew;
        const Result<> taken = consumer.acknowledge(part.partition, record.offset, type);
        if (!taken) note_failure(member, "acknowledge", taken.error());
        logging::debug("member {} acknowledges {} offset={} count={} type={}", member.id,
                       part.partition, record.offset, part.delivery_count,
                       std::to_underlying(type));
        known.was_accepted = known.was_accepted || type == Acknowledge::accept;
        known.was_rejected = known.was_rejected || type == Acknowledge::reject;
        std::erase(finishing, place);  // this acknowledgement replaces one that is not sent yet
        if (type == Acknowledge::accept || type == Acknowledge::reject) finishing.push_back(place);
      }
    }
  }

  void note_deliveries(const TappedResponse& response) {
    if (response.key != protocol::ApiKey::share_fetch) return;
    const auto fetched =
        protocol::decode<protocol::ShareFetchResponse>(response.body, response.version);
    ASSERT(fetched.has_value(), "the broker writes valid responses");
    for (const auto& topic : fetched->responses) {
      for (const auto& partition : topic.partitions) {
        for (const auto& range : partition.acquired_records) {
          for (Offset at(range.first_offset); at <= Offset(range.last_offset); ++at) {
            shares_.records[{partition.partition_index, at}].deliveries.push_back(
                {std::string(response.broker), response.requested, range.delivery_count});
          }
        }
      }
    }
  }

  void note_finished(const std::vector<RecordPlace>& places) {
    for (const RecordPlace& place : places) {
      SharedRecord& record = shares_.records[place];
      if (record.finished) continue;
      logging::debug("offset {} of partition {} is finished", place.second, place.first);
      record.finished = world_.now();
      record.stale_leaders = stale_leaders(group_topic, PartitionIndex(place.first));
      confirmed_accepts_ += record.was_accepted ? 1 : 0;
    }
  }

  void on_node_loss(int node) override {
    world::Process* process = world_.process(QuorumCluster::host(node));
    for (int shard = 0; process != nullptr && shard < cluster_.node(node).data_shards(); ++shard) {
      const Counter& failed =
          process->shard(shard).metrics().counter("cairn_share_dead_letters_failed_total", "");
      shares_.failed_dead_letters += static_cast<std::size_t>(failed.value);
    }
  }

  // ---- the end ----

  std::string why_unstable() override {
    constexpr std::size_t fewest_accepts = 21;
    if (confirmed_accepts_ < fewest_accepts) return "the members make no progress";
    return has_reached_limit_ ? "" : "no record reached the delivery limit";
  }

  std::string why_unfinished() override {
    if (world_.process("lag-reader") == nullptr) {
      start_client(world_, "lag-reader", [this](world::Process& on) { return await_no_lag(on); });
    }
    return is_drained_ ? "" : "the group's lag did not reach 0";
  }

  runtime::Task<> await_no_lag(world::Process& process) {
    client::ShareAdmin admin(process.shard(), process.network(), client_options(stage_, "admin"));
    const auto has_no_lag = [](const auto& one) { return one.second.lag == 0; };
    while (!is_drained_) {
      if (!co_await process.clock().sleep_for(500ms)) co_return;
      const auto offsets = co_await admin.offsets(group_name);
      if (co_await runtime::cancelled()) co_return;
      is_drained_ = offsets && std::ssize(*offsets) == plan_.partitions &&
                    std::ranges::all_of(*offsets, has_no_lag);
    }
    co_await admin.stop();
  }

  runtime::Task<bool> read_dead_letters(world::Process& process, client::Partitions partitions) {
    client::ConsumerOptions options;
    options.offset_reset = client::OffsetReset::earliest;
    client::Consumer consumer(process.shard(), process.network(), client_options(stage_, "reader"),
                              options);
    const auto ends = co_await consumer.end_offsets(partitions);
    bool is_read = ends && consumer.assign(partitions);
    const auto is_behind = [&consumer](const auto& end) {
      return consumer.position(end.first).value_or(Offset(0)) < end.second.offset;
    };
    while (is_read && std::ranges::any_of(*ends, is_behind)) {
      const auto polled = co_await consumer.poll(500ms);
      if (co_await runtime::cancelled()) co_return false;
      is_read = polled.has_value();
      if (!is_read) break;
      for (const client::PolledRecords& part : *polled) {
        for (const record::RecordView& record : part.records) {
          shares_.dead_letters.push_back(to_dead_letter(part.partition, record));
        }
      }
    }
    const Result<> closed = co_await consumer.close();
    co_return is_read&& closed;
  }

  /// False: the dead-letter topic exists and cannot be read.
  bool collect_dead_letters() {
    shares_.dead_letter_partitions = has_dead_letters ? 1 : 0;
    const metadata::Topic* topic = cluster_.newest_image()->topic(dead_letter_topic);
    if (topic == nullptr) return true;
    shares_.dead_letter_partitions = topic->partition_count();
    client::Partitions partitions;
    for (const auto& [index, state] : topic->partitions) partitions.push_back({topic->name, index});
    return run_client("dead-letter-reader",
                      [&](world::Process& on) { return read_dead_letters(on, partitions); });
  }

  void add_results(RunResult& result, bool is_complete) override {
    if (is_complete && !collect_dead_letters()) {
      result.violations.push_back({"I29", "the dead-letter topic was not read"});
      return;
    }
    for (int node = 1; node <= cluster_.size(); ++node) on_node_loss(node);
    // An incomplete run has no final logs, so only its deliveries are checked.
    for (const auto& [partition, log] : history_.final_logs) {
      if (!is_complete) break;
      for (const auto& [offset, value] : log) {
        shares_.log[{partition.partition.value(), offset}] = value;
      }
    }
    for (Violation& one : judge_shares(shares_)) result.violations.push_back(std::move(one));
  }

  ShareHistory shares_;
  int poll_sessions_ = 0;  // one for each record, because share groups keep no order (I5)
  std::size_t confirmed_accepts_ = 0;
  bool has_reached_limit_ = false, is_drained_ = false;
};

}  // namespace

RunResult simulate_share_groups(const RunOptions& options) { return ShareGroupRun(options).go(); }

}  // namespace cairn::simulation
