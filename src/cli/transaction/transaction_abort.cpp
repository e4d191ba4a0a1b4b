// SPDX-License-Identifier: Apache-2.0
// cairn transaction abort: by transactional id, which fences its producer; or, where no coordinator
// ends the transaction, by the place where it begins. Says first what it does to whom.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/output.hpp"
#include "transaction_commands.hpp"
#include "transaction_search.hpp"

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

/// Where there is nothing to abort; else nothing.
std::optional<int> answer_by_state(const client::TransactionDescription& found) {
  if (found.state == "Ongoing") return std::nullopt;
  if (found.state == "PrepareCommit") {
    return decline(fmt::format(
        "the transaction of '{}' is being committed: that is decided, and cannot be taken back",
        found.id));
  }
  const bool is_ending = found.state == "PrepareAbort";
  say("'{}' {}: nothing is done\n", found.id,
      is_ending ? "is being aborted already" : "has no open transaction");
  return 0;
}

Task<int> abort_by_id(Admin& admin, Globals globals, AbortArguments arguments) {
  const std::string doing = "abort the transaction of " + arguments.id;
  const auto described = co_await admin.describe_transactions({arguments.id});
  if (!described) co_return report(globals, doing, described.error());
  if (described->empty()) co_return report(doing, ErrorCode::transactional_id_not_found, "");
  const auto& found = described->front();
  if (found.error != ErrorCode::none) co_return report(doing, found.error, found.message);
  if (const auto answer = answer_by_state(found)) co_return *answer;
  say("The transaction of '{}', open since {}, will be aborted: readers of committed records will "
      "not see what it wrote to {}.\n"
      "Producer {} with epoch {}, which uses the id now, will be fenced: it has to be started "
      "again.\n",
      found.id, utc_text(found.started), fmt::join(found.partitions, ", "), found.producer,
      found.epoch);
  if (arguments.dry_run) co_return 0;
  const auto owner = co_await admin.end_transaction(arguments.id);
  if (!owner) co_return report(globals, doing, owner.error());
  say("aborted the transaction of '{}': its next producer begins after epoch {}\n", arguments.id,
      owner->epoch);
  co_return 0;
}

/// The one that begins there; else why it cannot be aborted in this way.
Result<OpenTransaction> choose_open(const OpenTransactions& found, const TopicPartition& partition,
                                    Offset start) {
  std::vector<Offset> others;
  for (const auto& open : found.all) {
    if (open.producer.open_since != start) {
      others.push_back(open.producer.open_since);
    } else if (open.fate == Fate::hanging) {
      return open;
    } else if (open.fate == Fate::unknown) {
      return invalid(fmt::format(
          "{}, and a coordinator that may know it does not answer: try again when it does",
          describe_open(open)));
    } else {
      return invalid(fmt::format("{}, and its coordinator knows it: end it by its id, with {}",
                                 describe_open(open), command_to_end(open)));
    }
  }
  std::string why = fmt::format("no transaction on {} begins at offset {}", partition, start);
  if (!others.empty()) why += fmt::format("; open are those at {}", fmt::join(others, ", "));
  return invalid(std::move(why));
}

Task<int> abort_at_offset(Admin& admin, Globals globals, AbortArguments arguments) {
  const TopicPartition partition{arguments.topic, PartitionIndex(*arguments.partition)};
  const std::string doing = fmt::format("abort a transaction on {}", partition);
  const auto topics = co_await admin.describe_topics({arguments.topic});
  if (!topics) co_return report(globals, doing, topics.error());
  PartitionsByLeader where = by_leader(*topics);
  std::erase_if(where,
                [&](const auto& each) { return !std::ranges::count(each.second, partition); });
  if (where.empty()) {
    const bool is_there = std::ranges::count(topics->front().partitions, partition.partition,
                                             &client::PartitionMetadata::index) > 0;
    co_return report(globals, doing,
                     is_there ? Error{ErrorCode::leader_not_available, "it has no leader now"}
                              : Error{ErrorCode::unknown_topic_or_partition, "there is none"});
  }
  where.begin()->second = {partition};
  const auto found = co_await find_open_transactions(admin, std::move(where));
  if (!found) co_return report(globals, doing, found.error());
  warn_of_untold(found->untold);
  const auto chosen = choose_open(*found, partition, Offset(*arguments.start_offset));
  if (!chosen) co_return decline(chosen.error().message());
  const bool commits = chosen->outcome == machine::Outcome::commit;
  const std::string_view ended = commits ? "committed" : "aborted";
  say("On {}, {}.\nIt will be {}: readers of committed records will go on, and {} what it wrote "
      "there.\n",
      partition, describe_open(*chosen), ended, commits ? "see" : "not see");
  if (arguments.dry_run) co_return 0;
  const auto done = co_await admin.end_hanging(partition, chosen->producer, chosen->outcome);
  if (!done) co_return report(globals, doing, done.error());
  constexpr std::int64_t latest = -1;
  const auto ends =
      co_await admin.list_offsets({{partition, latest}}, client::Isolation::read_committed);
  const bool is_known = ends && ends->contains(partition) && ends->at(partition);
  say("{} the transaction at offset {} of {}{}\n", ended, chosen->producer.open_since, partition,
      is_known ? fmt::format(": committed records are shown up to offset {}",
                             ends->at(partition)->offset)
               : "");
  co_return 0;
}

Task<int> run_abort(Session& session, Globals globals, AbortArguments arguments) {
  Admin admin(session.shard, session.network, globals.client_options());
  const bool has_id = !arguments.id.empty();
  const int code = has_id ? co_await abort_by_id(admin, globals, std::move(arguments))
                          : co_await abort_at_offset(admin, globals, std::move(arguments));
  co_await admin.stop();
  co_return code;
}

void check_abort(const AbortArguments& given) {
  const bool has_place = !given.topic.empty() && given.partition && given.start_offset;
  const bool has_some = !given.topic.empty() || given.partition || given.start_offset;
  if (given.id.empty() ? !has_place : has_some) {
    throw CLI::ValidationError(
        "abort", "give a transactional id, or --topic, --partition and --start-offset");
  }
}

}  // namespace

void add_transaction_abort(CLI::App& transaction, Program& program) {
  auto arguments = std::make_shared<AbortArguments>();
  auto* command = add_command(transaction, "abort",
                              "Abort an open transaction, and fence the producer that has it",
                              "cairn transaction abort billing-1\n"
                              "  cairn transaction abort --topic orders --partition 0 "
                              "--start-offset 17");
  command->add_option("TRANSACTIONAL_ID", arguments->id, "Whose transaction");
  command->add_option("--topic", arguments->topic,
                      "With the two that follow: one that no coordinator knows");
  command->add_option("--partition", arguments->partition, "Where it hangs")->check(not_negative);
  command->add_option("--start-offset", arguments->start_offset, "Where it begins")
      ->check(not_negative);
  command->add_flag("-n,--dry-run", arguments->dry_run, "Only say what it would do to whom");
  choose(*command, program, arguments, run_abort, check_abort);
}

}  // namespace cairn::cli
