// SPDX-License-Identifier: Apache-2.0
#include "copies.hpp"

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/names.hpp>
#include <cairn/record/batch.hpp>

#include "clients.hpp"
#include "simulation/journal_check.hpp"

namespace cairn::sweeps {
namespace {

/// Also those that follow a torn or corrupt one.
std::vector<record::BatchView> valid_batches(BytesView content) {
  std::vector<record::BatchView> batches;
  while (!content.empty()) {
    const auto batch = record::BatchView::parse(content);
    const bool is_valid = batch && batch->crc_matches();
    if (is_valid) batches.push_back(*batch);
    content = content.subspan(is_valid ? batch->size() : 1);
  }
  return batches;
}

std::optional<TopicPartition> partition_of(const std::string& path) {
  const std::string folder = runtime::parent_directory(path);
  const auto name = log::parse_directory_name(folder.substr(folder.rfind('/') + 1));
  return name ? std::optional(name->partition) : std::nullopt;
}

void insert_range(std::set<Offset>& offsets, Offset first, Offset next) {
  for (Offset offset = first; offset < next; offset = offset + 1) offsets.insert(offset);
}

}  // namespace

Copies::Copies(Testbed& testbed) : disk_(testbed.disk()) {
  for (const auto& [key, object] : testbed.bucket().objects()) {
    if (key.ends_with(".log")) add_segment(tiered, "", object);
  }
  for (const std::string& path : disk_.files_below(data_directory)) {
    if (path.contains(log::journal_prefix)) add_journal(path, disk_.durable_content(path));
  }
  for (const std::string& path : disk_.files_below(data_directory)) {
    const auto partition = partition_of(path);
    if (partition && path.ends_with(".log")) {
      add_segment(*partition, path, disk_.durable_content(path));
    }
  }
}

bool Copies::depends_on_journal() const {
  return std::ranges::any_of(copies_, [this](const Copy& copy) {
    const auto is_same = [&copy](const Copy& other) {
      return other.partition == copy.partition && other.first == copy.first;
    };
    return copy.path.contains(log::journal_prefix) && std::ranges::count_if(copies_, is_same) == 1;
  });
}

OffsetSets Copies::destroyed() const {
  OffsetSets destroyed;
  for (const Copy& copy : copies_) insert_range(destroyed[copy.partition], copy.first, copy.next);
  for (const Copy& copy : copies_) {
    if (!is_intact(copy)) continue;
    std::set<Offset>& offsets = destroyed[copy.partition];
    offsets.erase(offsets.lower_bound(copy.first), offsets.lower_bound(copy.next));
  }
  return destroyed;
}

std::map<TopicPartition, Offset> Copies::known_ends() const {
  std::map<TopicPartition, Offset> ends;
  const auto raise = [&ends](const TopicPartition& partition, Offset offset) {
    Offset& end = ends.try_emplace(partition, offset).first->second;
    end = std::max(end, offset);
  };
  for (const Copy& copy : copies_) raise(copy.partition, is_intact(copy) ? copy.next : Offset(0));
  for (const auto kind : {log::Checkpoint::recovery_point, log::Checkpoint::high_watermark}) {
    const auto entries = log::decode_offset_checkpoint(
        disk_.durable_content(fmt::format("{}/{}", data_directory, log::file_name(kind))));
    if (!entries) continue;
    for (const log::PartitionOffset& entry : *entries) raise(entry.partition, entry.offset);
  }
  return ends;
}

OffsetSets Copies::saved(const std::string& reports) const {
  OffsetSets saved;
  for (const std::string& path : disk_.files_below(data_directory)) {
    const auto partition = partition_of(path);
    if (!partition || !path.contains(".log.damaged") || !reports.contains(path)) continue;
    for (const record::BatchView& batch : valid_batches(disk_.durable_content(path))) {
      for (const Copy& copy : copies_) {
        if (copy.partition != *partition || copy.first != batch.base_offset()) continue;
        insert_range(saved[*partition], copy.first, copy.next);
      }
    }
  }
  return saved;
}

/// The checksum excludes the base offset and the leader epoch, which a torn write may lack. The
/// journal then has the batch, with the right ones.
void Copies::add_segment(const TopicPartition& partition, const std::string& path,
                         BytesView content) {
  for (const record::BatchView& batch : valid_batches(content)) {
    const auto position = static_cast<std::size_t>(batch.bytes().data() - content.data());
    const auto is_torn_from = [&](const Copy& copy) {
      const BytesView checked = batch.bytes().subspan(record::layout::crc);
      return copy.partition == partition && !std::ranges::search(copy.bytes, checked).empty() &&
             std::ranges::search(copy.bytes, batch.bytes()).empty();
    };
    if (std::ranges::any_of(copies_, is_torn_from)) continue;
    copies_.push_back({partition, batch.base_offset(), batch.next_offset(), path, position,
                       to_bytes(batch.bytes())});
  }
}

void Copies::add_journal(const std::string& path, BytesView content) {
  for (const simulation::LiveAppend& live : simulation::live_appends(content)) {
    const log::JournalEntry& entry = live.append.entry;
    for (const record::BatchView& batch : valid_batches(live.append.batches)) {
      copies_.push_back({{std::string(entry.topic), entry.partition},
                         batch.base_offset(),
                         batch.next_offset(),
                         path,
                         live.from,
                         to_bytes(content.subspan(live.from, live.to - live.from))});
    }
  }
}

bool Copies::is_intact(const Copy& copy) const {
  if (copy.path.empty()) return true;
  const BytesView content = disk_.durable_content(copy.path);
  return content.size() >= copy.position + copy.bytes.size() &&
         std::ranges::equal(content.subspan(copy.position, copy.bytes.size()), copy.bytes) &&
         disk_.is_readable(copy.path, copy.position, copy.bytes.size());
}

}  // namespace cairn::sweeps
