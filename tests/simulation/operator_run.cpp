// SPDX-License-Identifier: Apache-2.0
#include "operator_run.hpp"

#include <cairn/base/log.hpp>
#include <cairn/config/protected_topics.hpp>
#include <cairn/config/remote_storage.hpp>
#include <cairn/metadata/tiering.hpp>

#include "cluster_copy.hpp"
#include "metadata_watch.hpp"
#include "operator_incidents.hpp"
#include "read_back.hpp"
#include "src/partition/remote_log.hpp"
#include "stop_trial.hpp"
#include "store_nemesis.hpp"

namespace cairn::simulation {
namespace {

using namespace std::chrono_literals;

/// How long the previous owner of the store may need to learn of a claim.
constexpr Duration claim_notice = 10s;

/// Each step returns false once the run has found a violation.
class OperatorRun {
 public:
  explicit OperatorRun(const RunOptions& options)
      : options_(options),
        world_(options.seed),
        plan_(draw_operator_plan(world_.random())),
        bucket_(std::make_shared<SimBucket>(world_)),
        cluster_(world_, plan_.cluster.roles, plan_.cluster.settings),
        ledger_(world_, cluster_, *bucket_),
        watch_(cluster_, plan_),
        nemesis_(world_, cluster_, plan_.cluster, {}),
        store_(world_.random(), *bucket_, ledger_, nemesis_, plan_),
        clients_(world_, cluster_, ledger_, plan_),
        reader_(world_, cluster_, ledger_) {
    for (int id = 1; id <= cluster_.size(); ++id) cluster_.node(id).use_bucket(bucket_);
    cluster_.on_loss([this](int) {
      if (!has_claimed_) ledger_.look();
    });
    cluster_.on_turn([this] { look(); });
  }

  RunResult go() {
    const Instant began = world_.now();
    if (start() && misbehave() && claim_emptied_store() && recover() && play_incident() &&
        rebuild_metadata() && empty_disks() && read_back())
      copy_ ? hand_over_store() : check_leaks() && stop_nodes();
    RunResult result{.violations = violations(),
                     .trace_hash = world_.trace_hash(),
                     .virtual_time = world_.now() - began,
                     .acknowledged = ledger_.acknowledged(),
                     .polled = reader_.read_count(),
                     .faults = nemesis_.count() + store_.count() + clients_.request_count(),
                     .plan = plan_.words() + store_.words() + clients_.words()};
    if (watch_.has_lost_events()) result.plan += "; metadata was lost";
    return result;
  }

 private:
  /// Says what a wait still lacks; empty when it is over.
  using Remainder = std::function<std::string()>;

  bool start() {
    cluster_.start_all();
    return await("I29", 1min, [this] { return unsettled(); }) &&
           require(clients_.create_topics(), "creating the topics");
  }

