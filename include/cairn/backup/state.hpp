// SPDX-License-Identifier: Apache-2.0
// What a backup knows of a cluster at a restore point, apart from the records. The order of the
// tables and of each struct's fields() is stored (BACKUP_FORMAT.md), so a new one goes at the end.
// Values; pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/ids.hpp>
#include <cairn/base/internal_topics.hpp>

namespace cairn::backup {

enum class Format : std::uint8_t { one = 1, two = 2 };

using Settings = std::map<std::string, std::string>;
/// Names one copy of a partition. A partition that is copied anew gets another.
using CopyId = std::uint64_t;

struct Topic {
  TopicId id = {};
  std::int32_t partitions = 0;
  std::int16_t replication_factor = 0;
  bool has_settings = false;  // false: they could not be read
  Settings overrides = {};
  Settings effective = {};  // of the keys below
  /// The values of retention_keys before their last change, and when a writer saw that change.
  Settings earlier_retention = {};
  std::int64_t retention_changed = 0;

  /// A change within an hour before a point may be the mistake that its restore is meant to undo.
  bool has_recent_change(std::int64_t time) const {
    return !earlier_retention.empty() && time - retention_changed < 3'600'000;
  }
  auto fields(this auto& self) {
    return std::tie(self.id, self.partitions, self.replication_factor, self.has_settings,
                    self.overrides, self.effective, self.earlier_retention, self.retention_changed);
  }
  bool operator==(const Topic&) const = default;
};

/// Topic keys whose broker defaults decide which records a topic keeps and accepts.
inline constexpr const char* inherited_keys[] = {"cleanup.policy",
                                                 "max.message.bytes",
                                                 "message.timestamp.after.max.ms",
                                                 "message.timestamp.before.max.ms",
                                                 "message.timestamp.type",
                                                 "retention.bytes",
                                                 "retention.ms",
                                                 "segment.bytes",
                                                 "segment.ms"};
inline constexpr const char* retention_keys[] = {"cleanup.policy", "retention.bytes",
                                                 "retention.ms"};
inline constexpr const char* compaction_keys[] = {"delete.retention.ms", "max.compaction.lag.ms",
                                                  "min.cleanable.dirty.ratio",
                                                  "min.compaction.lag.ms"};
inline constexpr const char* tiering_keys[] = {"local.retention.bytes", "local.retention.ms"};

/// How far a partition has been read. Times are in ms since 1970.
struct Copy {
  CopyId id = 0;
  Offset start = {}, end = {};
  Epoch epoch = no_epoch;           // of the last batch
  std::uint32_t last_checksum = 0;  // the CRC of the batch that ends at `end`; 0 if unknown
  /// Compaction has removed records in favour of later ones below this offset.
  Offset exact_from = {};
  std::int64_t begun = 0;
  bool has_caught_up = false;
  std::uint64_t first_pack = 0, next_pack = 0;
  std::map<ProducerId, Offset> open_transactions = {};  // their first offsets
  /// Of all its batches, also those below `start`. Unknown for a copy that began in format 1.
  std::optional<std::uint64_t> bytes = {};
  std::uint64_t first_bytes = 0;      // `bytes` when it had caught up
  bool has_unreported_bytes = false;  // the log is larger than DescribeLogDirs reports
  std::int64_t absent_offsets = 0;    // below `end`, without a record; valid if `bytes` is known
  /// Not 0: it may lack tombstones, because delete.retention.ms was less than this value.
  std::int64_t needed_retention = 0;
  bool was_compacted = false;  // its topic, at some time since it began

  bool may_lack_tombstones() const { return needed_retention != 0 && start < end; }
  auto fields(this auto& self) {
    return std::tie(self.id, self.start, self.end, self.epoch, self.last_checksum, self.exact_from,
                    self.begun, self.has_caught_up, self.first_pack, self.next_pack,
                    self.open_transactions, self.bytes, self.first_bytes, self.has_unreported_bytes,
                    self.absent_offsets, self.needed_retention, self.was_compacted);
  }
  bool operator==(const Copy&) const = default;
};

struct OffsetKey {
  PartitionIndex source = {};            // of __consumer_offsets; -1 if OffsetFetch was used
  ProducerId transaction = no_producer;  // while the commit's transaction is open
  std::string group = {};
  TopicPartition partition = {};

