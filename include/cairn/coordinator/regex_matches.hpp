// SPDX-License-Identifier: Apache-2.0
// The topics that the regular expressions of a shard's groups match. Compiling and matching can
// take seconds, so they run beside the shard, one expression at a time. After a metadata change,
// only the new topics are matched. Owner: GroupCoordinator, which runs run() until it stops.
#pragma once

#include <map>
#include <memory>

#include <cairn/group/consumer/cluster_view.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/disk.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/shard.hpp>

namespace cairn::coordinator {

class RegexMatches {
 public:
  using Names = PersistentMap<std::string, TopicId>;

  RegexMatches(runtime::Clock& clock, runtime::Disk& disk) : clock_(clock), disk_(disk) {}

  runtime::Task<> run();
  void set_topics(Names names, std::int64_t topics_offset);

  /// The latest match, without regard to ACLs. Null until there is one; the call starts the work.
  /// Valid until the caller suspends.
  const Result<group::RegexMatch>* find(const std::string& regex);
  /// Returns once find() has a match of the current topics, or run() has ended.
  runtime::Task<> wait_for(std::string regex);

 private:
  struct Entry {
    std::optional<Result<group::RegexMatch>> match;
    Names names;  // that `match` covers
    Instant kept_until{};
    int waiters = 0;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  Entry& use(const std::string& regex, Duration kept_for);
  bool is_outdated(const Entry& entry, std::int64_t topics_offset) const;
  runtime::Task<> update(const std::string& regex, Entry& entry);

  runtime::Clock& clock_;
  runtime::Disk& disk_;
  Names names_;
  std::int64_t topics_offset_ = 0;
  Entries entries_;
  bool has_ended_ = false;
  runtime::Event changed_, matched_;
};

/// Rewrites what RE2J, which Kafka uses, accepts and this RE2 does not: groups named with
/// `(?<name>`, and nested counted repetitions whose product exceeds 1,000.
std::string in_re2_syntax(std::string_view regex);

}  // namespace cairn::coordinator
