// SPDX-License-Identifier: Apache-2.0
#include "backup_scene.hpp"

#include <cairn/base/log.hpp>

#include "transaction_workload.hpp"

namespace cairn::simulation {

using namespace std::chrono_literals;

namespace {

constexpr const char* restored_name = "restored";
constexpr std::array pruner_hosts{"prune-0", "prune-1"};

/// The keys that make a topic tiered as the plan's topics are; none if they are not.
std::map<std::string, std::string> tiering_of(const ClusterPlan& plan) {
  const auto& configs = plan.topics.begin()->second.configs;
  std::map<std::string, std::string> tiering;
  if (!configs.contains("remote.storage.enable")) return tiering;
  for (const char* key : {"remote.storage.enable", "segment.ms", "local.retention.ms"})
    tiering[key] = configs.at(key);
  return tiering;
}

/// What a restore of one topic leaves in the cluster.
RestoredState part_of(RestoredState state, const std::string& topic) {
  const auto is_other = [&](const auto& row) { return row.first.topic != topic; };
  std::erase_if(state.logs, is_other);
  std::erase_if(state.bounds, is_other);
  for (const char* group : {copying_group, plain_group})
    std::erase_if(state.offsets[group], is_other);
  return state;
}

}  // namespace

BackupScene::BackupScene(world::World& world, QuorumCluster& cluster, const ClusterPlan& plan,
                         ClusterNemesis& nemesis)
    : world_(world),
      cluster_(cluster),
      plan_(plan),
      nemesis_(nemesis),
      has_rival_(world.random().chance(0.25)),
      has_slow_network_(world.random().chance(0.4)),
      pruners_(world.random().chance(0.8) ? static_cast<int>(world.random().between(1, 2)) : 0),
      loss_rate_(world.random().chance(0.35) ? 0.2 : 0) {
  if (world.random().chance(0.7)) bucket_.conditions().page_size = 50;
  bucket_.on_change([this](const std::string& key) { note_change(key); });
  bucket_.set_fault_rate(world.random().chance(0.5) ? 0.03 : 0);
}

// ---- processes ----

BackupProcess& BackupScene::start(const std::string& host) {
  end(host);
  world::Process& process = world_.start(host);
  auto owned = std::make_shared<BackupProcess>(process, bucket_, cluster_.brokers());
  process.own(owned);
  return *(processes_[host] = owned.get());
}

void BackupScene::end(const std::string& host) {
  if (processes_.erase(host) > 0) world_.kill(host);
}

bool BackupScene::runs(const std::string& host) const {
  return processes_.contains(host) && !processes_.at(host)->outcome();
}

void BackupScene::start_writer(const std::string& host) {
  Random& random = world_.random();
  const backup_client::WriterOptions options{
      .interval = std::chrono::milliseconds(random.between(100, 1'000)),
      .compacted_age = random.chance(0.7) ? Duration(2s) : Duration(1h),
      .pack_bytes = static_cast<std::size_t>(random.between(200, 20'000))};
  BackupProcess& writer = start(host);
  world_.process(host)->shard().tasks().spawn(writer.write(options));
}

void BackupScene::tend_pruners() {
  Random& random = world_.random();
  for (const char* host : std::span(pruner_hosts).first(static_cast<std::size_t>(pruners_))) {
    if (runs(host)) strike(host);
    if (runs(host) || random.chance(0.25)) continue;
    backup_client::PruneOptions options{
        .window = std::chrono::seconds(random.between(0, 3)),
        .erasure = random.chance(0.5) ? backup::Erasure::all : backup::Erasure::when_half_unused};
    options.pack_bytes = static_cast<std::uint64_t>(random.between(2'000, 60'000));
    BackupProcess& pruner = start(host);
    world_.process(host)->shard().tasks().spawn(pruner.prune(options));
  }
}

void BackupScene::strike(const std::string& host) {
  if (world_.random().chance(0.7)) return;
  nemesis_.pass_some_steps();
  if (world_.random().chance(0.5)) return end(host);
  nemesis_.stall_client(host, 3s);
}

void BackupScene::misbehave() {
  // The topics are so small that only slow fetches make a renewal last for several points.
  Duration& delay = world_.fabric().conditions().most_delay;
  if (has_slow_network_) delay = std::max<Duration>(delay, 30ms);
  if (!processes_.contains("plain")) {
    BackupProcess& producer = start("plain");
    TopicPlan trimmed;
    trimmed.replication_factor = plan_.replication_factor;
    trimmed.configs = tiering_of(plan_);
    world_.process("plain")->shard().tasks().spawn(producer.produce_plainly(ledger_, trimmed));
  }
  for (int i = 0; i <= static_cast<int>(has_rival_); ++i) {
    const std::string host = fmt::format("backup-{}", i);
    if (runs(host)) strike(host);
    if (!runs(host)) start_writer(host);
  }
  tend_pruners();
  if (losses_left_ > 0 && world_.random().chance(loss_rate_)) lose_objects();
}

bool BackupScene::has_new_exact_point() {
  bucket_.set_fault_rate(0);
  if (!runs("backup-0") && !runs("backup-1")) start_writer("backup-0");
  const std::deque<WrittenPoint>& all = objects_.all_points();
  const std::size_t earlier = points_at_healing_.value_or(all.size());
  points_at_healing_ = earlier;
  const WrittenPoint* const exact = objects_.present().last_exact();
  // Completeness is costly to check, and changes only with a new point.
  if (all.size() == earlier || exact != &all.back()) return false;
  points_at_healing_ = all.size();
  restored_point_ = exact;
  return objects_.present().is_complete(*exact);
}

void BackupScene::stop_writing() {
  for (const char* host : {"backup-0", "backup-1", "plain"}) end(host);
}

// ---- the bucket ----

void BackupScene::note_change(const std::string& key) {
  if (const auto object = bucket_.objects().find(key); object != bucket_.objects().end())
    return objects_.note_created(key, object->second);
  Instant since = world_.now();
  for (const char* host : pruner_hosts) {
    if (runs(host)) since = std::min(since, processes_.at(host)->began());
  }
  objects_.note_pruned(key, since);
}

void BackupScene::lose_objects() {
  --losses_left_;
  const std::uint64_t drawn = world_.random().below(20);
  if (drawn < 18) {
    do {
      lose_one_of(world_.random().chance(0.67) ? "/packs/" : "/points/");
    } while (world_.random().chance(0.3));
    return;
  }
  const std::string_view folder = drawn == 18 ? "/packs/" : "";
  std::vector<std::string> keys;
  for (const auto& [key, content] : bucket_.objects()) {
    if (key.contains(folder)) keys.push_back(key);
  }
  for (const std::string& key : keys) lose(key);
}

void BackupScene::lose_one_of(std::string_view folder) {
  std::vector<std::string> keys;
  for (const auto& [key, content] : bucket_.objects()) {
    if (key.contains(folder)) keys.push_back(key);
  }
  if (keys.empty()) return;
  lose(world_.random().chance(0.3) ? keys.back() : keys[world_.random().below(keys.size())]);
}

void BackupScene::lose(const std::string& key) {
  logging::debug("bucket: {} is lost", key);
  bucket_.lose(key);
  objects_.note_lost(key, world_.now());
}

// ---- the restore ----

/// The topic exists if an earlier run ended its import, but was killed before it could say so.
bool BackupScene::has_restored() const {
  return processes_.contains("restore") && processes_.at("restore")->outcome() == Result<>();
}

bool BackupScene::tend_restore() {
  if (runs("restore")) return false;
  if (has_restored()) return true;
  const bool has_failed = processes_.contains("restore");
  if (has_failed && objects_.has_losses() && !objects_.present().is_complete(*restored_point_))
    return true;
  BackupProcess& restorer = start("restore");
  world_.process("restore")->shard().tasks().spawn(restorer.restore(request_));
  return false;
}

bool BackupScene::restore_under_faults(const std::function<bool()>& heal) {
  Random& random = world_.random();
  std::vector<std::string> names;
  for (const auto& [name, topic] : restored_point_->point.state.topics) {
    if (name != compacted_table.topic) names.push_back(name);  // a cleaner would change it
  }
  const std::string source = names.at(random.below(names.size()));
  request_ = {.selection = {{source}}, .new_name = restored_name, .skips_existing = true};
  bucket_.set_fault_rate(random.chance(0.5) ? 0.03 : 0);
  for (const Instant until = world_.now() + 5s; world_.now() < until && !tend_restore();) {
    tend_pruners();
    nemesis_.pass(std::chrono::milliseconds(random.between(0, 600)));
    if (random.chance(loss_rate_)) lose_one_of("/packs/");
    if (runs("restore")) strike("restore");
    nemesis_.misbehave();
  }
  bucket_.set_fault_rate(0);
  if (!heal() || !cluster_.run_until([this] { return tend_restore(); }, 3min)) return false;
  return (!has_restored() || read_restored(source)) && finish_pruning(heal) && verify();
}

/// Strikes follow each other quickly here, so that many of them meet a merge.
bool BackupScene::finish_pruning(const std::function<bool()>& heal) {
  if (pruners_ == 0) return true;
  for (int round = 0; round < 8; ++round) {
    tend_pruners();
    nemesis_.pass(std::chrono::milliseconds(world_.random().between(0, 600)));
  }
  const auto is_running = [this](const char* host) { return runs(host); };
  return heal() &&
         cluster_.run_until([&] { return std::ranges::none_of(pruner_hosts, is_running); }, 2min);
}

/// Lets local retention delete the restored records, so that the reader needs the remote tier.
void BackupScene::await_uploads(const std::string& source) {
  const auto partitions = restored_point_->point.state.topics.at(source).partitions;
  const auto has_left_disks = [&] {
    bool is_remote = true;
    remote_offsets_ = 0;
    for (int id = 1; id <= cluster_.size(); ++id) {
      const NodeReplicas all = cluster_.node(id).partitions();
      for (std::int32_t i = 0; all != nullptr && i < partitions; ++i) {
        const auto one = all->find(restored_name, PartitionIndex(i));
        if (one == nullptr || !one->leads()) continue;
        is_remote &= one->log().log_start() == one->log().log_end();
        remote_offsets_ += one->log().log_start() - one->log().earliest();
      }
    }
    return is_remote;
  };
  for (int second = 0; !has_left_disks() && second < 15; ++second) cluster_.run_for(1s);
}

bool BackupScene::read_restored(const std::string& source) {
  cluster_.run_for(1s);
  if (!tiering_of(plan_).empty()) await_uploads(source);
  restored_.offsets = {{copying_group, {}}, {plain_group, {}}};
  BackupProcess& reader = start("restored-reader");
  world_.process("restored-reader")
      ->shard()
      .tasks()
      .spawn(reader.read_restored(restored_name, source, restored_));
  return cluster_.run_until([&] { return reader.outcome().has_value(); }, 2min) &&
         reader.outcome() == Result<>();
}

bool BackupScene::verify() {
  BackupProcess& verifier = start("verify");
  world_.process("verify")->shard().tasks().spawn(verifier.verify(verification_));
  return cluster_.run_until([&] { return verifier.outcome().has_value(); }, 2min) &&
         verifier.outcome() == Result<>();
}

// ---- judgement ----

std::optional<Violation> BackupScene::wrong_point(const TransactionHistory& history) const {
  const BackupObjects& present = objects_.present();
  for (const WrittenPoint& one : objects_.all_points()) {
    const Result<RestoredState> state = restored_state(one.point, objects_.original_packs());
    std::string why = state ? "" : state.error().message();
    if (state && one.is_exact()) why = why_impossible(*state, history, ledger_);
    if (!why.empty()) return Violation{"I62", fmt::format("point {}: {}", one.number(), why)};
    const auto kept = present.points.find(one.number());
    if (kept == present.points.end() || kept->second != &one) continue;
    if (!present.is_complete(one) && (objects_.has_losses() || one.is_stray)) continue;
    if (!present.can_load(one) || restored_state(one.point, present.packs) != state)
      return Violation{"I63", fmt::format("point {} has changed", one.number())};
  }
  return std::nullopt;
}

std::optional<Violation> BackupScene::wrong_restore() const {
  const auto state = restored_state(restored_point_->point, objects_.original_packs());
  const std::string& source = request_.selection.included.front();
  if (!has_restored() || !state || restored_ == part_of(*state, source)) return std::nullopt;
  return Violation{"I64", fmt::format("the restored {} differs from point {}", source,
                                      restored_point_->number())};
}

std::optional<Violation> BackupScene::wrong_verification() const {
  const BackupObjects& present = objects_.present();
  std::size_t incomplete = 0;
  for (const auto& [number, point] : present.points)
    incomplete += present.is_complete(*point) ? 0 : 1;
  const WrittenPoint* const exact = present.newest_complete_exact();
  const std::uint64_t claimed = verification_.last_good_exact.point;
  const bool is_true = claimed == 0 || (present.points.contains(claimed) &&
                                        present.is_complete(*present.points.at(claimed)));
  const bool is_newest = exact != restored_point_ || claimed == exact->number();
  if (is_true && is_newest && verification_.damaged_points >= incomplete) return std::nullopt;
  return Violation{
      "I66",
      fmt::format("verify reports {} incomplete points and the exact point {}, not {} and {}",
                  verification_.damaged_points, claimed, incomplete,
                  exact == nullptr ? 0 : exact->number())};
}

void BackupScene::add_to(RunResult& result) const {
  if (!objects_.violations().empty()) result.violations.push_back(objects_.violations().front());
  result.plan += fmt::format("; {}, {} restored offsets in the remote tier", objects_.words(),
                             remote_offsets_);
}

void BackupScene::judge(const TransactionHistory& history, RunResult& result) const {
  for (const auto& wrong : {wrong_point(history), wrong_restore(), wrong_verification()}) {
    if (wrong) result.violations.push_back(*wrong);
  }
  if (!has_restored()) result.plan += ", a refused restore";
}

}  // namespace cairn::simulation
