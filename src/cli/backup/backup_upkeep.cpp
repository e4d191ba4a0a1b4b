// SPDX-License-Identifier: Apache-2.0
// cairn backup verify and cairn backup prune.
#include "backup_commands.hpp"

namespace cairn::cli {
namespace {

struct BackupVerifyArguments {
  BackupLocation location;
  bool read = false;
};

struct BackupPruneArguments {
  BackupLocation location;
  std::string keep = "7d";
  bool erase = false, dry_run = false;
};

std::int64_t as_signed(std::uint64_t count) { return static_cast<std::int64_t>(count); }

void print_verification(const backup_client::Verification& result, bool has_read, WallTime now) {
  print_lines("problem", result.problems);
  print_lines("note", result.notes);
  const std::string checked =
      fmt::format("{} and {} ({})", counted(as_signed(result.points), "point"),
                  counted(as_signed(result.packs), "pack"),
                  human_bytes(static_cast<double>(result.pack_bytes)));
  if (result.damaged_points == 0) {
    say("{} are complete; {}\n", checked,
        has_read ? "all checksums match" : "--read also checks every record's checksum");
  } else {
    say("of {}, {} cannot be restored whole; other topics of such a point may be\n", checked,
        counted(as_signed(result.damaged_points), "point"));
  }
  say("newest complete exact point: {}\n", point_words(result.last_good_exact, now));
  if (result.last_good != result.last_good_exact)
    say("newest complete inexact point: {}\n", point_words(result.last_good, now));
  if (!result.is_newest_good) {
    say("new points may lack the same records. `cairn backup run` replaces missing objects; for "
        "corrupt records, restart it once with --recopy\n");
  }
}

runtime::Task<int> verify_backup(Session& session, Globals globals,
                                 BackupVerifyArguments arguments) {
  const auto repository = co_await open_backup(session, arguments.location);
  if (!repository) co_return report_backup(session, "open the backup", repository.error());
  Progress progress(globals.errors_go_to_terminal);
  const auto depth = arguments.read ? backup_client::VerifyDepth::every_byte
                                    : backup_client::VerifyDepth::contents;
  const auto result = co_await backup_client::verify(**repository, depth,
                                                     progress_bar(session, progress, "verifying"));
  progress.clear();
  if (!result) co_return report_backup(session, "verify the backup", result.error());
  if (globals.json) {
    Json json;
    json.begin_object().field("points", as_signed(result->points));
    json.field("damaged_points", as_signed(result->damaged_points));
    json.field("packs", as_signed(result->packs)).field("bytes", as_signed(result->pack_bytes));
    write_point(json, "newest_complete", result->last_good);
    write_point(json, "newest_complete_exact", result->last_good_exact);
    write_texts(json, "problems", result->problems);
    write_texts(json, "notes", result->notes);
    Printer().line(json.end_object().text());
  } else {
    print_verification(*result, arguments.read, session.shard.clock().wall());
  }
  co_return result->damaged_points == 0 && result->last_good.point != 0 ? 0 : 1;
}

runtime::Task<int> prune_backup(Session& session, Globals globals, BackupPruneArguments arguments) {
  const auto repository = co_await open_backup(session, arguments.location);
  if (!repository) co_return report_backup(session, "open the backup", repository.error());
  if (!arguments.dry_run) {
    const Result<> is_own = co_await check_folder_owner(session, arguments.location);
    if (!is_own) co_return report_backup(session, "prune the backup", is_own.error());
    fmt::print(stderr, "cairn: pruning the backup of the cluster {} at {}\n",
               (*repository)->history_name(), printable((*repository)->url()));
  }
  Progress progress(globals.errors_go_to_terminal);
  backup_client::PruneOptions options{
      .window = backup_span(arguments.keep),
      .erasure = arguments.erase ? backup::Erasure::all : backup::Erasure::when_half_unused,
      .is_dry_run = arguments.dry_run,
      .on_progress = progress_bar(session, progress, "pruning")};
  const auto result = co_await backup_client::prune(**repository, std::move(options));
  progress.clear();
  if (!result) co_return report_backup(session, "prune the backup", result.error());
  if (globals.json) {
    Json json;
    json.begin_object().field("dry_run", arguments.dry_run);
    json.field("deleted_points", as_signed(result->points));
    json.field("deleted_packs", as_signed(result->packs));
    json.field("rewritten_packs", as_signed(result->rewritten_packs));
    json.field("merged_packs", as_signed(result->merged_packs));
    json.field("freed_bytes", as_signed(result->bytes));
    json.field("kept_points", as_signed(result->kept_points));
    write_point(json, "oldest", result->oldest);
    write_texts(json, "problems", result->problems);
    Printer().line(json.end_object().text());
  } else {
    print_lines("kept, because it is damaged", result->problems);
    say("{} {} and {}, and {} {}: {}{}\nthe oldest of the remaining {} is {}\n",
        arguments.dry_run ? "would delete" : "deleted", counted(as_signed(result->points), "point"),
        counted(as_signed(result->packs), "pack"), arguments.dry_run ? "rewrite" : "rewrote",
        counted(as_signed(result->rewritten_packs), "pack"), arguments.dry_run ? "at least " : "",
        human_bytes(static_cast<double>(result->bytes)),
        counted(as_signed(result->kept_points), "point"),
        point_words(result->oldest, session.shard.clock().wall()));
    if (result->merged_packs > 0) {
      say("{} {} into larger ones\n", arguments.dry_run ? "would merge" : "merged",
          counted(as_signed(result->merged_packs), "pack"));
    }
  }
  co_return result->problems.empty() ? 0 : 1;
}

}  // namespace

void add_backup_verify(CLI::App& backup, Program& program) {
  auto arguments = std::make_shared<BackupVerifyArguments>();
  auto* command = add_command(backup, "verify", "Check that every restore point has its records",
                              "cairn backup verify s3://bucket/prefix --read");
  add_location(*command, arguments->location);
  add_cluster_choice(*command, arguments->location);
  add_store_time(*command, arguments->location);
  command->add_flag("--read", arguments->read,
                    "Also download all records and check their checksums");
  add_json(*command, program);
  choose(*command, program, arguments, verify_backup,
         [&program](const BackupVerifyArguments&) { program.needs_cluster = false; });
}

void add_backup_prune(CLI::App& backup, Program& program) {
  auto arguments = std::make_shared<BackupPruneArguments>();
  auto* command =
      add_command(backup, "prune",
                  "Delete old restore points and the records that only they need, and merge packs",
                  "cairn backup prune s3://bucket/prefix --keep 7d");
  add_location(*command, arguments->location);
  add_cluster_choice(*command, arguments->location);
  command->add_option("--keep", arguments->keep, "Keep the points of this time before the newest")
      ->check(check_backup_span)
      ->capture_default_str();
  command->add_flag(
      "--erase", arguments->erase,
      "Rewrite every pack with unneeded records, not only those that are half unneeded");
  command->add_flag("-n,--dry-run", arguments->dry_run, "Print what would be deleted");
  add_json(*command, program);
  choose(*command, program, arguments, prune_backup,
         [&program](const BackupPruneArguments&) { program.needs_cluster = false; });
}

}  // namespace cairn::cli
