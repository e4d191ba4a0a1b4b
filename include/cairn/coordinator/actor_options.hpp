// SPDX-License-Identifier: Apache-2.0
// What an actor is told of its partition and its limits when it is made. A value; the facade fills
// it from the configuration.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include <cairn/base/ids.hpp>
#include <cairn/base/time.hpp>
#include <cairn/machine/decision.hpp>
#include <cairn/record/batch.hpp>
#include <cairn/runtime/clock.hpp>
#include <cairn/runtime/event.hpp>

namespace cairn::coordinator {

/// A load that failed is tried again after load_pause, then after twice as long each time.
inline constexpr Duration longest_load_pause = std::chrono::minutes(1);

struct ActorOptions {
  TopicPartition partition;
  Epoch epoch;
  std::size_t load_bytes = std::size_t{5} << 20;  // offsets.load.buffer.size
  /// Of those who share it one loads at a time.
  std::shared_ptr<runtime::Turn> load_turn = std::make_shared<runtime::Turn>();
  Duration load_pause = std::chrono::seconds(1);
  Duration commit_timeout{};                  // offsets.commit.timeout.ms
  record::Codec codec = record::Codec::none;  // offsets.topic.compression.codec
  /// Called after each change with the machine's earliest deadline.
  std::function<void(Instant)> deadline_moved = [](Instant) {};
  std::function<machine::Now(const runtime::Clock&)> read_time = [](const runtime::Clock& clock) {
    return machine::Now{clock.now(), clock.wall()};
  };
};

}  // namespace cairn::coordinator
