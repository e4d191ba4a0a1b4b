// SPDX-License-Identifier: Apache-2.0
// `cairn backup` and `cairn restore`, each command declared in the file of its name, and what they
// share: the backup's location. Owner: declare().
#pragma once

#include <cairn/backup_client/repository.hpp>
#include <cairn/backup_client/upkeep.hpp>

#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli {

void add_backup_run(CLI::App& backup, Program& program);
void add_backup_list(CLI::App& backup, Program& program);
void add_backup_verify(CLI::App& backup, Program& program);
void add_backup_prune(CLI::App& backup, Program& program);

/// All records are there, but something else is not; the message says what.
inline constexpr int exit_incomplete = 3;

struct BackupLocation {
  std::string url;
  std::string cluster;
  std::string store_time;
  bool uses_instance_metadata = false;
};

void add_location(CLI::App& command, BackupLocation& location);
void add_cluster_choice(CLI::App& command, BackupLocation& location);
void add_store_time(CLI::App& command, BackupLocation& location);
void add_selection(CLI::App& command, std::vector<std::string>& topics,
                   std::vector<std::string>& excluded, const std::string& verb);
/// For CLI11: empty if the text is a time, or a length of time.
std::string check_backup_time(const std::string& text);
std::string check_backup_span(const std::string& text);
Result<std::int64_t> parse_backup_time(std::string_view text, WallTime now);
/// REQUIRES: check_backup_span() accepts it.
Duration backup_span(const std::string& text);

Result<std::unique_ptr<backup_client::Repository>> open_repository(Session& session,
                                                                   const BackupLocation& location);
/// The same with the history of one cluster open.
runtime::Task<Result<std::unique_ptr<backup_client::Repository>>> open_backup(
    Session& session, BackupLocation location);
/// Fails if this user would write files into a folder whose writer could not read them.
runtime::Task<Result<>> check_folder_owner(Session& session, BackupLocation location);
/// One message with the cause and the remedy; returns 1.
int report_backup(const Session& session, std::string_view doing, const Error& error);
void print_lines(std::string_view label, const std::vector<std::string>& lines);
void write_texts(Json& json, std::string_view name, const std::vector<std::string>& texts);
/// An object with the point's number and time, or null.
void write_point(Json& json, std::string_view name, const backup::LastSeen& point);
/// "point 7 of 2027-01-31 12:00:00 UTC (42 s ago)".
std::string point_words(const backup::LastSeen& point, WallTime now);
/// Shows a bar on the terminal.
backup_client::OnProgress progress_bar(Session& session, Progress& progress, std::string what);

}  // namespace cairn::cli
