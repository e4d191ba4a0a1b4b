// SPDX-License-Identifier: Apache-2.0
#include "recovery.hpp"

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>

#include "audit.hpp"
#include "commands.hpp"

namespace cairn::sweeps {
namespace {

/// For example `cairn log repair`, and then a restore of the file that it has set aside.
constexpr int most_remedies = 2;
/// How long the operator waits for missing records before asking `cairn doctor`.
constexpr Duration operator_delay = seconds(5);

std::string errors_since(Testbed& testbed, std::size_t first) {
  std::string text;
  for (const LogLine& line : std::span(testbed.log()).subspan(first)) {
    if (line.level == logging::Level::error) text += line.text + '\n';
  }
  return text;
}

/// Logs load in the background, so a node can also exit soon after it is ready.
void start_victim(Testbed& testbed) {
  simulation::SimNode& node = testbed.node();
  testbed.cluster().start(victim);
  testbed.run_until([&node] { return !node.up() || node.ready(); });
  testbed.run_until([&node] { return !node.up(); }, milliseconds(300));
}

void stop_victim(Testbed& testbed) {
  testbed.node().stop();
  if (testbed.run_until([&testbed] { return !testbed.node().up(); })) return;
  testbed.problems().emplace_back("the node does not stop");
}

/// Runs the last command that `errors` names. False if there is none.
bool run_named_command(Testbed& testbed, const std::string& errors) {
  const std::string remedy = find_remedy(errors);
  if (remedy.empty()) return false;
  if (remedy.starts_with("cairn log") && testbed.node().up()) stop_victim(testbed);
  if (testbed.problems().empty()) run_command(testbed, remedy);
  return true;
}

class SoleOperator {
 public:
  SoleOperator(Testbed& testbed, Clients& clients, const Copies& copies, const DamagedFile& file)
      : testbed_(testbed),
        clients_(clients),
        copies_(copies),
        file_(file),
        damage_{.may_lower_log_start = true,
                .records = clients.ledger().records.size(),
                .destroyed = copies.destroyed()} {
    if (file.evidence == Evidence::other_files) damage_.unknown_from = copies.known_ends();
    testbed.log().clear();
  }

  void recover() {
    for (int remedies = 0; testbed_.problems().empty() && !start_and_read(); ++remedies) {
      const std::size_t first = std::exchange(unread_, testbed_.log().size());
      if (remedies < most_remedies && apply_remedy(errors_since(testbed_, first))) continue;
      if (testbed_.node().up()) return uncover_remote_copies();
      testbed_.problems().push_back(fmt::format("the node does not run after {} remedies: {}",
                                                remedies, errors_since(testbed_, first)));
    }
  }

  /// An error about the journal concerns every log of its directory.
  Excuses excuses() const {
    Excuses excuses = damage_;
    const std::string errors = errors_since(testbed_, 0);
    excuses.saved = copies_.saved(errors);
    for (const auto& [partition, offsets] : excuses.destroyed) {
      const bool is_named = errors.contains(log::directory_name(partition));
      if (is_named || errors.contains("the journal is corrupt")) excuses.reported.insert(partition);
    }
    return excuses;
  }

 private:
  /// Whether no remedy is needed, or none can help.
  bool start_and_read() {
    clients_.restart();
    if (!testbed_.node().up()) start_victim(testbed_);
    if (!testbed_.node().up()) return false;
    const Verdict verdict =
        read_and_judge(testbed_, clients_, [this] { return excuses(); }, operator_delay);
    std::ranges::copy(verdict.wrong, std::back_inserter(testbed_.problems()));
    return !verdict.wrong.empty() || (verdict.missing.empty() && testbed_.node().up());
  }

  bool apply_remedy(const std::string& errors) {
    if (run_named_command(testbed_, errors) || restore_identity(errors)) return true;
    return testbed_.node().up() && run_named_command(testbed_, ask_doctor(testbed_));
  }

  /// No command can tell to which cluster or topic a directory belongs. These two files never
  /// change, so any backup has them.
  bool restore_identity(const std::string& errors) {
    const std::string name = file_.path.substr(file_.path.rfind('/') + 1);
    const bool is_identity =
        name == log::file_names::meta_properties || name == log::file_names::partition_metadata;
    if (!is_identity || !errors.contains(name)) return false;
    if (testbed_.node().up()) stop_victim(testbed_);
    world::DiskSnapshot backup;
    world::Inode& inode = backup[file_.path].emplace();
    inode.cached = inode.durable = file_.original;
    testbed_.disk().restore(backup, [this](const std::string& path) { return path == file_.path; });
    return true;
  }

  /// A node reads the store only below its local segments, also if those have lost records.
  void uncover_remote_copies() {
    if (excuses().reported.contains(tiered)) clients_.lower_local_retention();
  }

  Testbed& testbed_;
  Clients& clients_;
  const Copies& copies_;
  const DamagedFile& file_;
  Excuses damage_;
  std::size_t unread_ = 0;  // the first line of the log that has not led to a remedy
};

}  // namespace

void check_sole_node(Testbed& testbed, Clients& clients, const Copies& copies,
                     const DamagedFile& file) {
  SoleOperator person(testbed, clients, copies, file);
  person.recover();
  check_served(testbed, clients, person.excuses());
  check_victim(testbed, clients, person.excuses());
}

void check_replica(Testbed& testbed, Clients& clients) {
  const Excuses excuses{.may_lower_log_start = true};
  testbed.cluster().note_metadata_fault(victim);
  for (int id = victim + 1; id <= testbed.cluster().size(); ++id) {
    if (!testbed.cluster().node(id).up()) testbed.cluster().start(id);
  }
  testbed.log().clear();
  start_victim(testbed);
  if (!testbed.node().up() && run_named_command(testbed, errors_since(testbed, 0)))
    start_victim(testbed);
  clients.restart();
  check_served(testbed, clients, excuses);
  if (!testbed.node().up()) testbed.cluster().wipe(victim);
  testbed.on_victim_exit([&testbed] { testbed.cluster().wipe(victim); });
  testbed.keep_victim_up(true);
  check_victim(testbed, clients, excuses);
}

}  // namespace cairn::sweeps
