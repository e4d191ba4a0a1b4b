// SPDX-License-Identifier: Apache-2.0
// Brokers that died a moment ago, as clients are to see them. Kafka goes on listing a dead broker
// until its session ends; here it is fenced long before. Clients need it a little longer:
// librdkafka takes a broker that is listed no more from its partitions, though their new leader
// stands in the same answer, and looks for another one a second later; where no broker is listed it
// may never ask anybody again. Whoever said that it would stop is not listed any longer than by
// Kafka. Owner: Broker.
#pragma once

#include <map>
#include <string_view>

#include <cairn/base/time.hpp>
#include <cairn/metadata/image.hpp>

namespace cairn::broker {

class Departures {
 public:
  /// `session`: how long Kafka lists who is silent, broker.session.timeout.ms.
  explicit Departures(Duration session) : session_(session) {}

  /// Every image, in order, and the one before.
  void publish(const metadata::Image& before, const metadata::Image& image, Instant now);
  /// Java's AdminClient sends its metadata requests to any listed broker and waits for a dead one.
  static bool are_listed_for(std::string_view software) { return software != "apache-kafka-java"; }
  /// Fenced, and yet to be named to clients.
  bool is_listed(BrokerId id, Instant now) const;

 private:
  Duration session_;
  std::map<BrokerId, Instant> fenced_;  // since when
};

}  // namespace cairn::broker
