// SPDX-License-Identifier: Apache-2.0
#include "transaction_checkers.hpp"

#include <algorithm>
#include <set>
#include <unordered_map>

namespace cairn::simulation {
namespace {

using Violations = std::vector<Violation>;

/// A write and its transaction.
struct Source {
  std::size_t attempt = 0;
  std::size_t write = 0;
};

/// The history, and which of its transactions took effect.
class Judgement {
 public:
  explicit Judgement(const TransactionHistory& history) : history_(history) {
    for (std::size_t i = 0; i < history.attempts.size(); ++i) {
      const auto& writes = history.attempts[i].writes;
      for (std::size_t k = 0; k < writes.size(); ++k) sources_[writes[k].value] = {i, k};
    }
    for (const auto& [partition, log] : history.committed) {
      for (const auto& [offset, value] : log) {
        if (const Source* source = find(value)) visible_[source->attempt].insert(source->write);
      }
    }
  }

  Violations all() {
    offsets_hold_one_value();
    nothing_undecided_is_read();
    all_or_nothing();
    stored_once();
    in_order();
    nothing_skipped();
    copies_agree_with_offsets();
    fenced_owners_commit_nothing();
    no_cycles();
    return std::move(broken_);
  }

 private:
  const Source* find(std::string_view value) const {
    const auto found = sources_.find(value);
    return found == sources_.end() ? nullptr : &found->second;
  }
  const TransactionAttempt& of(const Source& source) const {
    return history_.attempts[source.attempt];
  }
  bool took_effect(std::size_t attempt) const {
    const Fate fate = history_.attempts[attempt].fate;
    return fate == Fate::committed || (fate == Fate::unknown && visible_.contains(attempt));
  }
  template <class... Args>
  void broke(std::string_view invariant, fmt::format_string<Args...> words, Args&&... args) {
    if (broken_.size() < 200) {
      broken_.push_back({invariant, fmt::format(words, std::forward<Args>(args)...)});
    }
  }

  /// I3, for acknowledgements and readers of either isolation.
  void offsets_hold_one_value() {
    std::map<TopicPartition, std::map<Offset, std::string_view>> seen;
    const auto note = [&](const TopicPartition& at, Offset offset, std::string_view value) {
      const auto [known, fresh] = seen[at].emplace(offset, value);
      if (!fresh && known->second != value) {
        broke("I3", "{} of {} was {} and is {}", offset, at, known->second, value);
      }
    };
    for (const TransactionAttempt& attempt : history_.attempts) {
      for (const TransactionalWrite& write : attempt.writes) {
        if (write.offset != no_offset) note(write.to, write.offset, write.value);
      }
    }
    for (const Polled& one : history_.polled) note(one.from, one.offset, one.value);
    for (const auto* logs : {&history_.committed, &history_.uncommitted}) {
      for (const auto& [partition, log] : *logs) {
        for (const auto& [offset, value] : log) note(partition, offset, value);
      }
    }
  }

  /// I8: a read_committed consumer receives only records that were committed before and that
  /// remain.
  void nothing_undecided_is_read() {
    for (const Polled& one : history_.polled) {
      const Source* source = find(one.value);
      if (source == nullptr) {
        broke("I2", "{} at {} of {} was never sent", one.value, one.offset, one.from);
        continue;
      }
      const std::uint64_t decided = of(*source).commit_invoked;
      if (of(*source).fate != Fate::aborted && (decided == 0 || decided > one.step)) {
        broke("I8", "{} of {} was read before its commit", one.value, one.from);
      }
      const auto log = history_.committed.find(one.from);
      if (log != history_.committed.end() && !log->second.contains(one.offset)) {
        broke("I11", "{} at {} of {} was read as committed, and is not", one.value, one.offset,
              one.from);
      }
    }
  }

