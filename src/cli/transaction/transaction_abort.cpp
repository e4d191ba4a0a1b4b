// SPDX-License-Identifier: Apache-2.0
// cairn transaction abort. Aborts by transactional ID, which fences the producer, or by partition
// and start offset if no coordinator will end the transaction. Prints the effects first.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/required.hpp>

#include "core/output.hpp"
#include "core/shared_logic.hpp"
#include "transaction_commands.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using runtime::Task;
using Fate = OpenTransaction::Fate;

struct AbortArguments {
  std::string id;
  std::string topic;
  std::optional<std::int32_t> partition;
  std::optional<std::int64_t> start_offset;
  bool dry_run = false;
};

int decline(const std::string& why) {
  fmt::print(stderr, "cairn: {}\n", why);
  return 1;
}

/// Returns the exit code if there is nothing to abort, otherwise nullopt.
std::optional<int> exit_code_for_state(const client::TransactionDescription& found) {
  if (found.state == "Ongoing") return std::nullopt;
  if (found.state == "PrepareCommit") {
    return decline(fmt::format(
        "the transaction of '{}' is already being committed and can no longer be aborted",
        found.id));
  }
  const bool is_ending = found.state == "PrepareAbort";
  say("'{}' {}: nothing to do\n", found.id,
      is_ending ? "is already being aborted" : "has no open transaction");
  return 0;
}

Task<int> abort_by_id(Admin& admin, Globals globals, AbortArguments arguments) {
  const std::string doing = "abort the transaction of " + arguments.id;
  const auto described = co_await admin.describe_transactions({arguments.id});
  if (!described) co_return report(globals, doing, described.error());
  if (described->empty()) co_return report(doing, ErrorCode::transactional_id_not_found, "");
  const auto& found = described->front();
  if (found.error != ErrorCode::none) co_return report(doing, found.error, found.message);
  if (const auto exit_code = exit_code_for_state(found)) co_return *exit_code;
  say("The transaction of '{}', open since {}, will be aborted: read_committed consumers will not "
      "see its records in {}.\n"
      "Producer {} with epoch {}, which currently uses this ID, will be fenced and must be "
      "restarted.\n",
      found.id, utc_text(found.started), fmt::join(found.partitions, ", "), found.producer,
      found.epoch);
  if (arguments.dry_run) co_return 0;
  const auto owner = co_await admin.end_transaction(arguments.id);
  if (!owner) co_return report(globals, doing, owner.error());
  say("aborted the transaction of '{}': its next producer will have an epoch above {}\n",
      arguments.id, owner->epoch);
  co_return 0;
}

/// Finds the hanging transaction that begins at `start`, or explains why it cannot be aborted by
/// offset.
Result<OpenTransaction> choose_open(const OpenTransactions& found, const TopicPartition& partition,
                                    Offset start) {
  std::vector<Offset> others;
  for (const auto& open : found.all) {
    if (open.producer.open_since != start) {
      others.push_back(open.producer.open_since);
    } else if (open.fate == Fate::hanging) {
      return open;
    } else if (open.fate == Fate::unknown) {
      return invalid(
          fmt::format("{}, and a coordinator that may own it is not responding: try again later",
                      describe_open(open)));
    } else {
      return invalid(fmt::format(
          "{}, and its coordinator still tracks it: abort it by its transactional ID with {}",
          describe_open(open), command_to_end(open)));
    }
  }
  std::string why = fmt::format("no transaction on {} begins at offset {}", partition, start);
  if (!others.empty()) {
    why += fmt::format("; open transactions begin at {}", fmt::join(others, ", "));
  }
  return invalid(std::move(why));
}

