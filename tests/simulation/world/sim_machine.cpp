// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>

#include "sim_disk.hpp"

namespace cairn::world {

const char* to_string(SectorFault fault) {
  if (fault == SectorFault::zeroed) return "zeroed";
  return fault == SectorFault::garbage ? "garbage" : "unreadable";
}

SectorFault draw_sector_fault(Random& random) { return static_cast<SectorFault>(random.below(3)); }

void Inode::write(std::uint64_t offset, BytesView bytes) {
  if (bytes.empty()) return;
  const std::uint64_t end = offset + bytes.size();
  if (cached.size() < end) cached.resize(end);
  std::ranges::copy(bytes, cached.begin() + static_cast<std::ptrdiff_t>(offset));
  changes.push_back({offset, to_bytes(bytes)});
  unreadable.erase(unreadable.lower_bound(offset / sector),
                   unreadable.upper_bound((end - 1) / sector));
}

void Inode::truncate(std::uint64_t size) {
  cached.resize(size);
  allocated = size;
  unreadable.erase(unreadable.lower_bound((size + sector - 1) / sector), unreadable.end());
  changes.push_back({size, {}});
}

void Inode::sync() {
  for (const Change& change : changes) {
    if (change.bytes.empty()) {
      durable.resize(change.at);
      continue;
    }
    const std::uint64_t end = change.at + change.bytes.size();
    if (durable.size() < end) durable.resize(end);
    std::ranges::copy(change.bytes, durable.begin() + static_cast<std::ptrdiff_t>(change.at));
  }
  changes.clear();
}

void Inode::sync_write(std::uint64_t offset, BytesView bytes) {
  std::erase_if(changes, [&](const Change& change) {
    return change.at == offset && change.bytes.size() == bytes.size();
  });
  for (Bytes* copy : {&cached, &durable}) {
    if (copy->size() < offset + bytes.size()) copy->resize(offset + bytes.size());
    std::ranges::copy(bytes, copy->begin() + static_cast<std::ptrdiff_t>(offset));
  }
}

void Inode::fail_sync(Random& random) {
  keep_some(random, 0.5);
  // The size is as it was; what did not reach the platter reads as zeros or as it was before.
  const std::size_t size = cached.size();
  cached = durable;
  cached.resize(size);
  if (durable.size() != size) changes.push_back({size, {}});
}

void Inode::lose_power(Random& random) {
  // Some crashes keep nearly everything, some nearly nothing, most a mixture.
  keep_some(random, random.chance(0.25) ? 1.0 : random.chance(0.33) ? 0.0 : 0.5);
  cached = durable;
  allocated = durable.size();
}

void Inode::flip(std::uint64_t position, unsigned bit) {
  const std::byte mask = std::byte{1} << bit;
  cached[position] ^= mask;
  if (position < durable.size()) durable[position] ^= mask;
  for (Change& change : changes) {
    if (position >= change.at && position - change.at < change.bytes.size()) {
      change.bytes[position - change.at] ^= mask;
    }
  }
  flipped.insert(position);
}

void Inode::replace(std::uint64_t position, std::byte value) {
  cached[position] = value;
  if (position < durable.size()) durable[position] = value;
  for (Change& change : changes) {
    if (position >= change.at && position - change.at < change.bytes.size()) {
      change.bytes[position - change.at] = value;
    }
  }
  flipped.insert(position);
}

bool Inode::is_readable(std::uint64_t offset, std::size_t size) const {
  const auto first = unreadable.lower_bound(offset / sector);
  return size == 0 || first == unreadable.end() || *first * sector >= offset + size;
}

void Inode::keep_some(Random& random, double kept) {
  for (const Change& change : changes) {
    if (change.bytes.empty()) {
      if (random.chance(kept)) durable.resize(change.at);
      continue;
    }
    std::uint64_t at = change.at;
    const std::uint64_t end = change.at + change.bytes.size();
    while (at < end) {
      const std::uint64_t next = std::min(end, (at / sector + 1) * sector);
      if (random.chance(kept)) {
        if (durable.size() < next) durable.resize(next);  // the hole before reads as zeros
        std::copy_n(change.bytes.begin() + static_cast<std::ptrdiff_t>(at - change.at), next - at,
                    durable.begin() + static_cast<std::ptrdiff_t>(at));
      }
      at = next;
    }
  }
  changes.clear();
}

CallFault SimMachine::fault_of(std::string_view operation, const std::string& path) const {
  if (const CallFault fault = intercept(operation, path); fault != CallFault::none) return fault;
  return fails(operation, path) ? CallFault::io_error : CallFault::none;
}

std::uint64_t SimMachine::used() const {
  std::uint64_t bytes = 0;
  for (const auto& [path, node] : names_) {
    if (node.inode)
      bytes += std::max<std::uint64_t>(node.inode->cached.size(), node.inode->allocated);
  }
  return bytes;
}

void SimMachine::apply(Names& names, const NameChange& change) {
  if (!change.moved_from.empty()) {
    std::erase_if(names,
                  [&](const auto& entry) { return entry.first.starts_with(change.path + "/"); });
    // A directory takes what is below it along.
    const std::string below = change.moved_from + "/";
    std::vector<std::pair<std::string, Node>> moved;
    for (auto at = names.lower_bound(below); at != names.end() && at->first.starts_with(below);) {
      moved.emplace_back(change.path + "/" + at->first.substr(below.size()), at->second);
      at = names.erase(at);
    }
    names.erase(change.moved_from);
    for (auto& [path, node] : moved) names.insert_or_assign(path, node);
  }
  if (change.now) {
    names.insert_or_assign(change.path, *change.now);
  } else {
    names.erase(change.path);
  }
}

void SimMachine::change(NameChange change) {
  apply(names_, change);
  if (!change.moved_from.empty()) {
    // What is not durable yet below a directory goes along with it; what was not yet when another
    // had the name says nothing of this one.
    std::erase_if(pending_, [&](const NameChange& pending) {
      return pending.path.starts_with(change.path + "/");
    });
    const std::string below = change.moved_from + "/";
    for (NameChange& pending : pending_) {
      for (std::string* path : {&pending.path, &pending.moved_from}) {
        if (path->starts_with(below)) *path = change.path + "/" + path->substr(below.size());
      }
    }
  }
  pending_.push_back(std::move(change));
}

void SimMachine::sync_names(const std::string& directory) {
  std::erase_if(pending_, [&](const NameChange& change) {
    const bool here = runtime::parent_directory(change.path) == directory;
    if (here) apply(durable_, change);
    return here;
  });
}

void SimMachine::sync_below(const std::string& directory) {
  const std::string below = directory + "/";
  std::erase_if(pending_, [&](const NameChange& change) {
    const bool here = change.path.starts_with(below);
    if (here) apply(durable_, change);
    return here;
  });
  for (const auto& [path, node] : names_) {
    if (node.inode && path.starts_with(below)) node.inode->sync();
  }
}

void SimMachine::lose_power() {
  for (const NameChange& change : pending_) {
    if (random_.chance(0.5)) apply(durable_, change);
  }
  pending_.clear();
  // A name is reachable only if its directories survived.
  std::erase_if(durable_, [&](const auto& entry) {
    const std::string parent = runtime::parent_directory(entry.first);
    return parent != "." && parent != "/" && !durable_.contains(parent);
  });
  for (auto& [path, node] : durable_) {
    if (node.inode) node.inode->lose_power(random_);  // a second time changes nothing
  }
  names_ = durable_;
}

void SimMachine::wipe() {
  names_.clear();
  durable_.clear();
  pending_.clear();
}

std::optional<Bytes> SimMachine::content(const std::string& path) const {
  const auto found = names_.find(path);
  if (found == names_.end() || !found->second.inode) return std::nullopt;
  return found->second.inode->cached;
}

BytesView SimMachine::durable_content(const std::string& path) const {
  const auto found = durable_.find(path);
  return found == durable_.end() || !found->second.inode ? BytesView()
                                                         : found->second.inode->durable;
}

std::vector<std::string> SimMachine::files_below(const std::string& prefix) const {
  std::vector<std::string> files;
  for (auto at = names_.lower_bound(prefix); at != names_.end() && at->first.starts_with(prefix);
       ++at) {
    if (at->second.inode) files.push_back(at->first);
  }
  return files;
}

void SimMachine::damage(const std::string& path, std::optional<Bytes> content) {
  const auto found = names_.find(path);
  if (found == names_.end() || !found->second.inode) return;
  if (content) {
    Inode& inode = *found->second.inode;
    inode.cached = inode.durable = std::move(*content);
    inode.changes.clear();
    inode.allocated = inode.cached.size();
  } else {
    names_.erase(path);
    durable_.erase(path);
    std::erase_if(pending_, [&](const NameChange& change) { return change.path == path; });
  }
}

void SimMachine::flip_bit(const std::string& path, std::uint64_t position, unsigned bit) {
  const std::shared_ptr<Inode>& inode = names_.at(path).inode;
  ASSERT(inode && position < inode->cached.size(), "the bit is inside a file");
  inode->flip(position, bit);
}

void SimMachine::corrupt_sectors(const std::string& path, std::uint64_t from, std::uint64_t to,
                                 SectorFault fault) {
  Inode& inode = *names_.at(path).inode;
  const std::uint64_t end = std::min<std::uint64_t>(
      inode.cached.size(), (to + Inode::sector - 1) / Inode::sector * Inode::sector);
  for (std::uint64_t at = from - from % Inode::sector; at < end; ++at) {
    inode.replace(at, static_cast<std::byte>(fault == SectorFault::garbage ? random_() : 0));
    if (fault == SectorFault::unreadable) inode.unreadable.insert(at / Inode::sector);
  }
}

bool SimMachine::has_unreadable_sector(const std::string& path) const {
  return !names_.at(path).inode->unreadable.empty();
}

bool SimMachine::is_readable(const std::string& path, std::uint64_t offset,
                             std::size_t size) const {
  return names_.at(path).inode->is_readable(offset, size);
}

DiskSnapshot SimMachine::snapshot() {
  SimMachine copy(host_, random_.fork());
  copy.durable_ = durable_;
  copy.pending_ = pending_;
  std::map<const Inode*, std::shared_ptr<Inode>> copies;
  const auto detach = [&copies](Node& node) {
    if (!node.inode) return;
    std::shared_ptr<Inode>& own = copies[node.inode.get()];
    if (!own) own = std::make_shared<Inode>(*node.inode);
    node.inode = own;
  };
  for (auto& [path, node] : copy.durable_) detach(node);
  for (NameChange& change : copy.pending_) {
    if (change.now) detach(*change.now);
  }
  copy.lose_power();
  DiskSnapshot snapshot;
  for (const auto& [path, node] : copy.names_) {
    snapshot[path] = node.inode ? std::optional(*node.inode) : std::nullopt;
  }
  return snapshot;
}

void SimMachine::restore(const DiskSnapshot& snapshot,
                         const std::function<bool(const std::string&)>& chosen) {
  lose_power();  // a volume is replaced while it is not mounted
  std::erase_if(durable_, [&](const auto& entry) { return chosen(entry.first); });
  for (const auto& [path, inode] : snapshot) {
    if (chosen(path)) durable_[path] = {inode ? std::make_shared<Inode>(*inode) : nullptr};
  }
  names_ = durable_;
}

void SimMachine::set_hang(Hang hang) {
  hang_ = hang;
  while (!hung_.empty()) hung_.front().wake(runtime::Wake::woken);
}

runtime::Task<> SimMachine::outlast_hang(Hang least) {
  while (hang_ >= least) {
    runtime::Waiter waiter;
    hung_.push_back(waiter);
    co_await waiter.suspend(runtime::Cancellation::ignored);
  }
}

runtime::Task<> SimMachine::delay_flush(runtime::Clock& clock) {
  if (faults_.flush_delay > Duration::zero()) {
    runtime::Waiter waiter;
    const runtime::Timer timer(clock, waiter, clock.now() + faults_.flush_delay);
    co_await waiter.suspend(runtime::Cancellation::ignored);
  }
  co_await outlast_hang(Hang::flushes);
}

}  // namespace cairn::world
