// SPDX-License-Identifier: Apache-2.0
// cairn log verify PATH..., cairn log repair PATH...
#include <algorithm>

#include <fmt/format.h>

#include <cairn/log/checkpoint.hpp>
#include <cairn/raft/quorum_state.hpp>
#include <cairn/storage/journal_replay.hpp>
#include <cairn/storage/unreadable_files.hpp>
#include <cairn/storage/verify.hpp>

#include "core/output.hpp"
#include "log_commands.hpp"
#include "log_paths.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;
using storage::Finding;
using storage::Severity;

struct CheckArguments {
  std::vector<std::string> paths;
  bool quiet = false;
  bool dry_run = false;
  bool batches_only = false;
};

Task<Result<PathKind>> kind_of(runtime::Disk& disk, std::string path) {
  CO_TRY(const runtime::FileStatus status, co_await disk.stat(path));
  if (status.exists && !status.is_directory) {
    co_return fail(ErrorCode::invalid_request, "not a directory");
  }
  CO_TRY(const auto entries, co_await disk.list(path));
  bool is_partition = false;
  for (const runtime::DirectoryEntry& entry : entries) {
    if (entry.name == log::file_names::meta_properties) co_return PathKind::log_directory;
    is_partition = is_partition || log::parse_file_name(entry.name) ||
                   entry.name == log::file_names::partition_metadata;
  }
  if (is_partition) co_return PathKind::partition;
  co_return fail(ErrorCode::invalid_request,
                 "it contains neither meta.properties nor log segment files");
}

void print_finding(const Globals& globals, const Finding& finding, std::string& out) {
  const bool damage = finding.severity == Severity::damage;
  if (globals.json) {
    Json json;
    json.begin_object().field("file", finding.file).field("severity", damage ? "damage" : "note");
    if (finding.position) json.field("position", static_cast<std::int64_t>(*finding.position));
    if (finding.offset) json.field("offset", finding.offset->value());
    out += json.field("what", finding.what).end_object().text() + '\n';
    return;
  }
  out += finding.file;
  if (finding.position) out += fmt::format(" at byte {}", *finding.position);
  if (finding.offset) out += fmt::format(" (offset {})", *finding.offset);
  out += fmt::format(": {}{}\n", damage ? "" : "note: ", finding.what);
}

void print_partition(const Globals& globals, const CheckArguments& arguments,
                     const storage::PartitionFindings& found, std::string& out) {
  for (const Finding& finding : found.findings) print_finding(globals, finding, out);
  if (arguments.quiet || globals.json) return;
  out += fmt::format("{}: {}, {} segments, {} batches, {} records, offsets {} to {}\n",
                     found.directory, found.damaged() ? "DAMAGED" : "good", found.segments,
                     found.batches, found.records, found.log_start, found.log_end);
}

/// The vote and epoch of the metadata quorum, if the directory has them.
Task<> check_quorum_state(runtime::Disk& disk, std::string directory,
                          storage::DirectoryFindings& found) {
  const std::string file =
      directory + "/__cluster_metadata-0/" + std::string(raft::quorum_state_file);
  const auto content = co_await runtime::read_file(disk, file);
  if (!content && !runtime::is_not_found(content.error())) {
    found.findings.push_back({file, Severity::damage, content.error().why});
  }
  if (!content) co_return;
  const auto state = raft::decode_quorum_state(as_text(*content));
  if (!state) found.findings.push_back({file, Severity::damage, state.error().why});
}

/// Of the log directory that `path` is, or lies in.
Task<Result<std::vector<storage::ReplayedJournal>>> journals_of(runtime::Disk& disk, PathKind kind,
                                                                std::string path, bool replay) {
  if (kind == PathKind::partition) path = runtime::parent_directory(path);
  CO_TRY(const runtime::FileStatus marker,
         co_await disk.stat(path + "/" + std::string(log::file_names::clean_shutdown)));
  const auto acting = marker.exists ? storage::ReplayMode::discard : storage::ReplayMode::apply;
  co_return co_await storage::replay_journals(disk, std::move(path),
                                              replay ? acting : storage::ReplayMode::inspect);
}

Finding finding_of(const storage::ReplayedJournal& journal) {
  if (!journal.damage.empty()) return {journal.file, Severity::damage, journal.damage};
  return {journal.file, Severity::note,
          fmt::format("the journal has {} batches that are missing from their segments; start "
                      "cairnd or run `cairn log repair` before another program uses the directory",
                      journal.missing)};
}

int cannot_read(const std::string& path, const Error& error) {
  fmt::print(stderr, "cairn: {} cannot be read: {}\n", path, error.why);
  return 2;
}

Task<int> verify(Session& session, Globals globals, CheckArguments arguments) {
  storage::Environment environment(session.disk, session.shard.clock(), Random(1));
  int code = 0;
  for (const std::string& given : arguments.paths) {
    const std::string path = co_await place_of(session, given);
    const auto kind = co_await kind_of(session.disk, path);
    if (!kind) co_return cannot_read(path, kind.error());
    // What a node writes meanwhile would pass for damage. Where no lock can be had, as on a disk
    // that is read-only, it goes on without.
    const auto lock = co_await lock_for(session.disk, *kind, path);
    if (!lock && runtime::is_locked(lock.error())) co_return in_use(path, lock.error());
    Printer out;
    const auto journals = co_await journals_of(session.disk, *kind, path, /*replay=*/false);
    if (!journals) co_return cannot_read(path, journals.error());
    for (const auto& journal : *journals) {
      print_finding(globals, finding_of(journal), out.buffer());
      if (!journal.damage.empty()) code = 1;
    }
    bool damaged = false;
    if (*kind == PathKind::partition) {
      const auto found = co_await storage::verify_partition(environment, path);
      if (!found) co_return cannot_read(path, found.error());
      print_partition(globals, arguments, *found, out.buffer());
      damaged = found->damaged();
    } else {
      auto found = co_await storage::verify_log_directory(environment, path);
      if (!found) co_return cannot_read(path, found.error());
      co_await check_quorum_state(session.disk, path, *found);
      for (const auto& finding : found->findings) print_finding(globals, finding, out.buffer());
      for (const auto& one : found->partitions) {
        print_partition(globals, arguments, one, out.buffer());
      }
      damaged = found->damaged();
    }
    if (damaged) code = 1;
  }
  co_return code;
}

