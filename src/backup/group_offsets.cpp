// SPDX-License-Identifier: Apache-2.0
#include "group_offsets.hpp"

#include <cairn/backup/heartbeat.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/group/records.hpp>
#include <cairn/record/control.hpp>

namespace cairn::backup {
namespace {

/// Of two commits, the later record wins, whichever transaction ends first.
void end_offset_commits(PartitionIndex source, ProducerId producer, record::ControlType outcome,
                        OffsetRows& rows) {
  auto row = rows.lower_bound({source, producer});
  while (row != rows.end() && row->first.source == source && row->first.transaction == producer) {
    if (outcome == record::ControlType::commit) {
      OffsetKey key = row->first;
      key.transaction = no_producer;
      GroupOffset& committed = rows.try_emplace(std::move(key), row->second).first->second;
      if (committed.logged_at < row->second.logged_at) committed = row->second;
    }
    row = rows.erase(row);
  }
}

/// A tombstone also removes the commits of open transactions, as in a coordinator.
void delete_offset(OffsetKey key, OffsetRows& rows) {
  const PartitionIndex source = key.source;
  key.transaction = no_producer;
  while (true) {
    rows.erase(key);
    const auto next = rows.lower_bound({source, key.transaction + 1});
    if (next == rows.end() || next->first.source != source) return;
    key.transaction = next->first.transaction;
  }
}

Result<> replay_offset(OffsetKey key, const record::RecordView& one, OffsetRows& rows) {
  constexpr std::int16_t last_offset_commit_type = 1;
  if (!one.key || one.key->size() < 2) return {};
  if (load_big_endian<std::int16_t>(one.key->data()) > last_offset_commit_type) return {};
  TRY(const group::ParsedRecord parsed, group::parse_record(*one.key, one.value));
  const auto* commit = std::get_if<group::OffsetCommitted>(&parsed);
  if (commit == nullptr) return {};
  if (is_heartbeat_group(commit->group) && commit->offset &&
      Heartbeat::parse(commit->offset->metadata))
    return {};
  key.group = commit->group;
  key.partition = commit->partition;
  if (commit->offset) {
    rows[key] = {commit->offset->offset, commit->offset->metadata, commit->offset->topic_id,
                 one.offset};
    if (commit->offset->offset >= Offset(0)) return {};
  }
  delete_offset(std::move(key), rows);
  return {};
}

}  // namespace

Result<> replay_offsets(PartitionIndex source, const record::BatchView& batch, OffsetRows& rows) {
  if (batch.is_control()) {
    if (const auto marker = record::parse_marker_batch(batch); marker && batch.has_producer())
      end_offset_commits(source, batch.producer_id(), marker->type, rows);
    return {};
  }
  const bool is_pending = batch.is_transactional() && !MUTANT("B6");
  const OffsetKey key{source, is_pending ? batch.producer_id() : no_producer};
  TRY(record::RecordReader reader,
      record::RecordReader::open(batch, record::DecompressionLimit::stored()));
  while (const auto one = reader.next()) {
    TRY(replay_offset(key, *one, rows));
  }
  return reader.status();
}

void forget_offsets(PartitionIndex source, OffsetRows& rows) {
  rows.erase(rows.lower_bound({source}), rows.lower_bound({source + 1}));
}

}  // namespace cairn::backup
