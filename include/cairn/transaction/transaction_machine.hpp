// SPDX-License-Identifier: Apache-2.0
// The transaction coordinator of one partition of `__transaction_state`, as a value: no clock, no
// I/O. Durable state (the last record of each transactional id) changes only in apply(). Soft state
// is the requests that wait for the end of a transaction, the partitions that wait for markers, and
// the start of each open transaction on the monotonic clock.
// Owned by the coordinator module's actor.
//
// Responses are Kafka's (KIP-98, 360, 890), with two differences that lower latency. A request that
// arrives while a transaction's markers are being written waits for them, where Kafka returns
// CONCURRENT_TRANSACTIONS. Likewise, a new owner waits for its predecessor's transaction to end.
#pragma once

#include <deque>
#include <map>

#include <cairn/machine/deadlines.hpp>
#include <cairn/machine/state_machine.hpp>
#include <cairn/protocol/messages/describe_transactions.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/transaction/requests.hpp>

namespace cairn::transaction {

using machine::Now, machine::RequestId, machine::When;

struct Rules {
  Milliseconds id_expiration{std::chrono::days(7)};
  Milliseconds expiry_interval{std::chrono::hours(1)};
  std::int16_t level = 2;  // the finalized transaction.version
};

/// A decided transaction, whose record is committed: each partition is to get the marker.
struct Decided {
  std::string id;
  machine::Marker marker;  // without the coordinator's epoch
  Partitions partitions;
  Offset decided_at;  // distinguishes transactions of the same ID
};

class TransactionMachine {
 public:
  using Reply = transaction::Reply;
  using Decision = machine::Decision<Reply>;

  explicit TransactionMachine(const Rules& rules) : rules_(rules) {}

  // ---- durable state
  Result<> apply(BytesView key, std::optional<BytesView> value, machine::Place at);
  std::vector<Decided> committed(Offset end, Now now);
  const std::map<std::string, Transaction, std::less<>>& transactions() const { return durable_; }

  // ---- inputs
  Decision loaded(Now now);
  /// `timeout` limits the wait for the markers of the previous transaction.
  Decision submit(RequestId id, const std::string& transactional_id, Request request, Now now,
                  Duration timeout);
  /// Reports that these partitions of a Decided have their markers, or no longer exist.
  Decision marked(const std::string& transactional_id, Offset decided_at,
                  const std::vector<TopicPartition>& partitions, Now now);
  void configure(const Rules& rules) { rules_ = rules; }
  Decision expire(Now now);
  std::optional<Instant> next_deadline() const { return deadlines_.earliest(); }
  Decision refused(const Decision& decision, ErrorCode why, Now now);

  // ---- queries
  protocol::DescribeTransactionsResponse::TransactionState describe(const std::string& id) const;
  /// The caller applies the request's ID pattern.
  std::vector<protocol::ListTransactionsResponse::TransactionState> list(
      const protocol::ListTransactionsRequest& request, Now now) const;

 private:
  struct Waiting {
    RequestId id;
    Request request;
    Instant deadline;
  };
  /// The soft state of an ID with work in progress.
  struct Live {
    std::vector<Waiting> waiting;
    std::optional<Partitions> unmarked;  // once the decision is committed
    Instant not_before{};                // retry time after a failed append
  };
  struct Context {
    RequestId id;
    const std::string& transactional_id;
    const Transaction* known;  // null: the ID is new or has expired
    Now now;
  };

  const Transaction* find(std::string_view id) const;
  /// Returns false if the request must wait for the previous transaction to end.
  bool try_respond(Decision& out, const Context& context, Request& request) const;
  bool decide(Decision& out, const Context& context, InitProducerId& request) const;
  bool decide(Decision& out, const Context& context, const AddPartitions& request) const;
  bool decide(Decision& out, const Context& context, const Verify& request) const;
  bool decide(Decision& out, const Context& context, const End& request) const;
  bool repeat_end(Decision& out, const Context& context, const End& request) const;
  void end(Decision& out, const Context& context, const End& request) const;
  void renew(Decision& out, const Context& context, const InitProducerId& request) const;
  void change_producer(Decision& out, const Context& context, Transaction next,
                       const std::optional<ProducerId>& fresh) const;
  void grant(Decision& out, const Context& context, Transaction next) const;
  void write(Decision& out, const Context& context, Transaction next) const;
  void abort_for(Decision& out, const Context& context, ProducerEpoch epoch_before) const;
  void complete(Decision& out, const Context& context) const;
  void give_up(Decision& out, Live& live, Now now) const;
  void sweep(Decision& out, Now now);
  Instant time_limit(const std::string& id, const Transaction& ongoing) const;
  void reschedule(const std::string& id);

  Rules rules_;
  std::map<std::string, Transaction, std::less<>> durable_;
  std::map<std::string, Live, std::less<>> live_;
  std::map<std::string, Instant, std::less<>> opened_;    // of each transaction that is not over
  std::deque<std::pair<Offset, std::string>> decisions_;  // not committed yet, in order of the log
  machine::Deadlines<std::string> deadlines_;             // by transactional id; "": the sweep
  std::optional<std::string> sweep_cursor_;
  Now now_{};  // of the last input
  bool loaded_ = false;
};

}  // namespace cairn::transaction
