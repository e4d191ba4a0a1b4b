// SPDX-License-Identifier: Apache-2.0
// A small backup, and loops over the faults that a command can meet in it. The backup is written
// once, and no test changes it.
// Owner: a test.
#pragma once

#include <gmock/gmock.h>

#include "backup_site.hpp"

namespace cairn::simulation::backup_sweep {

using namespace std::chrono_literals;
using enum RequestFault;
using runtime::Task;
using ::testing::AnyOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

inline constexpr std::uint64_t newest = 7;

struct Backup {
  BackupObjects objects;
  std::string content;  // of the cluster at the newest point
};

inline const Backup& whole_backup() {
  static const Backup backup = [] {
    BackupSite source;
    source.start_node();
    source.write_history();
    EXPECT_EQ(source.back_up().value().header.number, newest);
    return Backup{source.bucket().objects(), source.cluster_content()};
  }();
  return backup;
}

/// `attempt` returns whether its command has reached the step.
inline void for_each_step(std::initializer_list<RequestFault> kinds,
                          const std::function<bool(const RequestFaults&)>& attempt) {
  for (const RequestFault kind : kinds) {
    for (int step = 0; !::testing::Test::HasFailure(); ++step) {
      SCOPED_TRACE(fmt::format("fault {} at request {}", std::to_underlying(kind), step));
      if (!attempt({kind, step})) break;
    }
  }
}

/// A store's failure must not be reported as damage, which tells the operator that data is lost.
template <class T>
void expect_no_false_alarm(const Result<T>& result, const RequestFaults& faults) {
  if (result) return;
  EXPECT_FALSE(backup_client::is_damage(result.error())) << result.error().message();
  EXPECT_NE(faults.kind, lost_response) << result.error().message();
}

inline void expect_intact(BackupSite& site) {
  const backup_client::Verification found = site.verify().value();
  EXPECT_TRUE(found.is_newest_good);
  EXPECT_THAT(found.problems, IsEmpty());
}

inline bool claims_all(const backup::Point& point) {
  return point.header.kind == backup::PointKind::exact && point.header.omissions.empty();
}

/// Each object is missing, has a changed byte, or has the content of its predecessor.
inline void for_each_damage(const std::function<void(const BackupObjects&)>& attempt) {
  const BackupObjects& whole = whole_backup().objects;
  for (auto object = std::next(whole.begin()); object != whole.end(); ++object) {
    if (object->first.starts_with("clusters/")) continue;
    for (const std::string_view damage : {"missing", "corrupt", "misplaced"}) {
      SCOPED_TRACE(fmt::format("{} is {}", object->first, damage));
      BackupObjects objects = whole;
      if (damage == "missing") objects.erase(object->first);
      if (damage == "corrupt") objects[object->first].back() ^= std::byte{1};
      if (damage == "misplaced") objects[object->first] = std::prev(object)->second;
      attempt(objects);
    }
  }
}

/// Runs a continuous writer, and stops it after that time.
inline Task<Result<>> write_for(BackupCommand& command, Duration time,
                                backup_client::WriterOptions options) {
  const auto stop = std::make_shared<runtime::Latch>();
  const auto stop_later = [](runtime::Clock& clock, Duration after, auto latch) -> Task<> {
    co_await clock.sleep_for(after);
    latch->set();
  };
  command.process().shard().tasks().spawn(stop_later(command.process().clock(), time, stop));
  co_return co_await write_backup(command.repository(), command.clients(), options, *stop);
}

}  // namespace cairn::simulation::backup_sweep
