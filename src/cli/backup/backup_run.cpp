// SPDX-License-Identifier: Apache-2.0
// cairn backup run: copies the cluster, and writes restore points.
#include <algorithm>

#include <cairn/backup/claims.hpp>
#include <cairn/backup_client/writer.hpp>
#include <cairn/setup/private_tmp.hpp>

#include "backup_commands.hpp"

namespace cairn::cli {
namespace {

struct BackupRunArguments {
  BackupLocation location;
  backup::Selection selection;
  bool once = false, recopy = false, drop_topics = false;
  std::string interval = "10s", recopy_compacted = "7d";
};

/// A running backup prints a point only if its kind changes, and a line every ten minutes.
class BackupRunPrinter {
 public:
  BackupRunPrinter(Session& session, const Globals& globals)
      : clock_(session.shard.clock()),
        is_json_(globals.json),
        progress_(globals.errors_go_to_terminal) {}

  void note_copied(std::size_t bytes) {
    bytes_ += bytes;
    if (!progress_.due(clock_.now())) return;
    progress_.show(clock_.now(), fmt::format("copied {}; newest point: {}",
                                             human_bytes(static_cast<double>(bytes_)),
                                             point_words(last_.last_whole, clock_.wall())));
  }

  void note_problem(const std::string& problem) {
    progress_.clear();
    fmt::print(stderr, "cairn: {}\n", printable(problem));
    next_line_ = {};  // the next point shows that the backup goes on
  }

  void note_point(const backup::Point& point) {
    const backup::PointHeader& header = point.header;
    const bool is_news =
        last_.number == 0 || last_.kind != header.kind || clock_.now() >= next_line_;
    last_ = header;
    selects_nothing_ = backup::selects_nothing(point);
    has_loss_ = std::ranges::any_of(point.state.losses,
                                    [this](const auto& row) { return row.second.time >= began_; });
    if (!is_json_ && !is_news) return;
    next_line_ = clock_.now() + std::chrono::minutes(10);
    progress_.clear();
    const std::int64_t topics = std::ssize(point.state.topics);
    if (!is_json_) {
      say("point {} ({}) at {}: {}, {} copied in this run\n", header.number, to_string(header.kind),
          backup::time_text(header.time), counted(topics, "topic"),
          human_bytes(static_cast<double>(bytes_)));
      return;
    }
    Json json;
    json.begin_object().field("point", static_cast<std::int64_t>(header.number));
    json.field("time", header.time).field("kind", to_string(header.kind)).field("topics", topics);
    json.field("copied_bytes", static_cast<std::int64_t>(bytes_));
    write_texts(json, "flaws", header.flaws);
    write_texts(json, "omissions", header.omissions);
    Printer().line(json.end_object().text());
  }

  bool is_complete() const {
    return last_.kind == backup::PointKind::exact && last_.omissions.empty() && !has_loss_ &&
           !selects_nothing_;
  }
  void end() { progress_.clear(); }

 private:
  runtime::Clock& clock_;
  bool is_json_;
  Progress progress_;
  std::uint64_t bytes_ = 0;
  backup::PointHeader last_;
  Instant next_line_{};
  std::int64_t began_ = to_timestamp(clock_.wall());
  bool has_loss_ = false;  // that this run has found
  bool selects_nothing_ = false;
};

Result<> check_backup_is_kept(Session& session, const BackupLocation& location) {
  const auto store = backup_client::parse_location(location.url, session.processes.absolute("."));
  const auto* folder = store ? std::get_if<config::FolderLocation>(&store->location) : nullptr;
  if (folder == nullptr) return {};
  return setup::check_outside_private_tmp(folder->path, runtime::asio::locate_file);
}

runtime::Task<int> run_backup(Session& session, Globals globals, BackupRunArguments arguments,
                              backup_client::Clients& source) {
  if (const Result<> kept = check_backup_is_kept(session, arguments.location); !kept)
    co_return refuse(kept.error().message());
  const auto repository = open_repository(session, arguments.location);
  if (!repository) co_return report_backup(session, "open the backup", repository.error());
  const Result<> is_own = co_await check_folder_owner(session, arguments.location);
  if (!is_own) co_return report_backup(session, "open the backup", is_own.error());
  BackupRunPrinter printer(session, globals);
  backup_client::WriterOptions options{
      .selection = arguments.selection,
      .runs_once = arguments.once,
      .copies_all_anew = arguments.recopy,
      .may_drop_topics = arguments.drop_topics,
      .interval = backup_span(arguments.interval),
      .compacted_age = backup_span(arguments.recopy_compacted),
      .on_point = [&](const backup::Point& point) { printer.note_point(point); },
      .on_copied = [&](std::size_t bytes) { printer.note_copied(bytes); },
      .on_problem = [&](const std::string& problem) { printer.note_problem(problem); }};
  session.judges_signals = !options.runs_once;
  const Result<> written =
      co_await backup_client::write_backup(**repository, source, std::move(options), session.stop);
  printer.end();
  if (!written) co_return report_backup(session, "back up the cluster", written.error());
  co_return arguments.once && !printer.is_complete() ? exit_incomplete : 0;
}

}  // namespace

void add_backup_run(CLI::App& backup, Program& program) {
  auto arguments = std::make_shared<BackupRunArguments>();
  auto* command = add_command(
      backup, "run", "Copy the cluster, and write a restore point at each interval until stopped",
      "cairn backup run s3://bucket/prefix\n  cairn backup run /var/backups/cairn --once");
  add_location(*command, arguments->location);
  add_selection(*command, arguments->selection.included, arguments->selection.excluded, "Copy");
  command->add_flag(
      "--once", arguments->once,
      "Write one point and exit; the exit code is 3 if it is inexact or lacks something");
  command->add_flag(
      "--drop-topics", arguments->drop_topics,
      "Go on although the choice of topics, or a rebuilt cluster, lacks topics of the backup");
  command->add_option("--interval", arguments->interval, "Time between restore points")
      ->check(check_backup_span)
      ->capture_default_str();
  command
      ->add_option(
          "--recopy-compacted", arguments->recopy_compacted,
          "Copy a compacted partition anew after this time, so that old values can be pruned")
      ->check(check_backup_span)
      ->capture_default_str();
  command->add_flag("--recopy", arguments->recopy,
                    "Copy all partitions anew once, as after objects were lost");
  add_json(*command, program);
  choose(*command, program, arguments, run_backup, [&program](const BackupRunArguments& given) {
    if (backup_span(given.interval) < std::chrono::milliseconds(100))
      throw CLI::ValidationError("--interval", "it must be at least 100ms");
    program.explains_itself = true;
    program.globals.client_id = "cairn-backup";
  });
}

}  // namespace cairn::cli