Task<Result<storage::Repairs>> repair_logs(storage::Environment& environment, PathKind kind,
                                           std::string path, storage::RepairOptions options) {
  if (kind == PathKind::partition) {
    CO_TRY(auto found, co_await storage::verify_partition(environment, path));
    co_return co_await storage::repair_partition(environment, std::move(found), options);
  }
  CO_TRY(auto found, co_await storage::verify_log_directory(environment, path));
  co_await check_quorum_state(environment.disk, path, found);
  co_return co_await storage::repair_log_directory(environment, path, std::move(found), options);
}

/// The journal comes first: what it restores must not be taken for damage.
Task<Result<storage::Repairs>> repair_one(storage::Environment& environment, PathKind kind,
                                          std::string path, storage::RepairOptions options) {
  const bool acts = options.mode == storage::RepairMode::act;
  CO_TRY(const auto replaced,
         co_await storage::replace_unreadable_files(environment.disk, path, options.mode));
  // At once, because a later step may fail, and the next run no longer finds these files.
  for (const std::string& line : replaced) say("{}{}\n", acts ? "" : "dry run: ", line);
  CO_TRY(const auto journals, co_await journals_of(environment.disk, kind, path, acts));
  CO_TRY(storage::Repairs repairs, co_await repair_logs(environment, kind, path, options));
  for (const auto& journal : journals) {
    std::string end = "journal deleted";
    if (!journal.kept_as.empty()) end = "journal kept as " + journal.kept_as;
    if (!journal.damage.empty()) {
      end = "journal kept as .damaged, because " + journal.damage +
            "; acknowledged records may be missing, so every log marks a loss";
    }
    repairs.lines.insert(repairs.lines.begin(),
                         fmt::format("{}: {} batches restored from the journal; {}", journal.file,
                                     journal.missing, end));
  }
  co_return repairs;
}

Task<int> repair(Session& session, Globals globals, CheckArguments arguments) {
  (void)globals;
  storage::Environment environment(session.disk, session.shard.clock(), Random(1));
  const storage::RepairOptions options{
      .mode = arguments.dry_run ? storage::RepairMode::only_say : storage::RepairMode::act,
      .extent =
          arguments.batches_only ? storage::CutExtent::batch : storage::CutExtent::rest_of_segment};
  int code = 0;
  for (const std::string& given : arguments.paths) {
    const std::string path = co_await place_of(session, given);
    const auto kind = co_await kind_of(session.disk, path);
    if (!kind) co_return cannot_read(path, kind.error());
    if (!arguments.dry_run && !is_own(session, *kind, path)) {
      fmt::print(
          stderr,
          "cairn: {} is owned by another user: run the repair as the user that runs the node\n",
          path);
      co_return 2;
    }
    const auto lock = co_await lock_for(session.disk, *kind, path);
    if (!lock) co_return in_use(path, lock.error());
    const auto repairs = co_await repair_one(environment, *kind, path, options);
    if (!repairs) {
      fmt::print(stderr, "cairn: failed to repair {}: {}\n", path, repairs.error().why);
      co_return 1;
    }
    if (repairs->lines.empty()) say("{}: nothing to repair\n", path);
    for (const std::string& line : repairs->lines) {
      say("{}{}\n", arguments.dry_run ? "dry run: " : "", line);
    }
    if (!repairs->complete) code = 1;
  }
  co_return code;
}

void add_check(CLI::App& command, CheckArguments& arguments) {
  command
      .add_option("PATH", arguments.paths,
                  "Log directories (entries of log.dirs) or partition directories")
      ->required();
}

}  // namespace

void add_log_verify(CLI::App& log, Program& program) {
  auto arguments = std::make_shared<CheckArguments>();
  auto* command = add_command(
      log, "verify",
      "Check every file of a log directory or partition; exit code 1 if any file is corrupt",
      "cairn log verify data/orders-0");
  add_check(*command, *arguments);
  command->add_flag("-q,--quiet", arguments->quiet,
                    "Print only the findings, without a summary line per partition");
  add_json(*command, program);
  choose(*command, program, arguments, verify);
}

void add_log_repair(CLI::App& log, Program& program) {
  auto arguments = std::make_shared<CheckArguments>();
  auto* command = add_command(log, "repair",
                              "Remove corrupt data, keeping a copy, and rebuild indexes and other "
                              "derived files; exit code 1 if something cannot be repaired",
                              "cairn log repair --dry-run data/orders-0");
  add_check(*command, *arguments);
  command->add_flag("-n,--dry-run", arguments->dry_run,
                    "Print the repairs without changing any file");
  command->add_flag(
      "--batches-only", arguments->batches_only,
      "Remove only the corrupt batches; by default the rest of their segment is removed too");
  choose(*command, program, arguments, repair);
}

}  // namespace cairn::cli