  /// I11: in the end, all records of a transaction are readable, or none.
  void all_or_nothing() {
    for (std::size_t i = 0; i < history_.attempts.size(); ++i) {
      const TransactionAttempt& attempt = history_.attempts[i];
      const auto found = visible_.find(i);
      const std::size_t seen = found == visible_.end() ? 0 : found->second.size();
      const std::size_t all = attempt.writes.size();
      if (all == 0) continue;
      const std::string_view first = attempt.writes.front().value;
      if (attempt.fate == Fate::aborted && seen > 0) {
        broke("I11", "{} of {} records from {} on can be read, though they were aborted", seen, all,
              first);
      } else if (seen < all && (attempt.fate == Fate::committed || seen > 0)) {
        broke("I11", "{} of {} records from {} on can be read, of a {} transaction", seen, all,
              first, attempt.fate == Fate::committed ? "committed" : "torn");
      }
    }
  }

  /// I6, and I1 for the acknowledged offset.
  void stored_once() {
    std::set<std::string_view> stored;
    for (const auto& [partition, log] : history_.uncommitted) {
      for (const auto& [offset, value] : log) {
        const Source* source = find(value);
        if (source == nullptr) {
          broke("I2", "{} at {} of {} was never sent", value, offset, partition);
          continue;
        }
        const TransactionalWrite& write = of(*source).writes[source->write];
        if (!stored.insert(value).second) broke("I6", "{} of {} is there twice", value, partition);
        if (write.to != partition) broke("I2", "{} was sent to {}", value, write.to);
        if (write.offset != no_offset && write.offset != offset) {
          broke("I1", "{} acknowledged at {} of {}, and found at {}", value, write.offset,
                partition, offset);
        }
      }
    }
  }

  /// I4: the records of a transactional ID are in the order in which they were sent.
  void in_order() {
    for (const auto& [partition, log] : history_.committed) {
      std::map<std::string_view, std::pair<std::uint64_t, std::size_t>> last;
      for (const auto& [offset, value] : log) {
        const Source* source = find(value);
        if (source == nullptr) continue;
        const std::pair place(of(*source).begun, source->write);
        auto& before = last[of(*source).id];
        if (place < before) broke("I4", "{} of {} comes too late", value, partition);
        before = std::max(before, place);
      }
    }
  }

  /// I5: a reader gets each committed record, in order.
  void nothing_skipped() {
    std::map<std::tuple<int, int, TopicPartition>, Offset> positions;
    for (const Polled& one : history_.polled) {
      const auto log = history_.committed.find(one.from);
      const auto [last, fresh] =
          positions.emplace(std::tuple(one.consumer, one.session, one.from), one.offset);
      if (fresh || log == history_.committed.end()) continue;
      const Offset before = std::exchange(last->second, one.offset);
      if (one.offset <= before) {
        broke("I5", "reader {} went back from {} to {} of {}", one.consumer, before, one.offset,
              one.from);
        continue;
      }
      const auto next = log->second.upper_bound(before);
      if (next != log->second.end() && next->first < one.offset) {
        broke("I5", "reader {} skipped {} of {}", one.consumer, next->second, one.from);
      }
    }
  }

  /// I15: an input offset is committed if and only if the copies of its records are readable.
  void copies_agree_with_offsets() {
    std::map<TopicPartition, std::map<Offset, std::string_view>> copied;
    std::map<TopicPartition, std::pair<std::uint64_t, Offset>> last;
    for (std::size_t i = 0; i < history_.attempts.size(); ++i) {
      const TransactionAttempt& attempt = history_.attempts[i];
      if (!took_effect(i)) continue;
      for (const TransactionalRead& read : attempt.reads) {
        if (!copied[read.from].emplace(read.offset, read.value).second) {
          broke("I15", "{} at {} of {} was copied twice", read.value, read.offset, read.from);
        }
      }
      for (const auto& [partition, offset] : attempt.group_offsets) {
        last[partition] = std::max(last[partition], {attempt.begun, offset});
      }
    }
    for (const auto& [partition, position] : last) {
      const Offset expected = position.second;
      const auto found = history_.group_offsets.find(partition);
      const Offset committed = found == history_.group_offsets.end() ? no_offset : found->second;
      if (committed != expected) {
        broke("I15", "the group is at {} of {}, and has copied up to {}", committed, partition,
              expected);
      }
      const auto log = history_.committed.find(partition);
      if (log == history_.committed.end()) continue;
      for (const auto& [offset, value] : log->second) {
        if (offset < expected && !copied[partition].contains(offset)) {
          broke("I15", "{} at {} of {} was not copied", value, offset, partition);
        }
      }
    }
    for (const auto& [partition, offset] : history_.group_offsets) {
      if (offset > Offset(0) && !last.contains(partition)) {
        broke("I15", "the group is at {} of {}, and has copied nothing", offset, partition);
      }
    }
  }

