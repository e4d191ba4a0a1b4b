// SPDX-License-Identifier: Apache-2.0
#include "disk_damage.hpp"

#include <algorithm>

#include <cairn/log/journal_format.hpp>
#include <cairn/log/names.hpp>
#include <cairn/metadata/disk_conditions.hpp>
#include <cairn/record/batch.hpp>

namespace cairn::simulation {
namespace {

std::vector<std::string> segments_below(const world::SimMachine& machine,
                                        const std::string& directory) {
  std::vector<std::string> paths = machine.files_below(directory + "/");
  std::erase_if(paths, [](const std::string& path) { return !path.ends_with(".log"); });
  return paths;
}

/// The CRC does not cover the base offset and the leader epoch.
bool has_only_valid_batches(const storage::PartitionLog& log, Offset base, BytesView segment) {
  std::size_t valid = 0;
  Offset next = base;
  record::BatchIterator batches(segment);
  while (const auto batch = batches.next()) {
    if (!batch->crc_matches() || batch->base_offset() < next) return false;
    if (batch->base_offset() > next && !log.options().cleaning.compact) return false;
    const Epoch epoch = batch->leader_epoch();
    const bool has_other_epoch =
        log.epochs().epoch_of(batch->last_offset()).value_or(epoch) != epoch;
    if (has_other_epoch && !log.damage().distrusts_epochs()) return false;
    next = batch->next_offset();
    valid += batch->size();
  }
  return valid == segment.size();
}

}  // namespace

bool is_in_metadata_directory(std::string_view path) {
  return path.contains(log::metadata_log_directory);
}

std::optional<StoredFile> classify_file(std::string_view path) {
  if (path.contains("-stray/") || path.contains("-delete/")) return std::nullopt;
  const bool of_metadata = is_in_metadata_directory(path);
  if (path.ends_with(".log")) {
    if (of_metadata) return StoredFile::metadata_segment;
    return path.contains("/__") ? StoredFile::coordinator_segment : StoredFile::segment;
  }
  if (path.ends_with("index")) return StoredFile::index;
  if (path.ends_with(".snapshot")) return StoredFile::producer_snapshot;
  if (path.ends_with("/leader-epoch-checkpoint")) return StoredFile::leader_epochs;
  if (path.ends_with("-offset-checkpoint") || path.contains("/.kafka_cleanshutdown") ||
      path.ends_with("/.cairn_metadata_offset")) {
    return StoredFile::checkpoint;
  }
  if (path.contains("/cairn-journal-") && !path.contains(".damaged")) return StoredFile::journal;
  if (path.ends_with("/meta.properties") || path.ends_with("/partition.metadata")) {
    return StoredFile::identity;
  }
  if (path.ends_with(".checkpoint")) return StoredFile::metadata_snapshot;
  if (path.ends_with("/quorum-state")) return StoredFile::quorum_state;
  return std::nullopt;
}

std::optional<std::string> draw_file(Random& random, const world::SimMachine& machine,
                                     StoredFile kind) {
  std::vector<std::string> paths = machine.files_below("/");
  std::erase_if(paths, [&](const std::string& path) {
    return classify_file(path) != kind || machine.content(path).value_or(Bytes()).empty();
  });
  if (paths.empty()) return std::nullopt;
  return paths[random.below(paths.size())];
}

std::string corrupt_somewhere(Random& random, world::SimMachine& machine, const std::string& path,
                              std::size_t limit, DiskFailure failure) {
  const Bytes content = machine.content(path).value_or(Bytes());
  std::size_t used = std::min(content.size(), limit);
  while (used > 1 && content[used - 1] == std::byte{0}) --used;
  std::uint64_t position = random.below(used);
  // Most of a journal is the padding of its blocks.
  while (classify_file(path) == StoredFile::journal && position + 1 < used &&
         content[position] == std::byte{0}) {
    position = random.below(used);
  }
  constexpr std::uint64_t sector = world::Inode::sector;
  const std::uint64_t end = content.size() > limit ? limit / sector * sector : limit;
  if (position >= end || random.chance(0.5)) {
    machine.flip_bit(path, position, static_cast<unsigned>(random.below(8)));
    return fmt::format("flip in {} at {}", path, position);
  }
  const bool is_journal = classify_file(path) == StoredFile::journal;
  world::SectorFault fault = world::draw_sector_fault(random);
  // Outside a journal, an unreadable sector fails the whole disk, and the run then replaces it.
  const bool may_be_unreadable =
      is_journal || (failure == DiskFailure::allowed && random.chance(0.5));
  if (fault == world::SectorFault::unreadable && !may_be_unreadable)
    fault = world::SectorFault::zeroed;
  if (is_journal && random.chance(0.3)) position = random.below(3) * log::journal_header_slot;
  const std::uint64_t sectors = random.chance(0.7) ? 1 : 1 + random.below(16);
  const std::uint64_t to = std::min(end, position + 1 + (sectors - 1) * sector);
  machine.corrupt_sectors(path, position, to, fault);
  return fmt::format("{} sectors in {} from {} to {}", to_string(fault), path, position, to);
}

bool needs_new_disk(const world::SimMachine& machine) {
  return std::ranges::any_of(machine.files_below("/"), [&](const std::string& path) {
    const auto kind = classify_file(path);
    return kind && kind != StoredFile::journal && machine.has_unreadable_sector(path);
  });
}

Bytes segment_bytes(const world::SimMachine& machine, const std::string& directory) {
  Bytes all;
  for (const std::string& path : segments_below(machine, directory)) {
    const Bytes content = machine.content(path).value_or(Bytes());
    all.insert(all.end(), content.begin(), content.end());
  }
  return all;
}

std::size_t count_batches(const world::SimMachine& machine, const std::string& directory) {
  std::size_t count = 0;
  for (const std::string& path : segments_below(machine, directory)) {
    const Bytes content = machine.content(path).value_or(Bytes());
    for (record::BatchIterator batches(content); batches.next();) ++count;
  }
  return count;
}

bool corrupt_batch(world::SimMachine& machine, const std::string& directory, std::size_t index) {
  for (const std::string& path : segments_below(machine, directory)) {
    const Bytes content = machine.content(path).value_or(Bytes());
    std::size_t end = 0;
    record::BatchIterator batches(content);
    while (const auto batch = batches.next()) {
      end += batch->size();
      if (index-- > 0) continue;
      machine.flip_bit(path, end - 2, 0);  // the last byte is the number of headers
      return true;
    }
  }
  return false;
}

std::string find_damage(SimNode& node) {
  std::string found;
  const NodeReplicas replicas = node.partitions();
  if (replicas == nullptr) return found;
  replicas.for_each([&](const std::shared_ptr<partition::Partition>& replica) {
    const storage::PartitionLog& stored = replica->log();
    if (stored.damage().loss()) found = fmt::format("{} knows of a loss", replica->id());
    if (const auto corrupt = stored.damage().first_corrupt()) {
      found = fmt::format("{} is corrupt at offset {}", replica->id(), *corrupt);
    }
    for (const Offset base : stored.segment_bases()) {
      if (base < stored.log_start()) continue;  // the scrub skips deleted records
      const std::string path =
          stored.directory() + "/" + log::file_name(base, log::FileKind::segment);
      const auto content = node.machine().content(path);
      if (content && !has_only_valid_batches(stored, base, *content)) {
        found = path + " has a corrupt batch";
      }
    }
  });
  return found;
}

bool any_partition(const metadata::Image& image,
                   const std::function<bool(const metadata::Partition&)>& condition) {
  for (const auto& [id, topic] : image.topics) {
    for (const auto& [index, state] : topic->partitions) {
      if (condition(state)) return true;
    }
  }
  return false;
}

bool has_recovered(const QuorumCluster& cluster) {
  if (!cluster.all_ready() || !cluster.leader() || !cluster.all_vote()) return false;
  const metadata::Image& image = *cluster.newest_image();
  for (const auto& [id, broker] : image.brokers) {
    if (!broker.active() || metadata::has_unhealthy_disk(broker)) return false;
  }
  return !any_partition(image, [](const metadata::Partition& state) {
    return state.leader == no_broker || state.isr.size() < state.replicas.size() ||
           !state.adding_replicas.empty() || !state.removing_replicas.empty();
  });
}

bool is_relieved(const metadata::Image& image, BrokerId broker) {
  return !any_partition(image,
                        [&](const metadata::Partition& state) { return state.in_isr(broker); });
}

}  // namespace cairn::simulation