  bool misbehave() {
    Random& random = world_.random();
    const Instant end = world_.now() + options_.faulty;
    const Instant copy_time = world_.now() + options_.faulty * random.between(20, 60) / 100;
    clients_.start();
    while (world_.now() < end && is_sound()) {
      store_.misbehave();
      nemesis_.pass(std::chrono::milliseconds(random.between(200, 1'500)));
      if (random.chance(plan_.restart_rate)) cluster_.start_missing();
      if (random.chance(plan_.node_fault_rate)) nemesis_.misbehave();
      if (plan_.has_copy && !copy_ && world_.now() >= copy_time && have_all_owned_store())
        copy_.emplace(world_, cluster_, plan_, bucket_);
    }
    clients_.stop_operator();
    if (plan_.incident == Incident::none) clients_.stop_producer();
    nemesis_.heal();
    logging::debug("the faults have ended");
    return is_sound();
  }

  /// The runbook's remedy. A mark that was only hidden is back by now, and needs no claim.
  bool claim_emptied_store() {
    if (!store_.has_struck_mark()) return true;
    const auto unready = [this] {
      cluster_.start_missing();
      return cluster_.all_ready() && cluster_.all_agree() ? "" : "a node is not ready";
    };
    if (!await("I29", 1min, unready)) return false;
    cluster_.run_for(claim_notice);
    bool is_lost = false;
    for (int id = 1; id <= cluster_.size(); ++id)
      is_lost = is_lost || cluster_.node(id).partitions().has_lost_store_mark();
    if (!is_lost) return true;
    return require(clients_.configure("", {{std::string(config::remote_claim_key), "1"}}),
                   "claiming the emptied store");
  }

  /// Ends retention, so that the records stay while they are read, and undoes the settings that
  /// keep the brokers from writing metadata.
  bool recover() {
    if (!await("I29", 1min, [this] { return unsettled(); })) return false;
    cluster_.run_for(1s);  // a paused node still has requests of the operator that timed out
    if (!await("I54", 1min, [this] { return watch_.remaining_upkeep(); })) return false;
    bool is_done = clients_.configure("", {{"log.retention.ms", ""},
                                           {"log.retention.bytes", ""},
                                           {std::string(config::protected_topics_key), ""}});
    for (const std::string& topic : topics()) {
      Settings settings{{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
      if (topic == config::remote_metadata_topic) settings["cleanup.policy"] = "delete";
      is_done = is_done && clients_.configure(topic, settings);
    }
    return require(is_done, "ending retention");
  }

  bool play_incident() {
    if (plan_.incident == Incident::none) return true;
    Incidents(cluster_, *bucket_, ledger_, clients_).play(plan_.incident);
    clients_.stop_producer();
    return recover();
  }

  bool rebuild_metadata() {
    if (!watch_.has_lost_events()) return true;
    if (!accept(reader_.read_records(ReadBack::Excuse::any))) return false;
    has_rebuilt_ = clients_.configure("", {{std::string(config::remote_rebuild_key), "last"}});
    return require(has_rebuilt_, "requesting the rebuild") &&
           await("I29", 1min, [this] { return unsettled(); });
  }

  /// I50. Afterwards the reads show what the store has.
  /// The operator's last request can arrive after its process has ended, and undo the settings.
  bool empty_disks() {
    const Settings settings{
        {"local.retention.ms", "100"}, {"remote.log.copy.disable", ""}, {"remote.copy.lag.ms", ""}};
    const auto is_undone = [&](const std::string& topic) {
      const auto image = cluster_.newest_image();
      return metadata::is_tiered(*image, topic) &&
             setting_of(*image, topic, "local.retention.ms") != "100";
    };
    do {
      for (const std::string& topic : topics()) {
        if (!metadata::is_tiered(*cluster_.newest_image(), topic)) continue;
        if (!require(clients_.configure(topic, settings), "shortening local retention"))
          return false;
      }
      const bool has_ended = await("I50", 2min, [&]() -> std::string {
        if (std::ranges::any_of(topics(), is_undone)) return {};
        restart_brokers_new_to_store();
        return cluster_.all_ready() ? local_remainder() : "a node is not ready";
      });
      if (!has_ended) return false;
    } while (std::ranges::any_of(topics(), is_undone));
    return true;
  }

  /// A broker with a new disk cannot tell an emptied store from a wrong one, so it keeps its local
  /// segments until its next restart. One restart must be enough, and only a loss justifies it.
  void restart_brokers_new_to_store() {
    for (const TopicPartition& partition : ledger_.partitions()) {
      if (!ledger_.has_lost_objects(partition)) continue;
      for (int id = 1; id <= cluster_.size(); ++id) {
        if (!suspects_wrong_store(id, partition) || !restarted_.insert(id).second) continue;
        cluster_.kill(id);
        cluster_.start(id);
      }
    }
  }

  bool suspects_wrong_store(int id, const TopicPartition& partition) {
    const auto replica = replica_on(id, partition);
    return replica && replica->remote() != nullptr &&
           replica->remote()->upkeep.failure().message().contains("store is new to the broker");
  }

  bool read_back() {
    return accept(reader_.read_records(ReadBack::Excuse::destroyed)) &&
           accept(reader_.check_findings());
  }

  /// I50. Without their metadata, nothing names the objects.
  bool check_leaks() {
    if (watch_.has_lost_events()) return true;
    if (plan_.awaits_deletions && !await("I50", 3min, [this] { return obsolete_segment(); }))
      return false;
    return delete_topics() && await("I50", 2min, [this] { return remaining_object(); });
  }

  /// I70. After a loss of metadata the tiered topics still exist, and may never be in sync.
  bool stop_nodes() {
    if (cluster_.size() < 3 || watch_.has_lost_events()) return true;
    StopTrial trial(world_, cluster_, clients_);
    return require(trial.create_topic(), "creating the topic for the stops") &&
           await("I29", 1min, [this] { return unsettled(); }) && accept(trial.run());
  }

  /// I58.
  bool hand_over_store() {
    has_claimed_ = true;
    if (!require(copy_->claim_store(), "the claim")) return false;
    const auto copy_is_idle = [this] {
      return copy_->writes() == 0 ? "the copy does not use the store after its claim" : "";
    };
    if (!await("I58", 1min, copy_is_idle)) return false;
    cluster_.run_for(claim_notice);
    const std::size_t writes = bucket_->writes() - copy_->writes();
    if (!delete_topics()) return false;
    cluster_.run_for(3s);
    if (bucket_->writes() - copy_->writes() == writes) return true;
    return accept(Violation{"I58", "the original changes the store after the claim of the copy"});
  }

  bool delete_topics() {
    for (const std::string& topic : topics()) {
      if (is_operated_topic(topic) && !require(clients_.remove(topic), "deleting the topics"))
        return false;
    }
    return true;
  }

  // ---- what the run waits for ----

  std::string unsettled() {
    cluster_.start_missing();
    if (!cluster_.all_ready() || !cluster_.all_agree()) return "a node is not ready";
    for (const auto& [id, topic] : cluster_.newest_image()->topics) {
      for (const auto& [index, state] : topic->partitions) {
        const bool is_moving = !state.adding_replicas.empty() || !state.removing_replicas.empty();
        const bool is_in_sync = state.isr.size() == state.replicas.size() && !is_moving;
        if (state.leader == no_broker || (!is_in_sync && can_start_followers({topic->name, index})))
          return fmt::format("{}-{} is not in sync", topic->name, index);
      }
    }
    return {};
  }

  /// If the store hides its mark, the copy of a broker that was never an owner looks like a new
  /// one.
  bool have_all_owned_store() {
    for (int id = 1; id <= cluster_.size(); ++id) {
      if (cluster_.roles(id) == Roles::controller) continue;
      if (cluster_.node(id).machine().durable_content("/data/cairn-store-owner").empty())
        return false;
    }
    return true;
  }

  /// A follower behind the leader's disk starts from the remote segment before it.
  bool can_start_followers(const TopicPartition& partition) const {
    if (!is_operated_topic(partition.topic)) return true;
    return !ledger_.has_lost_objects(partition) && (!watch_.has_lost_events() || has_rebuilt_);
  }

  std::string local_remainder() {
    for (const TopicPartition& partition : ledger_.partitions()) {
      if (!metadata::is_tiered(*cluster_.newest_image(), partition.topic)) continue;
      for (const auto& replica : replicas_of(partition)) {
        const storage::PartitionLog& log = replica->log();
        if (log.log_start() == log.log_end()) continue;
        // Retention stops at the high watermark, which only a successful fetch raises.
        const Offset first_end = storage::PartitionLog::Tiers(replica->log()).segments()[0].next;
        const bool cannot_fetch = !replica->leads() && !can_start_followers(partition);
        if (cannot_fetch && log.high_watermark() < first_end) continue;
        return fmt::format("a {} of {} keeps the offsets from {} to {}",
                           replica->leads() ? "leader" : "follower", partition, log.log_start(),
                           log.log_end());
      }
    }
    return {};
  }

  std::string obsolete_segment() {
    for (const TopicPartition& partition : ledger_.partitions()) {
      for (const auto& replica : replicas_of(partition)) {
        if (!replica->leads()) continue;
        for (const StoredSegment& one : stored_segments(*bucket_, partition, replica->topic_id())) {
          if (one.next <= replica->log().earliest())
            return fmt::format("the segment {} is below the log start", one.key);
        }
      }
    }
    return {};
  }

  std::string remaining_object() const {
    for (const auto& [key, object] : bucket_->objects()) {
      if (!SimBucket::is_owner_mark(key)) return fmt::format("the object {} has leaked", key);
    }
    return bucket_->open_uploads() > 0 ? "a multipart upload has leaked" : "";
  }

  bool await(std::string_view invariant, Duration limit, const Remainder& remainder) {
    for (const Instant deadline = world_.now() + limit; is_sound(); cluster_.run_for(100ms)) {
      std::string lacking = remainder();
      if (lacking.empty()) return true;
      if (world_.now() >= deadline) return accept(Violation{invariant, std::move(lacking)});
    }
    return false;
  }

  // ---- observations ----

  void look() {
    if (copy_) copy_->catch_up();
    if (has_claimed_) return;  // the new owner deletes what its own operator orders
    if (world_.now() < next_look_ && cluster_.newest_image() == seen_image_) return;
    next_look_ = world_.now() + 20ms;
    seen_image_ = cluster_.newest_image();
    watch_.look();
    ledger_.look();
  }

  /// All but __consumer_offsets.
  std::vector<std::string> topics() const {
    std::vector<std::string> names;
    for (const auto& [name, id] : cluster_.newest_image()->topic_ids) {
      if (is_operated_topic(name) || name == config::remote_metadata_topic) names.push_back(name);
    }
    return names;
  }

  std::shared_ptr<partition::Partition> replica_on(int id, const TopicPartition& partition) {
    const NodeReplicas all = cluster_.node(id).partitions();
    return all ? all.find(partition.topic, partition.partition) : nullptr;
  }

  std::vector<std::shared_ptr<partition::Partition>> replicas_of(const TopicPartition& partition) {
    std::vector<std::shared_ptr<partition::Partition>> replicas;
    for (int id = 1; id <= cluster_.size(); ++id) {
      if (auto one = replica_on(id, partition)) replicas.push_back(std::move(one));
    }
    return replicas;
  }

  std::vector<Violation> violations() const {
    std::vector<Violation> all;
    for (const auto* some :
         {&cluster_.violations(), &watch_.violations(), &ledger_.violations(), &violations_})
      all.insert(all.end(), some->begin(), some->end());
    if (copy_ && !has_claimed_ && copy_->writes() > 0)
      all.push_back({"I58", "the copy of the cluster changes the store without a claim"});
    if (bucket_->invalid_requests() > 0)
      all.push_back({"I50", "a request had a wrong signature or checksum"});
    return all;
  }

  bool is_sound() const { return violations().empty(); }

  bool accept(std::optional<Violation> violation) {
    if (violation) violations_.push_back(*std::move(violation));
    return is_sound();
  }

  bool require(bool has_succeeded, std::string_view step) {
    if (has_succeeded) return is_sound();
    return accept(Violation{"I29", fmt::format("{} did not succeed", step)});
  }

  RunOptions options_;
  world::World world_;
  OperatorPlan plan_;
  std::shared_ptr<SimBucket> bucket_;
  QuorumCluster cluster_;
  RecordLedger ledger_;
  MetadataWatch watch_;
  ClusterNemesis nemesis_;
  StoreNemesis store_;
  OperatorClients clients_;
  ReadBack reader_;
  std::optional<ClusterCopy> copy_;
  bool has_rebuilt_ = false, has_claimed_ = false;
  std::set<int> restarted_;  // because the store was new to them
  Instant next_look_{};
  std::shared_ptr<const metadata::Image> seen_image_;
  std::vector<Violation> violations_;
};

}  // namespace

RunResult simulate_operator(const RunOptions& options) { return OperatorRun(options).go(); }

}  // namespace cairn::simulation