Task<int> abort_at_offset(Admin& admin, Globals globals, AbortArguments arguments) {
  const TopicPartition partition{arguments.topic, PartitionIndex(required(arguments.partition))};
  const std::string doing = fmt::format("abort a transaction on {}", partition);
  const auto topics = co_await admin.describe_topics({arguments.topic});
  if (!topics) co_return report(globals, doing, topics.error());
  PartitionsByLeader where = by_leader(*topics);
  where.erase(no_broker);
  std::erase_if(where,
                [&](const auto& each) { return !std::ranges::count(each.second, partition); });
  if (where.empty()) {
    const bool is_there = std::ranges::count(topics->front().partitions, partition.partition,
                                             &client::PartitionMetadata::index) > 0;
    co_return report(
        globals, doing,
        is_there ? Error{ErrorCode::leader_not_available, "the partition has no leader"}
                 : Error{ErrorCode::unknown_topic_or_partition, "the partition does not exist"});
  }
  where.begin()->second = {partition};
  const auto found = co_await find_open_transactions(admin, std::move(where));
  if (!found) co_return report(globals, doing, found.error());
  if (found->all.empty() && !found->completeness)
    co_return report(globals, doing, found->completeness.error());
  warn_of_unlisted_brokers(found->untold);
  const auto chosen = choose_open(*found, partition, Offset(required(arguments.start_offset)));
  if (!chosen) co_return decline(chosen.error().message());
  const bool commits = chosen->outcome == machine::Outcome::commit;
  const std::string_view ended = commits ? "committed" : "aborted";
  say("On {}, {}.\n"
      "The transaction will be {}: read_committed consumers will continue and will {} its records "
      "in this partition.\n",
      partition, describe_open(*chosen), ended, commits ? "see" : "not see");
  if (arguments.dry_run) co_return 0;
  const auto done = co_await admin.end_hanging(partition, chosen->producer, chosen->outcome);
  if (!done) co_return report(globals, doing, done.error());
  constexpr std::int64_t latest = -1;
  const auto ends =
      co_await admin.list_offsets({{partition, latest}}, client::Isolation::read_committed);
  const bool is_known = ends && ends->contains(partition) && ends->at(partition);
  say("{} the transaction at offset {} of {}{}\n", ended, chosen->producer.open_since, partition,
      is_known ? fmt::format(": the last stable offset is now {}", ends->at(partition)->offset)
               : "");
  co_return 0;
}

Task<int> run_abort(Session& /*session*/, Globals globals, AbortArguments arguments, Admin& admin) {
  if (arguments.id.empty())
    co_return co_await abort_at_offset(admin, globals, std::move(arguments));
  co_return co_await abort_by_id(admin, globals, std::move(arguments));
}

void check_abort(const AbortArguments& given) {
  const bool has_place = !given.topic.empty() && given.partition && given.start_offset;
  const bool has_some = !given.topic.empty() || given.partition || given.start_offset;
  if (given.id.empty() ? !has_place : has_some) {
    throw CLI::ValidationError(
        "abort", "specify either a transactional ID, or --topic, --partition and --start-offset");
  }
}

}  // namespace

void add_transaction_abort(CLI::App& transaction, Program& program) {
  auto arguments = std::make_shared<AbortArguments>();
  auto* command =
      add_command(transaction, "abort",
                  "Abort an open transaction and fence its producer, or end a hanging transaction",
                  "cairn transaction abort billing-1\n"
                  "  cairn transaction abort --topic orders --partition 0 "
                  "--start-offset 17");
  command->add_option("TRANSACTIONAL_ID", arguments->id,
                      "Transactional ID whose open transaction is aborted");
  command->add_option("--topic", arguments->topic,
                      "Topic of a hanging transaction that no coordinator tracks; requires "
                      "--partition and --start-offset");
  command->add_option("--partition", arguments->partition, "Partition of the hanging transaction")
      ->check(not_negative);
  command
      ->add_option("--start-offset", arguments->start_offset,
                   "First offset of the hanging transaction, as shown by find-hanging")
      ->check(not_negative);
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print the effects without ending the transaction");
  choose(*command, program, arguments, run_abort, check_abort);
}

}  // namespace cairn::cli