  /// I13: a transactional ID has one owner at a time, and no producer epoch is assigned twice.
  void fenced_owners_commit_nothing() {
    std::map<std::pair<ProducerId, ProducerEpoch>, std::uint64_t> given;
    for (const TransactionalGrant& grant : history_.grants) {
      if (!given.emplace(std::pair(grant.producer, grant.epoch), grant.completed).second) {
        broke("I13", "producer {} got epoch {} twice", grant.producer, grant.epoch);
      }
    }
    for (const TransactionAttempt& attempt : history_.attempts) {
      if (attempt.fate != Fate::committed) continue;
      const TransactionalGrant* last = nullptr;  // of its owner, at the commit request
      for (const TransactionalGrant& grant : history_.grants) {
        const bool is_own = grant.id == attempt.id && grant.owner == attempt.owner;
        if (is_own && grant.completed < attempt.commit_invoked) last = &grant;
      }
      for (const TransactionalGrant& grant : history_.grants) {
        if (last == nullptr || grant.id != attempt.id || grant.owner == attempt.owner) continue;
        if (grant.completed < attempt.commit_invoked && is_later(grant, *last)) {
          broke("I13", "owner {} of {} committed after {} had taken over", attempt.owner,
                attempt.id, grant.owner);
        }
      }
    }
  }

  /// Responses can arrive out of order.
  static bool is_later(const TransactionalGrant& grant, const TransactionalGrant& other) {
    if (grant.producer == other.producer) return grant.epoch > other.epoch;
    return grant.invoked > other.completed;
  }

  /// I33: the dependencies have no cycle. A transaction depends on those whose records it copied,
  /// and on the previous one of its transactional ID.
  void no_cycles() {
    std::vector<std::vector<std::size_t>> after(history_.attempts.size());
    std::map<std::string_view, std::size_t> last;
    for (std::size_t i = 0; i < history_.attempts.size(); ++i) {
      if (!took_effect(i)) continue;
      const TransactionAttempt& attempt = history_.attempts[i];
      if (const auto before = last.find(attempt.id); before != last.end()) {
        after[before->second].push_back(i);
      }
      last[attempt.id] = i;
      for (const TransactionalRead& read : attempt.reads) {
        if (const Source* source = find(read.value)) after[source->attempt].push_back(i);
      }
    }
    // A topological sort: the transactions that remain are in a cycle or depend on one.
    std::vector<std::size_t> waits(after.size());
    for (const auto& followers : after) {
      for (const std::size_t one : followers) ++waits[one];
    }
    std::vector<std::size_t> free;
    for (std::size_t i = 0; i < waits.size(); ++i) {
      if (waits[i] == 0) free.push_back(i);
    }
    std::size_t gone = 0;
    for (; !free.empty(); ++gone) {
      const std::size_t one = free.back();
      free.pop_back();
      for (const std::size_t follower : after[one]) {
        if (--waits[follower] == 0) free.push_back(follower);
      }
    }
    if (gone == after.size()) return;
    const auto stuck = std::ranges::find_if(waits, [](std::size_t left) { return left > 0; });
    const auto& attempt = history_.attempts[static_cast<std::size_t>(stuck - waits.begin())];
    broke("I33", "{} transactions wait for each other, one of {}", after.size() - gone, attempt.id);
  }

  const TransactionHistory& history_;
  std::unordered_map<std::string_view, Source> sources_;  // by value
  std::map<std::size_t, std::set<std::size_t>> visible_;  // writes that can be read, by attempt
  Violations broken_;
};

}  // namespace

std::vector<Violation> judge_transactions(const TransactionHistory& history) {
  return Judgement(history).all();
}

}  // namespace cairn::simulation
