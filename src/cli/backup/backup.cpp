// SPDX-License-Identifier: Apache-2.0
// cairn backup, and what its commands share with cairn restore.
#include <algorithm>

#include <cairn/base/text.hpp>

#include "backup_commands.hpp"
#include "records/positions.hpp"

namespace cairn::cli {
namespace {

std::string check_topic_entry(const std::string& entry) {
  const std::size_t odd =
      entry.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
  if (!entry.empty() && (odd == std::string::npos || entry.substr(odd) == "*")) return "";
  return fmt::format("expected a topic's name, or a prefix that ends in *, found '{}'", entry);
}

}  // namespace

void add_location(CLI::App& command, BackupLocation& location) {
  command.add_option("url", location.url, "The backup: s3://BUCKET/PREFIX, or a folder")
      ->required()
      ->check([](const std::string& url) -> std::string {
        const auto parsed = backup_client::parse_location(url, "");
        return parsed ? "" : parsed.error().message();
      });
  command.add_flag("--instance-metadata", location.uses_instance_metadata,
                   "On EC2, take the S3 credentials from the instance's role");
}

void add_cluster_choice(CLI::App& command, BackupLocation& location) {
  command.add_option("--cluster", location.cluster,
                     "The ID of the source cluster, if the backup has several");
}

void add_store_time(CLI::App& command, BackupLocation& location) {
  command
      .add_option("--store-time", location.store_time,
                  "Read a versioned bucket as it was at this time, before objects were deleted")
      ->check(check_backup_time);
}

void add_selection(CLI::App& command, std::vector<std::string>& topics,
                   std::vector<std::string>& excluded, const std::string& verb) {
  command
      .add_option("-t,--topic", topics,
                  verb + " only this topic, or those with a prefix that ends in *; repeatable")
      ->delimiter(',')
      ->check(check_topic_entry);
  command.add_option("--exclude", excluded, "Leave out this topic or prefix; repeatable")
      ->delimiter(',')
      ->check(check_topic_entry);
}

Result<std::int64_t> parse_backup_time(std::string_view text, WallTime now) {
  return parse_time(text.substr(text.starts_with('@') ? 1 : 0), now);
}

std::string check_backup_time(const std::string& text) {
  const Result<std::int64_t> time = parse_backup_time(text, WallTime());
  return time ? "" : time.error().message();
}

std::string check_backup_span(const std::string& text) {
  if (parse_span(text)) return "";
  return fmt::format("expected a length of time such as 30s, 12h or 7d, found '{}'", text);
}

Duration backup_span(const std::string& text) {
  constexpr std::chrono::milliseconds longest = std::chrono::years(100);
  return std::min(std::chrono::milliseconds(parse_span(text).value_or(0)), longest);
}

Result<std::unique_ptr<backup_client::Repository>> open_repository(Session& session,
                                                                   const BackupLocation& location) {
  if (session.http == nullptr) return invalid("backups are not supported in this environment");
  const remote::RemoteSeams seams{session.shard,
                                  session.disk,
                                  *session.http,
                                  {session.environment.begin(), session.environment.end()}};
  TRY(config::RemoteStorageConfig store,
      backup_client::parse_location(location.url, session.processes.absolute(".")));
  if (auto* s3 = std::get_if<config::S3Location>(&store.location))
    s3->uses_instance_metadata = location.uses_instance_metadata;
  std::optional<WallTime> as_of;
  if (!location.store_time.empty()) {
    TRY(const std::int64_t time,
        parse_backup_time(location.store_time, session.shard.clock().wall()));
    as_of = from_timestamp(time);
  }
  return std::make_unique<backup_client::Repository>(std::move(store), seams, as_of);
}

runtime::Task<Result<std::unique_ptr<backup_client::Repository>>> open_backup(
    Session& session, BackupLocation location) {
  CO_TRY(std::unique_ptr<backup_client::Repository> repository, open_repository(session, location));
  CO_TRY(co_await repository->open_history(location.cluster));
  co_return repository;
}

runtime::Task<Result<>> check_folder_owner(Session& session, BackupLocation location) {
  CO_TRY(const config::RemoteStorageConfig store,
         backup_client::parse_location(location.url, session.processes.absolute(".")));
  const auto* folder = std::get_if<config::FolderLocation>(&store.location);
  if (folder == nullptr || session.processes.owns(folder->path + "/clusters")) co_return Result<>();
  // Some network file systems give every file the same owner, which only a new file shows.
  const std::string probe = folder->path + "/clusters/owner.partial";
  const bool is_created =
      (co_await session.disk.open(probe, runtime::OpenMode::create)).has_value();
  const bool differs = is_created && session.processes.owns(probe);
  if (is_created) static_cast<void>(co_await session.disk.remove(probe));
  if (!differs) co_return Result<>();
  co_return invalid(
      fmt::format("the files in {} belong to another user, who could not read new ones; run the "
                  "command as that user, with `sudo -u`",
                  folder->path));
}

int report_backup(const Session& session, std::string_view doing, const Error& error) {
  if (session.stop.is_set()) return report_stopped("it was complete");
  std::fflush(stdout);
  std::string text;
  for (const std::string_view line : text::split(error.message(), '\n'))
    text += printable(line) + "\n";
  const bool has_code = error.code != ErrorCode::invalid_config && error.detail.empty();
  fmt::print(stderr, "cairn: failed to {}: {}{}", doing,
             has_code ? to_string(error.code) + ": " : "", text);
  if (backup_client::is_damage(error)) {
    fmt::print(stderr, "  `cairn backup verify --read` names the last point that is complete.\n");
  }
  return 1;
}

void print_lines(std::string_view label, const std::vector<std::string>& lines) {
  for (const std::string& line : lines) say("{}: {}\n", label, printable(line));
}

void write_texts(Json& json, std::string_view name, const std::vector<std::string>& texts) {
  json.key(name).begin_array();
  for (const std::string& text : texts) json.value(text);
  json.end_array();
}

void write_point(Json& json, std::string_view name, const backup::LastSeen& point) {
  json.key(name);
  if (point.point == 0) {
    json.null();
    return;
  }
  json.begin_object().field("point", static_cast<std::int64_t>(point.point));
  json.field("time", point.time).end_object();
}

std::string point_words(const backup::LastSeen& point, WallTime now) {
  if (point.point == 0) return "none";
  const std::int64_t age_ms = std::max<std::int64_t>(to_timestamp(now) - point.time, 0);
  return fmt::format("point {} of {} ({} ago)", point.point, backup::time_text(point.time),
                     human_duration(std::chrono::milliseconds(age_ms)));
}

backup_client::OnProgress progress_bar(Session& session, Progress& progress, std::string what) {
  return [&session, &progress, what = std::move(what)](std::uint64_t done, std::uint64_t total) {
    constexpr std::uint64_t width = 30;
    const Instant now = session.shard.clock().now();
    if (!progress.due(now) || total == 0) return;
    progress.show(now, fmt::format("{} [{:<{}}] {}%", what, std::string(done * width / total, '#'),
                                   width, done * 100 / total));
  };
}

void add_backup(CLI::App& app, Program& program) {
  CLI::App* backup = add_command(app, "backup", "Back up a cluster continuously, and check backups",
                                 "cairn backup run s3://bucket/prefix");
  backup->require_subcommand(1);
  add_backup_run(*backup, program);
  add_backup_list(*backup, program);
  add_backup_verify(*backup, program);
  add_backup_prune(*backup, program);
}

}  // namespace cairn::cli
