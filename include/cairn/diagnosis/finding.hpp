// SPDX-License-Identifier: Apache-2.0
// Turns facts into findings: a symptom, its cause, the evidence and the next command. Invariants: a
// healthy cluster yields no finding, and a cause that the facts do not prove begins with "unknown".
// Pure. Owner: the caller.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <cairn/base/json.hpp>
#include <cairn/diagnosis/codes.hpp>
#include <cairn/diagnosis/facts.hpp>

namespace cairn::diagnosis {

struct Subject {
  enum class Kind : std::uint8_t { cluster, broker, topic, partition, group, client };

  /// `name` is a broker ID, a topic, TOPIC-INDEX, a group ID, or a client's ID, user or address.
  static Result<Subject> parse(std::string_view kind, std::string name);
  /// Of a topic or a partition.
  std::string_view topic() const;

  Kind kind = Kind::cluster;
  std::string name = {};

  auto operator<=>(const Subject&) const = default;
};
std::string_view to_string(Subject::Kind kind);

/// A command that deletes or skips something. It follows one that only shows what that is.
struct LaterStep {
  std::string purpose, command;
};

struct RecordPlace {
  TopicPartition partition;
  Offset offset;
};

struct Finding {
  Code code = Code::no_controller;
  Subject subject = {};
  std::string summary = {};
  std::string cause = {};
  std::vector<std::string> evidence = {};
  std::optional<WallTime> since = {};
  std::string next_command = {};      // never a destructive one
  std::vector<Subject> related = {};  // other subjects for which it is an explanation
  std::vector<LaterStep> later = {};
  std::optional<RecordPlace> record = {};  // on which a group is stuck
};

struct Question {
  Subject subject = {};
  /// How long a group, a rebalance or a transaction must make no progress to be a finding.
  Duration stalled_after = std::chrono::seconds(60);
  /// Other subjects whose details a survey collects, for later questions about the same facts.
  std::vector<Subject> others = {};

  /// The names of the topics, or of the groups, among all its subjects.
  std::vector<std::string> topics() const;
  std::vector<std::string> groups() const;
};

/// The findings that concern the subject, in the order of their codes.
std::vector<Finding> diagnose(const Facts& facts, const Question& question);

/// Sentences that explain the subject even if nothing is wrong: what retention and compaction do
/// to a topic, when a group will have caught up, and what a client does.
std::vector<std::string> notes_on(const Facts& facts, const Question& question);

/// The groups and topics whose details diagnose() needs, the most important first. The details of
/// the groups decide which topics those are.
std::vector<std::string> groups_to_examine(const Facts& facts, const Question& question);
std::vector<std::string> topics_to_examine(const Facts& facts, const Question& question);
/// Whether a finding above info may be missed without the details. Otherwise they only explain one.
bool depends_on_details(const Facts& facts, const GroupFacts& group, const Question& question);
bool depends_on_details(const Facts& facts, const client::TopicMetadata& topic);
/// Whether a second survey could give a better result.
bool needs_rates(const Facts& facts, const Question& question);
/// Whether diagnose() needs the brokers' connections.
bool needs_connections(const Facts& facts, const Question& question);

/// The Diagnosis object of the console's API, with at most `most` findings.
void write_diagnosis(Json& json, const std::vector<Finding>& findings, const Facts& facts,
                     std::size_t most, const std::vector<std::string>& notes = {});

}  // namespace cairn::diagnosis
