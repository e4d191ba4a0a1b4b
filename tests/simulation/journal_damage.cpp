// SPDX-License-Identifier: Apache-2.0
#include "journal_damage.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>

#include "journal_check.hpp"

namespace cairn::simulation {
namespace {

constexpr std::uint64_t journal_sector = world::Inode::sector;

void write_to_segment(world::SimMachine& machine, const std::string& directory,
                      const log::JournalRecord::Append& append) {
  const log::JournalEntry& entry = append.entry;
  const std::string folder = fmt::format(
      "{}/{}/", directory, log::directory_name({std::string(entry.topic), entry.partition}));
  const auto id = machine.content(folder + std::string(log::file_names::partition_metadata));
  if (id != log::encode_partition_metadata(entry.topic_id)) return;
  const std::string path = folder + log::file_name(entry.segment, log::FileKind::segment);
  auto segment = machine.content(path);
  if (!segment) return;
  segment->resize(std::max<std::size_t>(segment->size(), entry.position + entry.size));
  std::ranges::copy(append.batches, MutableBytes(*segment).subspan(entry.position).begin());
  machine.damage(path, std::move(segment));
}

/// Most ranges begin in a live record, because most of a journal is unused.
std::uint64_t draw_position(Random& random, const std::vector<LiveAppend>& live, std::size_t size) {
  const std::uint64_t extents = size - log::journal_extents_start;
  if (live.empty() || random.chance(0.3)) return log::journal_extents_start + random.below(extents);
  if (random.chance(0.4)) return live.front().from;
  const LiveAppend& chosen = live[random.below(live.size())];
  return chosen.from + (random.chance(0.5) ? 0 : random.below(chosen.to - chosen.from));
}

std::string corrupt_extents(world::SimMachine& machine, Random& random, const std::string& path,
                            const std::vector<LiveAppend>& live, std::size_t size) {
  const std::uint64_t position = draw_position(random, live, size);
  const std::uint64_t from = position / journal_sector * journal_sector;
  const std::uint64_t to = from + (1 + random.below(random.chance(0.8) ? 1 : 8)) * journal_sector;
  const auto is_hit = [&](const LiveAppend& one) { return one.from < to && from < one.to; };
  // Without its release, a replay cannot know that a batch was removed on purpose.
  const auto loses_release = [&](const LiveAppend& one) {
    return is_hit(one) && one.append.entry.is_release();
  };
  if (std::ranges::any_of(live, loses_release)) return "";
  for (const LiveAppend& one : live) {
    if (is_hit(one)) write_to_segment(machine, runtime::parent_directory(path), one.append);
  }
  if (random.chance(0.25)) {
    machine.flip_bit(path, position, 2);
    return fmt::format(" a bit at {}", position);
  }
  const world::SectorFault fault = world::draw_sector_fault(random);
  machine.corrupt_sectors(path, from, to, fault);
  return fmt::format(" {} {} to {}", to_string(fault), from, to);
}

std::string corrupt_journal(world::SimMachine& machine, Random& random, const std::string& path) {
  const Bytes journal = machine.content(path).value_or(Bytes());
  if (journal.size() <= log::journal_extents_start) return "";
  const std::vector<LiveAppend> live = live_appends(journal);
  std::string done = path + ":";
  // Without a header, a replay takes the reused extents of a small journal for released.
  if (random.chance(0.15)) {
    for (const LiveAppend& one : live) {
      if (one.append.entry.is_release()) continue;
      write_to_segment(machine, runtime::parent_directory(path), one.append);
    }
    machine.corrupt_sectors(path, 0, log::journal_extents_start, world::draw_sector_fault(random));
    return done + " both headers";
  }
  if (random.chance(0.2)) {
    const std::uint64_t slot = random.below(2) * log::journal_header_slot;
    machine.corrupt_sectors(path, slot, slot + journal_sector, world::draw_sector_fault(random));
    done += " one header";
  }
  for (std::int64_t left = random.between(1, 3); left > 0; --left) {
    done += corrupt_extents(machine, random, path, live, journal.size());
  }
  return done;
}

}  // namespace

std::string corrupt_journals(world::SimMachine& machine, Random& random) {
  std::string done;
  for (const std::string& path : machine.files_below("/d")) {
    if (!path.contains(log::journal_prefix) || path.contains('.')) continue;
    done += corrupt_journal(machine, random, path);
  }
  return done.empty() ? "no journal to corrupt" : done;
}

void remove_kept_journals(world::SimMachine& machine) {
  for (const std::string& path : machine.files_below("/d")) {
    if (path.contains(log::journal_prefix) && path.contains(".damaged")) {
      machine.damage(path, std::nullopt);
    }
  }
}

}  // namespace cairn::simulation
