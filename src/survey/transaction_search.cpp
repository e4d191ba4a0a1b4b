// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/client/undecided_offsets.hpp>
#include <cairn/config/topic_config.hpp>
#include <cairn/protocol/messages/list_transactions.hpp>
#include <cairn/survey/transaction_search.hpp>
#include <cairn/transaction/hanging.hpp>

namespace cairn::survey {

using client::Admin;
using client::TransactionDescription;
using runtime::Task;
using Fate = OpenTransaction::Fate;

PartitionsByLeader by_leader(const std::vector<client::TopicMetadata>& topics) {
  PartitionsByLeader out;
  for (const auto& topic : topics) {
    for (const auto& partition : topic.partitions) {
      out[partition.leader].push_back({topic.name, partition.index});
    }
  }
  return out;
}

namespace {

/// Coordinators check for timeouts every ten seconds, and writing the markers takes time.
constexpr std::chrono::milliseconds grace = std::chrono::seconds(30);
constexpr std::chrono::milliseconds tolerated_skew = std::chrono::minutes(10);

/// A partition whose producers cannot be described is omitted, and its error left in
/// `completeness`.
Task<Result<std::vector<OpenTransaction>>> open_in(Admin& admin, client::Partitions partitions,
                                                   Result<>& completeness) {
  CO_TRY(const auto described, co_await admin.describe_producers(std::move(partitions)));
  std::vector<OpenTransaction> out;
  for (const auto& [partition, producers] : described) {
    if (!producers) {
      const ErrorCode code = producers.error().code;
      if (code == ErrorCode::unknown_topic_or_partition) continue;
      completeness = fail(
          code, "the producers of a partition cannot be described",
          fmt::format("the producers of {} cannot be described: {}", partition, to_string(code)));
      continue;
    }
    for (const auto& producer : *producers) {
      if (producer.open_since != no_offset) out.push_back({partition, producer, {}, {}});
    }
  }
  std::ranges::sort(out, {}, [](const OpenTransaction& open) {
    return std::pair(open.partition, open.producer.open_since);
  });
  co_return out;
}

/// A topic that is being restored returns no offsets, and accepts no transactions.
Task<> drop_restored_topics(Admin& admin, client::UndecidedOffsets& undecided) {
  std::vector<std::string> names, keys(1, std::string(config::import_key));
  for (const auto& [partition, offset] : undecided) {
    if (!offset && (names.empty() || names.back() != partition.topic))
      names.push_back(partition.topic);
  }
  if (names.empty()) co_return;
  const auto settings = co_await admin.describe_topic_configs(names, keys);
  if (!settings) co_return;
  const auto is_mark = [](const client::ConfigEntry& entry) {
    return entry.name == config::import_key && !entry.value.value_or("").empty();
  };
  std::erase_if(undecided, [&](const auto& one) {
    const auto entries = settings->find(one.first.topic);
    return entries != settings->end() && std::ranges::any_of(entries->second, is_mark);
  });
}

/// The outcome with which to end the transaction, if its coordinator will not.
std::optional<machine::Outcome> end_of(const OpenTransaction& open) {
  std::vector<transaction::Statement> statements;
  if (open.owner) {
    const auto& owner = *open.owner;
    const auto state = transaction::state_named(owner.state);
    statements.push_back(
        {.state = state.value_or(transaction::State::ongoing),
         .producer = {owner.producer, owner.epoch},
         .lists_partition = std::ranges::count(owner.partitions, open.partition) > 0,
         .has_commit_raised_epoch = owner.has_commit_raised_epoch});
  }
  const ProducerEpoch epoch(static_cast<std::int16_t>(open.producer.epoch));
  return transaction::end_of_hanging({open.producer.id, epoch}, statements);
}

/// An older version would ignore the filter.
struct ListByDuration : protocol::ListTransactionsRequest {
  static constexpr protocol::VersionRange versions{1, ListTransactionsRequest::versions.max};
};

/// Decides which of these transactions, all of one coordinator and timeout, are overdue. The
/// coordinator measures their age, because their start times are not from this machine's clock.
Task<> find_overdue(client::Cluster& cluster, std::vector<OpenTransaction*> tracked,
                    Instant deadline) {
  const TransactionDescription& first = required(tracked.front()->owner);
  ListByDuration request;
  request.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  request.duration_filter = (first.timeout + grace).count();
  const auto response =
      co_await cluster.call(first.coordinator, client::Channel::control, request, deadline);
  const ErrorCode error = response ? response->error_code : response.error().code;
  const std::int64_t now_ms = to_timestamp(cluster.shard().clock().wall());
  for (OpenTransaction* const open : tracked) {
    const TransactionDescription& owner = required(open->owner);
    bool is_overdue = false;
    if (error == ErrorCode::none) {
      is_overdue = std::ranges::any_of(response->transaction_states, [&](const auto& listed) {
        return listed.transactional_id == owner.id;
      });
    } else if (error == ErrorCode::unsupported_version) {  // Kafka before 3.8
      is_overdue = owner.started != no_timestamp &&
                   owner.started < now_ms - (owner.timeout + grace + tolerated_skew).count();
    } else {
      continue;
    }
    open->fate = is_overdue ? Fate::overdue : Fate::awaited;
  }
}

/// Queries the coordinators for the transactional IDs and states of these producers.
Task<Result<>> find_owners(Admin& admin, OpenTransactions& open) {
  client::TransactionFilter filter;
  for (const auto& each : open.all) filter.producers.push_back(each.producer.id);
  std::ranges::sort(filter.producers);
  const auto repeated = std::ranges::unique(filter.producers);
  filter.producers.erase(repeated.begin(), repeated.end());
  CO_TRY(const auto listings, co_await admin.list_transactions(std::move(filter)));
  open.untold = listings.untold;
  open.is_judged = listings.is_whole;
  std::vector<std::string> ids;
  for (const auto& listing : listings.all) ids.push_back(listing.id);
  CO_TRY(const auto described, co_await admin.describe_transactions(std::move(ids)));
  for (const auto& owner : described) {
    const bool is_gone = owner.error == ErrorCode::transactional_id_not_found;
    if (owner.error != ErrorCode::none && !is_gone) {
      open.is_judged = false;
    }
  }
  std::map<std::pair<BrokerId, std::chrono::milliseconds>, std::vector<OpenTransaction*>> tracked;
  for (auto& each : open.all) {
    const auto owner =
        std::ranges::find(described, each.producer.id, &TransactionDescription::producer);
    if (owner != described.end() && owner->error == ErrorCode::none) each.owner = *owner;
    const std::optional<machine::Outcome> outcome = end_of(each);
    each.outcome = outcome.value_or(machine::Outcome::abort);
    each.fate = outcome && open.is_judged ? Fate::hanging : Fate::unknown;
    if (!outcome) tracked[{owner->coordinator, owner->timeout}].push_back(&each);
  }
  const Instant deadline = admin.cluster().api_deadline();
  for (auto& [key, some] : tracked)
    co_await find_overdue(admin.cluster(), std::move(some), deadline);
  co_return Result<>{};
}

/// Drops transactions that ended during the search, which a coordinator would no longer report.
Task<Result<>> forget_ended(Admin& admin, std::vector<OpenTransaction>& open,
                            Result<>& completeness) {
  client::Partitions doubtful;
  for (const auto& each : open) {
    if (each.fate != Fate::awaited) doubtful.push_back(each.partition);
  }
  if (doubtful.empty()) co_return Result<>{};
  CO_TRY(const auto still, co_await open_in(admin, std::move(doubtful), completeness));
  std::erase_if(open, [&](const OpenTransaction& each) {
    return each.fate != Fate::awaited &&
           std::ranges::none_of(still, [&](const OpenTransaction& other) {
             return other.partition == each.partition && other.producer.id == each.producer.id &&
                    other.producer.open_since == each.producer.open_since;
           });
  });
  co_return Result<>{};
}

}  // namespace

Task<Result<OpenTransactions>> find_open_transactions(Admin& admin, PartitionsByLeader where) {
  OpenTransactions out;
  CO_TRY(auto undecided, co_await client::find_undecided(admin.cluster(), std::move(where)));
  co_await drop_restored_topics(admin, undecided);
  client::Partitions partitions;
  for (const auto& [partition, offset] : undecided) {
    if (offset) {
      partitions.push_back(partition);
      continue;
    }
    const ErrorCode code = offset.error().code;
    out.completeness =
        fail(code, "the offsets of a partition cannot be listed",
             fmt::format("the offsets of {} cannot be listed: {}", partition, to_string(code)));
  }
  if (partitions.empty()) co_return out;
  CO_TRY(out.all, co_await open_in(admin, std::move(partitions), out.completeness));
  if (out.all.empty()) co_return out;
  CO_TRY(co_await find_owners(admin, out));
  CO_TRY(co_await forget_ended(admin, out.all, out.completeness));
  if (std::ranges::count(out.all, Fate::unknown, &OpenTransaction::fate) > 0) {
    out.completeness =
        fail(ErrorCode::coordinator_not_available, "a transaction coordinator did not respond");
  }
  co_return out;
}

}  // namespace cairn::survey
