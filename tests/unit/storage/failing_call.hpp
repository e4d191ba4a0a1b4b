// SPDX-License-Identifier: Apache-2.0
// Repeats a scenario once for each of its calls to the disk, and makes that call fail. Owner: a
// test.
#pragma once

#include "damaged_log.hpp"

namespace cairn::storage::testing {

class FailingCall {
 public:
  enum class Kind : std::uint8_t {
    error,       // only this call fails
    no_space,    // the same, among the calls that take space
    kill,        // no call has an effect from this one on
    power_loss,  // a kill after which restart() loses what was not flushed
  };

  FailingCall(int number, Kind kind) : number_(number), kind_(kind) {}

  void arm(Stage& stage) {
    stage.machine().faults().intercepts = std::bind_front(&FailingCall::decide, this);
  }
  static void disarm(Stage& stage) { stage.machine().faults().intercepts = nullptr; }
  template <class T>
  T run(Stage& stage, runtime::Task<T> task) {
    arm(stage);
    T result = stage.run(std::move(task));
    disarm(stage);
    return result;
  }
  void restart(Stage& stage) const {
    is_power_loss() ? stage.crash() : stage.kill();
    stage.boot();
  }

  bool is_power_loss() const { return kind_ == Kind::power_loss; }
  /// Whether an error must take the log directory offline.
  bool is_fatal() const { return kind_ != Kind::no_space; }
  bool has_failed() const { return calls_ > number_; }
  /// The operation and its path, once it has failed.
  const std::string& name() const { return name_; }
  /// For the Stage, so that power losses keep different writes.
  std::uint64_t seed() const { return static_cast<std::uint64_t>(number_) + 1; }

 private:
  world::CallFault decide(std::string_view operation, const std::string& path) {
    constexpr std::string_view take_space[] = {"create", "mkdir", "allocate", "write", "rename"};
    if (kind_ == Kind::no_space && std::ranges::count(take_space, operation) == 0)
      return world::CallFault::none;
    const int number = calls_++;
    if (number == number_) name_ = fmt::format("{} {}", operation, path);
    const bool lasts = kind_ == Kind::kill || kind_ == Kind::power_loss;
    if (lasts ? number < number_ : number != number_) return world::CallFault::none;
    return kind_ == Kind::no_space ? world::CallFault::no_space : world::CallFault::io_error;
  }

  int number_;
  Kind kind_;
  int calls_ = 0;
  std::string name_;
};

/// The last run of each kind has no failure. Stops at the first run that fails the test, and prints
/// its log.
inline void for_each_failing_call(const std::function<void(FailingCall&)>& scenario) {
  using enum FailingCall::Kind;
  for (const FailingCall::Kind kind : {error, no_space, kill, power_loss}) {
    for (int number = 0;; ++number) {
      const damaged::Errors lines(logging::Level::info);
      FailingCall call(number, kind);
      scenario(call);
      ASSERT_FALSE(::testing::Test::HasFailure())
          << "kind " << static_cast<int>(kind) << ", call " << number << ": " << call.name() << '\n'
          << lines.text();
      if (call.has_failed()) continue;
      ASSERT_TRUE(number > 0 || kind == no_space) << "the scenario does not use the disk";
      break;
    }
  }
}

/// The files below `directory` that have `part` in their path.
inline std::vector<std::string> files_with(Stage& stage, const std::string& directory,
                                           std::string_view part) {
  std::vector<std::string> files = stage.machine().files_below(directory);
  std::erase_if(files, [&](const std::string& file) { return !file.contains(part); });
  return files;
}

/// Writes a file and its directory durably.
inline void put_file(Stage& stage, const std::string& path, Bytes content) {
  runtime::Disk& disk = stage.process().disk();
  const std::string directory = runtime::parent_directory(path);
  ASSERT_TRUE(stage.run(disk.create_directory(directory)));
  ASSERT_TRUE(stage.run(disk.sync_directory(runtime::parent_directory(directory))));
  damaged::overwrite(stage, path, std::move(content));
  ASSERT_TRUE(stage.run(disk.sync_directory(directory)));
}

}  // namespace cairn::storage::testing