  auto fields(this auto& self) {
    return std::tie(self.source, self.transaction, self.group, self.partition);
  }
  auto operator<=>(const OffsetKey&) const = default;
};

struct GroupOffset {
  Offset offset = {};
  std::string metadata = {};
  TopicId topic_id = {};  // zero if the commit has none
  Offset logged_at = {};

  auto fields(this auto& self) {
    return std::tie(self.offset, self.metadata, self.topic_id, self.logged_at);
  }
  bool operator==(const GroupOffset&) const = default;
};

/// With the protocol's numbers.
struct Acl {
  std::int8_t resource_type = 0, pattern = 0, operation = 0, permission = 0;
  std::string name = {}, principal = {}, host = {};

  auto fields(this auto& self) {
    return std::tie(self.resource_type, self.pattern, self.operation, self.permission, self.name,
                    self.principal, self.host);
  }
  auto operator<=>(const Acl&) const = default;
};

using QuotaEntity = std::map<std::string, std::optional<std::string>>;
using UserKey = std::pair<std::string, std::int8_t>;  // the name and the mechanism

struct Credential {
  std::int32_t iterations = 0;
  Bytes keys = {};  // as in protocol::encode_credential; empty if the source does not return them

  auto fields(this auto& self) { return std::tie(self.iterations, self.keys); }
  bool operator==(const Credential&) const = default;
};

/// Kafka's resource type and name: the defaults of all brokers, or a group.
using ConfigResource = std::pair<std::int8_t, std::string>;

/// The last point that has a deleted topic.
struct LastSeen {
  std::uint64_t point = 0;
  std::int64_t time = 0;

  auto fields(this auto& self) { return std::tie(self.point, self.time); }
  bool operator==(const LastSeen&) const = default;
};

enum class LossKind : std::uint8_t {
  not_copied,  // the source deleted the records before they were copied
  diverged,    // the source has lost or replaced some of the records, which earlier points have
};

/// Records between two offsets that later points lack.
struct Loss {
  TopicPartition partition = {};
  Offset from = {}, to = {};
  std::int64_t time = 0;
  LossKind kind = LossKind::not_copied;
  /// If it has diverged: the last point that has the records, and the last exact one up to that.
  LastSeen last_point = {}, last_exact = {};
  std::uint64_t earlier_losses = 0;  // of its kind, whose rows were removed to bound the table

  auto fields(this auto& self) {
    return std::tie(self.partition, self.from, self.to, self.time, self.kind, self.last_point,
                    self.last_exact, self.earlier_losses);
  }
  bool operator==(const Loss&) const = default;
};
std::string describe(const Loss& loss);

template <template <class, class> class Table>
struct Tables {
  Table<std::string, Topic> topics = {};
  Table<TopicPartition, Copy> copies = {};  // also of __consumer_offsets, which has no packs
  /// From each pack number on, the run of the writer whose packs count.
  Table<std::uint64_t, std::uint64_t> sessions = {};
  Table<OffsetKey, GroupOffset> offsets = {};
  Table<std::pair<std::string, TopicPartition>, Offset> share_starts = {};
  Table<Acl, bool> acls = {};
  Table<QuotaEntity, std::map<std::string, double>> quotas = {};
  Table<UserKey, Credential> users = {};
  Table<ConfigResource, Settings> configs = {};
  Table<std::pair<std::string, TopicId>, LastSeen> deleted_topics = {};
  Table<CopyId, Loss> losses = {};
  /// New copies that grow beside those in `copies`, and replace them when they have caught up.
  Table<TopicPartition, Copy> renewals = {};

  auto fields(this auto& self) {
    return std::tie(self.topics, self.copies, self.sessions, self.offsets, self.share_starts,
                    self.acls, self.quotas, self.users, self.configs, self.deleted_topics,
                    self.losses, self.renewals);
  }
  bool operator==(const Tables&) const = default;
};

template <class Key, class Value>
using Rows = std::map<Key, Value>;
/// A row without a value was removed.
template <class Key, class Value>
using ChangedRows = std::map<Key, std::optional<Value>>;

using State = Tables<Rows>;
using Changes = Tables<ChangedRows>;

Changes difference(const State& before, const State& after);
void apply_changes(const Changes& changes, State& state);
/// Removes the oldest losses beyond each kind's bound, and counts them in the next row. The row of
/// a current copy stays, because it may be the only evidence that the points are inexact.
void trim_losses(State& state);

using internal_topics::offsets_topic;
using internal_topics::shares_topic;
using internal_topics::transactions_topic;

}  // namespace cairn::backup
