// SPDX-License-Identifier: Apache-2.0
// The commands below `cairn topic` that have files of their own, and what they share.
// Owner: add_topic().
#pragma once

#include <cairn/config/option.hpp>
#include <cairn/diagnosis/facts.hpp>

#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {

void add_topic_describe(CLI::App& topic, Program& program);
void add_topic_protect(CLI::App& topic, Program& program);
void add_topic_trim(CLI::App& topic, Program& program);

/// Of one partition or of a topic. Each is absent unless it is known for all its partitions.
struct LogFigures {
  std::optional<std::int64_t> records = 0;  // offsets, also those of markers and compacted records
  std::optional<std::int64_t> size = 0;     // of one replica

  void add(const diagnosis::LogFacts* log);
  std::string records_text() const;
  std::string size_text() const;
  /// Adds the fields records and size_bytes.
  void write(Json& json) const;
};
/// Warns of the figures that a broker has not reported.
runtime::Task<diagnosis::Facts> query_logs(client::Admin& admin,
                                           std::vector<client::TopicMetadata> topics);

/// The broker's message. After INVALID_CONFIG, it is followed by what to type instead.
std::string with_advice(const client::Answered& answer, config::Scope scope,
                        const client::Configs& configs);

/// The entries of cairn.protected.topics; nothing if they are unknown.
using ProtectedTopics = std::optional<std::vector<std::string>>;
/// Adds the fields protected and protected_by.
void write_protection(Json& json, const ProtectedTopics& entries, std::string_view topic);

/// Adds the keys of --unset. Prints a refusal and returns false if one of them is also set.
bool add_removals(client::Configs& changes, config::Scope scope,
                  const std::vector<std::string>& keys);

}  // namespace cairn::cli
