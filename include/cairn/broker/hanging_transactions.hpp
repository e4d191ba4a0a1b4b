// SPDX-License-Identifier: Apache-2.0
// Ends hanging transactions, which block the consumers of partitions led by this broker and which
// no coordinator will end (transaction/hanging.hpp). Kafka leaves them to an administrator. It
// periodically queries all coordinators, and writes a marker only if every one has responded.
// Owner: Broker.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include <cairn/base/ids.hpp>
#include <cairn/base/metrics.hpp>
#include <cairn/base/time.hpp>
#include <cairn/metadata/image.hpp>
#include <cairn/runtime/task.hpp>
#include <cairn/transaction/hanging.hpp>

namespace cairn::broker {

class Broker;

class HangingTransactions {
 public:
  explicit HangingTransactions(Metrics& metrics);

  /// Runs until its task is cancelled.
  runtime::Task<> watch(Broker& broker);

 private:
  struct Open {
    TopicPartition partition;
    ProducerId producer;
    Offset first_offset;

    auto operator<=>(const Open&) const = default;
  };
  struct Seen {
    Instant since;  // by the broker's clock, because producers choose record timestamps
    ProducerEpoch epoch;
    std::int32_t coordinator_epoch;
  };
  using Late = std::pair<Open, Seen>;

  std::vector<Late> look(Broker& broker);
  runtime::Task<> end(Broker& broker, Late late);

  std::map<Open, Seen> open_;
  std::size_t late_ =
      0;  // open for longer than transaction.max.timeout.ms and the time to end them
  Counter& ended_;
};

}  // namespace cairn::broker
