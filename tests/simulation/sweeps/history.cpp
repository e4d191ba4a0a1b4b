// SPDX-License-Identifier: Apache-2.0
#include "history.hpp"

#include <cairn/log/checkpoint.hpp>
#include <cairn/log/journal_format.hpp>
#include <cairn/log/names.hpp>

#include "audit.hpp"

namespace cairn::sweeps {
namespace {

/// Long enough for each periodic task: retention, compaction, uploads and checkpoints.
constexpr Duration housekeeping = milliseconds(2'200);
/// Long enough for the journal's header to confirm its last record.
constexpr Duration journal_idle = milliseconds(200);

void bring_victim_back(Testbed& testbed) {
  testbed.keep_victim_up(true);
  await_recovery(testbed);
  testbed.keep_victim_up(!testbed.is_replicated());
}

void write_and_clean(Testbed& testbed, Clients& clients) {
  clients.append(2);
  clients.append_tombstone();
  clients.transact(Ending::commit);
  clients.commit_group_offset();
  clients.transact(Ending::abort);
  clients.append(12);
  clients.delete_records(trimmed, Offset(3));
  testbed.run_for(housekeeping);
}

/// The victim appends a batch as an isolated leader, and truncates it as a follower.
void diverge(Testbed& testbed, Clients& clients) {
  if (!testbed.is_replicated()) return;
  testbed.cluster().isolate(victim);
  // The producer would otherwise keep asking the victim for metadata.
  testbed.world().fabric().cut_one_way(testbed.node().host(), client_host);
  clients.append(1, {led});
  testbed.cluster().heal();
  bring_victim_back(testbed);
}

void crash_and_stop(Testbed& testbed, Clients& clients) {
  clients.append(1);
  if (testbed.node().up()) testbed.cluster().crash(victim);
  bring_victim_back(testbed);
  clients.append(1);
  testbed.keep_victim_up(false);
  testbed.node().stop();
  if (!testbed.run_until([&testbed] { return !testbed.node().up(); })) {
    testbed.problems().emplace_back("the node does not stop");
  }
  bring_victim_back(testbed);
  if (testbed.is_replicated()) clients.elect_victim();
}

void write_into_journal(Testbed& testbed, Clients& clients) {
  clients.append(2);
  clients.transact(Ending::abort);
  clients.commit_group_offset();
  testbed.run_for(housekeeping);
  check_served(testbed, clients);
  clients.append(1);
  clients.transact(Ending::commit);
  clients.transact(Ending::abort);
  clients.commit_group_offset();
  clients.append(1);
  clients.transact(Ending::none, {led, tiered});
  testbed.run_for(journal_idle);
}

std::size_t count_files(Testbed& testbed, const std::string& folder, std::string_view suffix) {
  return static_cast<std::size_t>(std::ranges::count_if(
      testbed.disk().files_below(fmt::format("{}/{}/", data_directory, folder)),
      [suffix](const std::string& path) { return path.ends_with(suffix); }));
}

bool has_checkpoint(Testbed& testbed, log::Checkpoint kind, const TopicPartition& partition) {
  const auto file =
      testbed.disk().content(fmt::format("{}/{}", data_directory, log::file_name(kind)));
  const auto entries = log::decode_offset_checkpoint(file.value_or(Bytes()));
  return entries && std::ranges::any_of(*entries, [&](const log::PartitionOffset& entry) {
           return entry.partition == partition && entry.offset > Offset(0);
         });
}

bool has_journal_checkpoint(Testbed& testbed) {
  const Bytes journal = testbed.disk()
                            .content(fmt::format("{}/{}0", data_directory, log::journal_prefix))
                            .value_or(Bytes());
  if (journal.size() < log::journal_extents_start) return false;
  const auto header =
      log::decode_journal_header(BytesView(journal).first(log::journal_header_slot));
  return header && header->first_live > 1;
}

}  // namespace

void run_history(Testbed& testbed, Clients& clients, const std::function<bool()>& ends_early) {
  testbed.cluster().start_all();
  bring_victim_back(testbed);
  // The internal topics are created on first use, which needs all brokers.
  testbed.keep_victim_up(true);
  clients.create_topics();
  clients.commit_group_offset();
  clients.transact(Ending::commit);
  bring_victim_back(testbed);
  for (const auto phase : {write_and_clean, diverge, crash_and_stop, write_into_journal}) {
    if (!ends_early()) phase(testbed, clients);
  }
}

void confirm_steps(Testbed& testbed, const Ledger& ledger) {
  const auto has_logged = [&testbed](const std::string& text) {
    return std::ranges::any_of(testbed.log(),
                               [&text](const LogLine& line) { return line.text.contains(text); });
  };
  const auto has_sent = [&ledger](Visibility visibility) {
    return std::ranges::any_of(ledger.records, [visibility](const SentRecord& one) {
      return one.is_acknowledged && one.visibility == visibility;
    });
  };
  const std::string first_tiered = log::file_name(Offset(0), log::FileKind::segment);
  const std::pair<std::string_view, bool> steps[] = {
      {"append", has_sent(Visibility::visible)},
      {"aborted transaction", count_files(testbed, log::directory_name(led), ".txnindex") > 0},
      {"roll", count_files(testbed, log::directory_name(led), ".log") > 1},
      {"compaction", has_logged(fmt::format("log cleaned: partition={}", compacted))},
      {"checkpoint of recovery points",
       has_checkpoint(testbed, log::Checkpoint::recovery_point, led)},
      {"checkpoint of the journal", has_journal_checkpoint(testbed)},
      {"replay of the journal", has_logged("replayed the journal")},
      {"truncation of a log's start", has_checkpoint(testbed, log::Checkpoint::log_start, trimmed)},
      {"truncation of a log's end",
       !testbed.is_replicated() || has_logged(fmt::format("truncating: partition={}", led))},
      {"upload", testbed.bucket().downloads() > 0 &&
                     count_files(testbed, log::directory_name(tiered), first_tiered) == 0},
      {"metadata snapshot", has_logged("wrote metadata snapshot")},
  };
  for (const auto& [step, has_happened] : steps) {
    if (!has_happened) testbed.problems().push_back(fmt::format("the history has no {}", step));
  }
}

}  // namespace cairn::sweeps
