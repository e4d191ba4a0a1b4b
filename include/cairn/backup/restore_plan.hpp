// SPDX-License-Identifier: Apache-2.0
// What a restore creates and sets, decided before it changes anything. Invariant: a plan overwrites
// no topic, and continues only an import of the same point. Pure.
#pragma once

#include <set>

#include <cairn/backup/point.hpp>
#include <cairn/backup/selection.hpp>
#include <cairn/base/time.hpp>

namespace cairn::backup {

struct RestoreRequest {
  Selection selection = {};
  std::string new_name = {};  // of the only selected topic
  std::optional<std::int64_t> at = {};
  std::string at_text = {};  // as typed, because a relative time moves between two runs
  std::optional<std::uint64_t> point = {};
  bool takes_inexact = false;
  bool skips_existing = false, skips_active_groups = false, allows_expired = false;
  bool extends_retention = false, skips_space_check = false;
  bool changes_used_cluster = false;  // adds settings, ACLs, quotas and users beside other topics
  std::int64_t advance = 0;
  std::optional<std::int16_t> replication_factor = {};
  Settings overrides = {};

  /// Only then are ACLs, quotas, users and cluster-wide settings restored.
  bool is_of_whole_cluster() const { return selection.included.empty(); }
};

/// The value of cairn.import, by which a later run finds the restore that it continues.
struct ImportMark {
  std::string cluster_id = {}, topic = {};
  std::uint64_t point = 0;
  std::int64_t advance = 0;
  std::uint32_t at_checksum = 0, options_checksum = 0;

  std::string text() const;
  static std::optional<ImportMark> parse(std::string_view text);
};

struct TargetFacts {
  std::map<std::string, std::string> topics = {};  // with their values of cairn.import
  std::set<std::string> active_groups = {};
  std::vector<std::string> other_topics = {};  // that the request does not select
  int brokers = 0;
};

struct PlannedTopic {
  std::string source = {}, target = {};
  std::int32_t partitions = 0;
  std::int16_t replication_factor = 0;
  Settings settings = {};   // with cairn.import
  Settings inherited = {};  // set as well where the target's default differs
  bool exists = false;      // from an interrupted run

  /// Empty if the target's default applies.
  std::string setting(const std::string& key) const;
  /// Whether its closed segments go to remote storage.
  bool is_uploaded() const;
};

using OffsetsByGroup = std::map<std::string, std::map<TopicPartition, GroupOffset>>;

struct RestorePlan {
  std::vector<PlannedTopic> topics = {};
  OffsetsByGroup groups = {}, share_groups = {};
  std::vector<std::string> additions = {};  // the settings, ACLs, quotas and users, in words
  std::vector<std::string> notes = {};
  std::vector<std::string> unrestored = {};  // each makes the result incomplete
};

/// The point of the interrupted restore that this request continues, if there is one.
std::optional<std::uint64_t> resumed_point(const RestoreRequest& request, const TargetFacts& target,
                                           std::string_view cluster_id);
/// The point that --point names, or that of the interrupted restore. Fails if it is not `kept`.
Result<std::optional<std::uint64_t>> fixed_point(const RestoreRequest& request,
                                                 const TargetFacts& target,
                                                 std::string_view cluster_id,
                                                 const std::set<std::uint64_t>& kept);
/// Fails if --point names an inexact point without --inexact.
Result<> check_fixed_point(const RestoreRequest& request, const PointHeader& header);
/// If the request names one topic and `point` lacks it: the last point that has it. Fails if the
/// points from `oldest` on have several topics of that name, and the request has no time.
Result<std::optional<std::uint64_t>> point_before_deletion(const RestoreRequest& request,
                                                           const Point& point,
                                                           std::uint64_t oldest);
/// The point to restore, given the newest that the request allows.
Result<std::uint64_t> usable_point(const RestoreRequest& request, const PointHeader& newest);

struct ChosenPoint {
  std::uint64_t number = 0;
  std::vector<std::string> notes = {};
};
enum class PointLimit : std::uint8_t { time, deletion };
/// The same, where the request's time or the deletion of its topic makes `newest` the limit.
Result<ChosenPoint> choose_point(const RestoreRequest& request, const PointHeader& newest,
                                 PointLimit limit);

/// Why the target has rejected a topic.
struct Rejection {
  ErrorCode code = ErrorCode::none;
  std::string message = {};
  /// Whether it also rejects a topic that has only cairn.import, or only remote.storage.enable.
  bool rejects_imports = false, rejects_tiering = false;
};
Error explain_rejection(const PlannedTopic& topic, const Rejection& rejection);

Result<RestorePlan> plan_restore(const RestoreRequest& request, const Point& point,
                                 const TargetFacts& target);
/// Fails if the plan's additions would apply to topics that the target has already.
Result<> check_additions(const RestoreRequest& request, const RestorePlan& plan,
                         const TargetFacts& target);
/// Finds the topics whose records retention would delete as soon as they are restored, and raises
/// their retention on request. Otherwise it fails if that is a substantial part of what had not
/// expired at the point. `oldest` has the lowest timestamp of each source topic.
Result<> plan_retention(const RestoreRequest& request, const Point& point, RestorePlan& plan,
                        const std::map<std::string, std::int64_t>& oldest, WallTime now);
/// Fails if a limit that was lowered shortly before the point would delete restored records.
Result<> check_lowered_retention(const RestoreRequest& request, const Point& point,
                                 const RestorePlan& plan,
                                 const std::map<std::string, std::int64_t>& oldest,
                                 const std::map<TopicPartition, std::int64_t>& sizes, WallTime now);
/// Notes the topics that exceed retention.bytes.
void note_oversized(RestorePlan& plan, const std::map<TopicPartition, std::int64_t>& sizes);
/// False for the state of a cluster, as opposed to an operator's choice.
bool is_portable_setting(std::string_view key);

}  // namespace cairn::backup
