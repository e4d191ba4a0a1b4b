// SPDX-License-Identifier: Apache-2.0
#include <cairn/log/journal_format.hpp>
#include <cairn/record/batch.hpp>

#include "history.hpp"
#include "recovery.hpp"
#include "sweeps.hpp"

namespace cairn::sweeps {
namespace {

using world::SectorFault;
constexpr std::size_t sector_bytes = world::Inode::sector;

/// The victim after the history and a power loss, and the earlier contents of its files.
class CrashedNode {
 public:
  CrashedNode(const Setup& setup, Outage outage, Cases& cases)
      : cases_(cases), testbed_(setup), clients_(testbed_) {
    disk().faults().intercepts = [this](std::string_view operation, const std::string& path) {
      if (operation == "write" || operation == "truncate") keep_version(path);
      if (operation == "rename") keep_version(path.substr(0, path.rfind('.')));  // its target
      return world::CallFault::none;
    };
    run_history(testbed_, clients_);
    disk().faults().intercepts = nullptr;
    confirm_steps(testbed_, clients_.ledger());
    testbed_.keep_victim_up(false);
    const int last = outage == Outage::all ? setup.nodes : victim;
    for (int id = victim; id <= last; ++id) testbed_.cluster().crash(id);
    copies_ = std::make_unique<Copies>(testbed_);
    if (!copies_->depends_on_journal()) {
      testbed_.problems().emplace_back("the power loss has left every batch in its segment");
    }
  }

  world::SimMachine& disk() { return testbed_.disk(); }
  const Problems& problems() { return testbed_.problems(); }
  std::vector<std::string> files() {
    return problems().empty() ? disk().files_below(data_directory) : std::vector<std::string>();
  }

  /// The file with the last other content that the sector had. Empty if that was only zeros.
  std::optional<Bytes> with_older_sector(const std::string& path, std::size_t from) {
    const Bytes present = to_bytes(disk().durable_content(path));
    const std::size_t size = std::min(sector_bytes, present.size() - from);
    for (Bytes version : versions_[path] | std::views::reverse) {
      version.resize(from + size);
      const BytesView older = BytesView(version).subspan(from);
      if (std::ranges::equal(older, BytesView(present).subspan(from, size))) continue;
      if (is_zero(older)) break;
      Bytes content = present;
      std::ranges::copy(older, content.begin() + static_cast<std::ptrdiff_t>(from));
      return content;
    }
    return std::nullopt;
  }

  void run_case(const std::string& description, const std::string& path, Evidence evidence,
                const std::function<void()>& damage) {
    if (!cases_.begin(fmt::format("{} {}", description, path))) return;
    const DamagedFile file{path, to_bytes(disk().durable_content(path)), evidence};
    damage();
    if (testbed_.is_replicated()) {
      check_replica(testbed_, clients_);
    } else {
      check_sole_node(testbed_, clients_, *copies_, file);
    }
    cases_.finish(testbed_.problems());
  }

  static bool is_zero(BytesView bytes) {
    return std::ranges::all_of(bytes, [](std::byte one) { return one == std::byte{0}; });
  }

 private:
  void keep_version(const std::string& path) {
    if (auto content = disk().content(path)) versions_[path].push_back(*std::move(content));
  }

  Cases& cases_;
  Testbed testbed_;
  Clients clients_;
  std::map<std::string, std::vector<Bytes>> versions_;
  std::unique_ptr<Copies> copies_;
};

/// A segment does not show where it ended. The journal's header does, since the history ends idle.
Evidence evidence_in(const std::string& path) {
  return path.contains(log::journal_prefix) ? Evidence::damaged_file : Evidence::other_files;
}

void damage_sector(CrashedNode& node, const std::string& path, std::size_t from) {
  const std::string where = fmt::format("sector {} of", from / sector_bytes);
  const BytesView rest = node.disk().durable_content(path).subspan(from);
  const bool is_zero = CrashedNode::is_zero(rest.first(std::min(sector_bytes, rest.size())));
  for (const auto fault : {SectorFault::zeroed, SectorFault::garbage, SectorFault::unreadable}) {
    if (fault == SectorFault::zeroed && is_zero) continue;
    node.run_case(fmt::format("{} {}", to_string(fault), where), path, evidence_in(path),
                  [&] { node.disk().corrupt_sectors(path, from, from + 1, fault); });
  }
  if (const auto older = node.with_older_sector(path, from)) {
    node.run_case("older " + where, path, evidence_in(path),
                  [&] { node.disk().damage(path, older); });
  }
}

/// Nothing, one byte less, the half, and for a segment each batch boundary, where it stays valid.
/// For the journal also each boundary of a page.
std::set<std::size_t> shorter_sizes(const std::string& path, BytesView content) {
  if (content.empty()) return {};
  std::set<std::size_t> sizes{0, content.size() / 2, content.size() - 1};
  if (path.ends_with(".log")) {
    std::size_t end = 0;
    for (record::BatchIterator batches(content); const auto batch = batches.next();) {
      sizes.insert(std::exchange(end, end + batch->size()));
    }
  }
  for (std::size_t size = 0; size < content.size(); size += log::journal_header_slot) {
    sizes.insert(size);
  }
  return sizes;
}

}  // namespace

Problems sweep_sectors(const Setup& setup, Outage outage, Cases& cases) {
  CrashedNode node(setup, outage, cases);
  for (const std::string& path : node.files()) {
    const std::size_t size = node.disk().durable_content(path).size();
    for (std::size_t from = 0; from < size; from += sector_bytes) damage_sector(node, path, from);
  }
  return node.problems();
}

Problems sweep_files(const Setup& setup, Outage outage, Cases& cases) {
  CrashedNode node(setup, outage, cases);
  for (const std::string& path : node.files()) {
    node.run_case("missing", path, Evidence::other_files,
                  [&] { node.disk().damage(path, std::nullopt); });
    const BytesView content = node.disk().durable_content(path);
    for (const std::size_t size : shorter_sizes(path, content)) {
      node.run_case(fmt::format("cut to {} of {} bytes:", size, content.size()), path,
                    evidence_in(path),
                    [&] { node.disk().damage(path, to_bytes(content.first(size))); });
    }
  }
  return node.problems();
}

}  // namespace cairn::sweeps
