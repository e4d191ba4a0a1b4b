// SPDX-License-Identifier: Apache-2.0
// A transaction that is open on a partition, and how it can end. survey/transaction_search.hpp
// finds them. Values. Owner: the caller.
#pragma once

#include <cairn/client/transaction_description.hpp>

namespace cairn::diagnosis {

/// A producer's open transaction, as one partition has it.
struct OpenTransaction {
  enum class Fate : std::uint8_t {
    awaited,  // its coordinator will end it
    overdue,  // timed out, but its coordinator has not ended it
    hanging,  // no coordinator has it open, so it never ends
    unknown,  // a coordinator that might know it is unavailable
  };

  bool needs_operator() const { return fate == Fate::overdue || fate == Fate::hanging; }

  TopicPartition partition;
  client::ActiveProducer producer;
  /// The transaction with this producer ID, if a coordinator knows one.
  std::optional<client::TransactionDescription> owner;
  Fate fate = Fate::unknown;
  /// How to end a hanging transaction. It may have been committed, and its marker lost.
  machine::Outcome outcome = machine::Outcome::abort;
};

/// The rest of a sentence: which producer left it open, since when, and why it does not end.
std::string describe_open(const OpenTransaction& open);
/// The command that ends it.
std::string command_to_end(const OpenTransaction& open);

}  // namespace cairn::diagnosis
