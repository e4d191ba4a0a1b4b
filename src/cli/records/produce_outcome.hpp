// SPDX-License-Identifier: Apache-2.0
// What `cairn produce` reports at its end: how long records waited, and which did not arrive.
// Values. Owner: the command.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/result.hpp>
#include <cairn/base/time.hpp>

namespace cairn::cli {

/// When records were acknowledged, and how long each of them waited for that.
class Waits {
 public:
  void note(Instant sent, Instant settled) {
    longest_wait_ = std::max(longest_wait_, settled - sent);
    if (instants_.empty() || instants_.back() != settled) instants_.push_back(settled);
  }
  std::string text() {
    std::ranges::sort(instants_);
    Duration pause{};
    for (std::size_t i = 1; i < instants_.size(); i++) {
      pause = std::max(pause, instants_[i] - instants_[i - 1]);
    }
    const auto ms = [](Duration time) {
      return std::chrono::duration<double, std::milli>(time).count();
    };
    return fmt::format(
        "longest gap between acknowledgements: {:.0f} ms; highest latency of a record: {:.0f} ms",
        ms(pause), ms(longest_wait_));
  }

 private:
  std::vector<Instant> instants_;
  Duration longest_wait_{};
};

/// Records that did not arrive, and why the first of them did not.
struct Missed {
  std::uint64_t records = 0;
  std::uint64_t first = 0;    // its number, from 1
  std::uint64_t invalid = 0;  // the first for which a broker has rejected a batch; 0 if none
  std::optional<Error> why;
  const char* advice = "";

  /// `too_large`: what lets larger records through.
  void add(const Error& error, std::uint64_t number, const char* too_large) {
    records++;
    if (why) return;
    why = error;
    first = number;
    if (error.code == ErrorCode::message_too_large) advice = too_large;
    // A producer gets its ID only if it may write to some topic.
    if (error.code == ErrorCode::cluster_authorization_failed)
      advice = "; the user needs Write on the topic";
  }
  void blame(const Error& error, std::uint64_t number) {
    if (invalid != 0) return;
    invalid = number;
    why = error;
    advice = "";
  }
  std::string where() const {
    if (records == 1) return fmt::format("line {}", first);
    if (invalid == 0) return fmt::format("first at line {}", first);
    return fmt::format("line {} is invalid; a broker rejects the whole batch of such a record",
                       invalid);
  }
  void print(std::uint64_t of, const char* what) const {
    if (records == 0) return;
    fmt::print(stderr, "cairn: {} of {} records were {}: {}: {}{} ({})\n", records, of, what,
               to_string(required(why).code), required(why).message(), advice, where());
  }
};

}  // namespace cairn::cli
