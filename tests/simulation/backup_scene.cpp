// SPDX-License-Identifier: Apache-2.0
#include "backup_scene.hpp"

#include "transaction_workload.hpp"

namespace cairn::simulation {

using namespace std::chrono_literals;

namespace {

constexpr const char* restored_name = "restored";

backup::LastSeen last_exact_in(const StoredObjects& objects) {
  const auto points = stored_points(objects);
  return points && !points->empty() ? points->back().header.last_exact : backup::LastSeen();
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
      prunes_(world.random().chance(0.7)) {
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
      .compacted_age = random.chance(0.5) ? Duration(3s) : Duration(1h),
      .pack_bytes = static_cast<std::size_t>(random.between(200, 20'000))};
  BackupProcess& writer = start(host);
  world_.process(host)->shard().tasks().spawn(writer.write(options));
}

void BackupScene::tend_pruner() {
  Random& random = world_.random();
  if (runs("prune")) strike("prune");
  if (!prunes_ || runs("prune") || random.chance(0.5)) return;
  const backup_client::PruneOptions options{
      .window = std::chrono::seconds(random.between(0, 5)),
      .erasure = random.chance(0.5) ? backup::Erasure::all : backup::Erasure::when_half_unused};
  BackupProcess& pruner = start("prune");
  world_.process("prune")->shard().tasks().spawn(pruner.prune(options));
}

void BackupScene::strike(const std::string& host) {
  if (world_.random().chance(0.7)) return;
  nemesis_.pass_some_steps();
  if (world_.random().chance(0.5)) return end(host);
  nemesis_.stall_client(host, 3s);
}

void BackupScene::misbehave() {
  if (!processes_.contains("plain")) {
    BackupProcess& producer = start("plain");
    world_.process("plain")->shard().tasks().spawn(
        producer.produce_plainly(ledger_, plan_.replication_factor));
  }
  for (int i = 0; i <= static_cast<int>(has_rival_); ++i) {
    const std::string host = fmt::format("backup-{}", i);
    if (runs(host)) strike(host);
    if (!runs(host)) start_writer(host);
  }
  tend_pruner();
}

bool BackupScene::has_new_exact_point() {
  bucket_.set_fault_rate(0);
  if (!runs("backup-0") && !runs("backup-1")) start_writer("backup-0");
  std::uint64_t exact = 0;
  for (const auto& [key, object] : bucket_.created()) {
    if (!key.contains("/points/")) continue;
    exact = backup::decode_point(object.content).value().header.last_exact.point;
  }
  if (!point_at_healing_) point_at_healing_ = exact;
  return exact > point_at_healing_;
}

void BackupScene::stop_writing() {
  for (const char* host : {"backup-0", "backup-1", "plain"}) end(host);
}

// ---- the restore ----

bool BackupScene::tend_restore() {
  if (runs("restore")) return false;
  // The topic exists if an earlier run ended its import, but was killed before it could say so.
  if (processes_.contains("restore") && processes_["restore"]->outcome() == Result<>()) return true;
  BackupProcess& restorer = start("restore");
  world_.process("restore")->shard().tasks().spawn(restorer.restore(request_));
  return false;
}

bool BackupScene::restore_under_faults(const std::function<bool()>& heal) {
  Random& random = world_.random();
  const auto points = stored_points(written_objects());
  if (!points) return true;  // judge() names it
  const backup::State& state = points->at(last_exact_in(written_objects()).point - 1).state;
  std::vector<std::string> names;
  for (const auto& [name, topic] : state.topics) {
    if (name != compacted_table.topic) names.push_back(name);  // a cleaner would change it
  }
  const std::string source = names.at(random.below(names.size()));
  request_ = {.selection = {{source}}, .new_name = restored_name, .skips_existing = true};
  bucket_.set_fault_rate(random.chance(0.5) ? 0.03 : 0);
  for (const Instant until = world_.now() + 5s; world_.now() < until && !tend_restore();) {
    tend_pruner();
    nemesis_.pass(std::chrono::milliseconds(random.between(0, 600)));
    if (runs("restore")) strike("restore");
    nemesis_.misbehave();
  }
  bucket_.set_fault_rate(0);
  if (!heal() || !cluster_.run_until([this] { return tend_restore(); }, 3min)) return false;
  cluster_.run_for(1s);
  restored_.offsets = {{copying_group, {}}, {plain_group, {}}};
  BackupProcess& reader = start("restored-reader");
  world_.process("restored-reader")
      ->shard()
      .tasks()
      .spawn(reader.read_restored(restored_name, source, restored_));
  return cluster_.run_until([&] { return reader.outcome().has_value(); }, 2min) &&
         reader.outcome() == Result<>();
}

// ---- judgement ----

StoredObjects BackupScene::present_objects() const {
  return {bucket_.objects().begin(), bucket_.objects().end()};
}

/// Without the packs that `prune` rewrote.
StoredObjects BackupScene::written_objects() const {
  StoredObjects all;
  for (const auto& [key, object] : bucket_.created()) {
    const auto pack = backup::PackName::parse(std::string_view(key).substr(key.rfind('/') + 1));
    if (!pack || pack->generation == 0) all[key] = object.content;
  }
  return all;
}

std::vector<Violation> BackupScene::violations(const TransactionHistory& history,
                                               std::size_t& exact) const {
  const StoredObjects written = written_objects(), present = present_objects();
  const auto all = stored_points(written), kept = stored_points(present);
  if (!all) return {{"I62", fmt::format("a point cannot be loaded: {}", all.error().message())}};
  if (!kept)
    return {{"I63", fmt::format("a kept point cannot be loaded: {}", kept.error().message())}};
  std::map<std::uint64_t, RestoredState> states;
  for (const backup::Point& point : *all) {
    const std::uint64_t number = point.header.number;
    const Result<RestoredState> state = restored_state(point, written);
    const bool is_exact = point.header.kind == backup::PointKind::exact;
    std::string why = state ? "" : state.error().message();
    if (state && is_exact) why = why_impossible(*state, history, ledger_);
    if (!why.empty()) return {{"I62", fmt::format("point {}: {}", number, why)}};
    exact += is_exact ? 1 : 0;
    states[number] = *state;
  }
  for (const backup::Point& point : *kept) {
    if (restored_state(point, present) != states.at(point.header.number))
      return {{"I63", fmt::format("point {} has changed", point.header.number)}};
  }
  const std::uint64_t number = last_exact_in(written).point;
  const std::string& source = request_.selection.included.front();
  if (restored_ == part_of(states.at(number), source)) return {};
  return {{"I64", fmt::format("the restored {} differs from point {}", source, number)}};
}

void BackupScene::judge(const TransactionHistory& history, RunResult& result) const {
  std::size_t exact = 0;
  for (Violation& one : violations(history, exact)) result.violations.push_back(std::move(one));
  result.plan += fmt::format("; {} exact points", exact);
}

}  // namespace cairn::simulation
