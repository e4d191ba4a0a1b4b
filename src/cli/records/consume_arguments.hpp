// SPDX-License-Identifier: Apache-2.0
// What `cairn consume` is told, and what that comes to. Every mistake is found here, before a
// broker is asked. Owner: the command.
#pragma once

#include <expected>
#include <functional>

#include <CLI/CLI.hpp>

#include <cairn/client/share_consumer.hpp>

#include "filters.hpp"
#include "format.hpp"
#include "forms.hpp"
#include "positions.hpp"

namespace cairn::cli {

enum class CommitWhen : std::uint8_t { never, before_output, after_output };

struct ConsumePlan {
  /// Appends a record as it is to be printed.
  using Print = std::function<void(std::string& to, const client::PolledRecords& among,
                                   const record::RecordView& record)>;

  StartPoint start;
  std::optional<StartPoint> until;  // with exit_at_end: an earlier end
  Print print;
  /// Runs before records are printed; may be empty.
  std::function<runtime::Task<Result<>>(const client::PolledRecords&)> prepare;
  /// Whether a prepared record is printed; empty if all are.
  std::function<bool(const client::PolledRecords& among, const record::RecordView& record)> matches;
  RecordFilters filters;
  std::string pattern;  // of whole names (RE2); empty: the topics are named
  CommitWhen commit = CommitWhen::never;
  client::ConsumerOptions options;
  std::optional<Duration> idle_limit;  // end when no record has come for so long
  bool checks_completeness = false;    // Kafka's tools do not
  client::Acknowledge acknowledge = client::Acknowledge::accept;  // in a share group
};

struct ConsumeArguments {
  std::vector<std::string> topics;
  bool regex = false;
  std::vector<std::int32_t> partitions;
  std::string start = "beginning";
  std::optional<std::string> until;
  FilterArguments filters;
  bool exit_at_end = false;
  std::optional<std::uint64_t> count;
  std::optional<double> idle_seconds;
  std::string format = "%s\\n";
  std::string registry_url;
  Forms forms;
  std::string isolation = "uncommitted";
  std::string group;
  std::optional<std::string> instance_id;
  std::string group_protocol = "classic";
  std::vector<std::string> assignors;
  std::string commit = "after";
  double session_seconds = 45;
  std::string share;
  std::string acknowledge = "accept";

  bool has_end() const { return exit_at_end || count || idle_seconds; }
  void declare(CLI::App& command);
  /// Else why they make no sense.
  std::expected<ConsumePlan, std::string> plan(WallTime now = {}) const;
};

}  // namespace cairn::cli
