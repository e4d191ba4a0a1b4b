// SPDX-License-Identifier: Apache-2.0
// A transaction that is open on a partition, and what must end it. survey/transaction_search.hpp
// finds them. Values. Owner: the caller.
#pragma once

#include <cairn/client/transaction_description.hpp>

namespace cairn::diagnosis {

/// A producer's open transaction, as one partition has it.
struct OpenTransaction {
  enum class Fate : std::uint8_t {
    awaited,  // its coordinator ends it
    overdue,  // its coordinator should have ended it: its time-out is over
    hanging,  // no coordinator knows it as open: nobody ends it
    unknown,  // a coordinator that might know it does not answer
  };

  bool needs_operator() const { return fate == Fate::overdue || fate == Fate::hanging; }

  TopicPartition partition;
  client::ActiveProducer producer;
  /// Of the transactional id that has this producer id, if a coordinator knows one.
  std::optional<client::TransactionDescription> owner;
  Fate fate = Fate::unknown;
  /// How one that hangs is to end: its coordinator may have committed it, and the marker is lost.
  machine::Outcome outcome = machine::Outcome::abort;
};

/// Who has left it, since when, and why that does not end: the rest of a sentence.
std::string describe_open(const OpenTransaction& open);
/// The command that ends it.
std::string command_to_end(const OpenTransaction& open);

}  // namespace cairn::diagnosis
