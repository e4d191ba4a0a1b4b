// SPDX-License-Identifier: Apache-2.0
// What a twin run does, drawn before either twin starts, so that both get the same events at the
// same times. Node 1 is the only controller. Values.
#pragma once

#include <string>
#include <vector>

#include <cairn/base/random.hpp>
#include <cairn/client/producer.hpp>

#include "node.hpp"

namespace cairn::simulation {

struct TwinTopic {
  std::string name;
  std::int32_t partitions = 1;
  std::int16_t replicas = 1;
  client::Acks acks = client::Acks::all;
  bool is_compacted = false;
};

struct TwinEvent {
  enum class Kind : std::uint8_t { start, stop, kill, drain, create_topic, add_partition, elect };
  Duration at;
  Kind kind = Kind::start;
  int subject = 0;  // a node, or an index of the topics; for a drain, 0 ends it
};

struct TwinPlan {
  int brokers = 4, first_brokers = 1, racks = 0;
  Settings settings = {};
  std::vector<TwinTopic> topics = {};
  std::size_t first_topics = 0;
  std::vector<TwinEvent> events = {};
  bool has_drains = false;

  std::string words() const;
};

TwinPlan draw_twin_plan(Random& random, Duration length);

}  // namespace cairn::simulation
