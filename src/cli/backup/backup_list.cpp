// SPDX-License-Identifier: Apache-2.0
// cairn backup list: what a backup has, and since when.
#include <cairn/backup/claims.hpp>
#include <cairn/backup/pack_watch.hpp>
#include <cairn/backup/restore_plan.hpp>

#include "backup_commands.hpp"

namespace cairn::cli {
namespace {

struct BackupListArguments {
  BackupLocation location;
  bool points = false;
};

struct ListedHistory {
  backup::Point newest = {};
  backup::LastSeen oldest = {};
  std::int64_t points = 0;
  std::uint64_t bytes = 0;
  bool is_newest_damaged = false, lacks_points = false;
  std::vector<std::string> missing = {};          // what the listings alone show
  std::vector<backup::PointHeader> headers = {};  // only with --points
};

/// Reading the packs would take as long as `verify`, so only the listings are compared.
std::vector<std::string> missing_objects(const backup::Point& newest,
                                         const backup_client::Repository::Points& points,
                                         const std::vector<backup::ListedPack>& packs) {
  std::vector<std::string> missing;
  const std::uint64_t exact = newest.header.last_exact.point;
  if (exact != 0 && !points.contains(exact))
    missing.push_back(fmt::format("the object points/{:012} is missing", exact));
  backup::PackWatch watch(newest.header.next_pack, {});
  watch.follow(newest);
  if (const Result<> listed = watch.take_listing(watch.scope_of_all(), packs); !listed)
    missing.emplace_back(listed.error().message());
  return missing;
}

runtime::Task<Result<ListedHistory>> read_history(backup_client::Repository& repository,
                                                  bool with_points) {
  constexpr std::size_t points_at_once = 256;
  const backup_client::Repository::Points& points = repository.points();
  ListedHistory history;
  CO_TRY(history.newest, co_await repository.load_newest_intact());
  history.points = std::ssize(points);
  history.is_newest_damaged =
      points.empty() || history.newest.header.number != points.rbegin()->first;
  std::erase_if(history.newest.state.deleted_topics,
                [&](const auto& row) { return !points.contains(row.second.point); });
  CO_TRY(const auto packs, co_await repository.list_packs());
  for (const backup::ListedPack& pack : packs) history.bytes += pack.bytes;
  history.missing = missing_objects(history.newest, points, packs);
  history.lacks_points = !history.missing.empty();  // `prune` may have overtaken the newest point
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, object] : points) {
    history.bytes += object.size;
    if (with_points || numbers.empty()) numbers.push_back(number);
  }
  for (std::span<const std::uint64_t> left = numbers; !left.empty();) {
    const auto read =
        co_await repository.read_points(left.first(std::min(left.size(), points_at_once)));
    left = left.subspan(read.size());
    for (const Result<backup::StoredPoint>& point : read) {
      if (!point && !backup_client::is_damage(point.error()))
        co_return std::unexpected(point.error());
      history.lacks_points |= !point;
      if (point && history.oldest.point == 0)
        history.oldest = {point->header.number, point->header.time};
      if (point && with_points) history.headers.push_back(point->header);
    }
  }
  co_return history;
}

/// A concurrent `prune` may delete points between their listing and their download.
runtime::Task<Result<ListedHistory>> read_current_history(backup_client::Repository& repository,
                                                          bool with_points) {
  for (;;) {
    CO_TRY(ListedHistory history, co_await read_history(repository, with_points));
    if (!history.lacks_points) co_return history;
    CO_TRY(const bool have_changed, co_await repository.have_points_changed(repository.points()));
    if (!have_changed) co_return history;
  }
}

std::vector<std::string> remarks_on(const ListedHistory& history) {
  const backup::PointHeader& header = history.newest.header;
  std::vector<std::string> remarks;
  if (history.is_newest_damaged)
    remarks.emplace_back("the newest point is damaged; run `cairn backup verify`");
  for (const std::string& what : history.missing)
    remarks.push_back(what + ", so the newest points may not restore; run `cairn backup verify`");
  if (backup::selects_nothing(history.newest))
    remarks.emplace_back("the newest point has no topic, because --topic and --exclude match none");
  if (header.kind == backup::PointKind::partial && header.number != 0)
    remarks.emplace_back("a copy was under way at the newest point");
  if (!header.selection.empty()) remarks.push_back("the backup has only " + header.selection);
  for (const std::string& flaw : header.flaws)
    remarks.push_back("the newest point is not exact: " + flaw);
  for (const std::string& what : header.omissions) remarks.push_back("the backup lacks " + what);
  for (const auto& [copy, loss] : history.newest.state.losses)
    remarks.push_back(backup::describe(loss));
  return remarks;
}

/// Offsets between the log starts and ends, which include those of markers and compacted records.
std::int64_t offsets_in(const backup::State& state, const std::string& topic) {
  std::int64_t sum = 0;
  auto row = state.copies.lower_bound({topic, PartitionIndex(0)});
  for (; row != state.copies.end() && row->first.topic == topic; ++row)
    sum += row->second.end - row->second.start;
  return sum;
}

void print_history(const std::string& cluster, const ListedHistory& history, WallTime now) {
  const backup::State& state = history.newest.state;
  const backup::PointHeader& header = history.newest.header;
  say("cluster       {}\nstored        {} in {}\noldest        {}\nnewest exact  {}\n",
      printable(cluster), human_bytes(static_cast<double>(history.bytes)),
      counted(history.points, "point"), point_words(history.oldest, now),
      point_words(header.last_exact, now));
  if (header.last_whole != header.last_exact)
    say("newest        {}, inexact\n", point_words(header.last_whole, now));
  say("records       not checked; `cairn backup verify` checks that the points have them all\n");
  Table topics({"TOPIC", "ID", ">PARTITIONS", ">OFFSETS", "LAST POINT"});
  for (const auto& [name, topic] : state.topics) {
    topics.add({name, topic.id.text(), fmt::to_string(topic.partitions),
                fmt::to_string(offsets_in(state, name)), "the newest"});
  }
  for (const auto& [topic, seen] : state.deleted_topics)
    topics.add({topic.first, topic.second.text(), "-", "-",
                point_words(seen, now) + ", then deleted or dropped"});
  if (!topics.empty()) say("\n{}", topics.text());
  Table points({">POINT", "TIME", "KIND"});
  for (const backup::PointHeader& point : history.headers)
    points.add(
        {fmt::to_string(point.number), backup::time_text(point.time), to_string(point.kind)});
  if (!points.empty()) say("\n{}", points.text());
  print_lines("note", remarks_on(history));
}

void write_history(Json& json, const std::string& cluster, const ListedHistory& history) {
  const backup::State& state = history.newest.state;
  json.begin_object().field("cluster_id", cluster).field("point_count", history.points);
  json.field("bytes", static_cast<std::int64_t>(history.bytes));
  write_point(json, "oldest", history.oldest);
  write_point(json, "newest", history.newest.header.last_whole);
  write_point(json, "newest_exact", history.newest.header.last_exact);
  json.field("records_checked", false).key("topics").begin_array();
  for (const auto& [name, topic] : state.topics) {
    json.begin_object().field("name", name).field("id", topic.id.text());
    json.field("partitions", topic.partitions)
        .field("offsets", offsets_in(state, name))
        .end_object();
  }
  json.end_array().key("deleted_topics").begin_array();
  for (const auto& [topic, seen] : state.deleted_topics) {
    json.begin_object().field("name", topic.first).field("id", topic.second.text());
    write_point(json, "last", seen);
    json.end_object();
  }
  json.end_array().key("points").begin_array();
  for (const backup::PointHeader& point : history.headers) {
    json.begin_object().field("point", static_cast<std::int64_t>(point.number));
    json.field("time", point.time).field("kind", to_string(point.kind)).end_object();
  }
  write_texts(json.end_array(), "notes", remarks_on(history));
  json.end_object();
}

runtime::Task<int> list_backup(Session& session, Globals globals, BackupListArguments arguments) {
  const auto repository = open_repository(session, arguments.location);
  if (!repository) co_return report_backup(session, "open the backup", repository.error());
  Result<std::vector<std::string>> clusters = co_await (*repository)->clusters();
  if (!clusters) co_return report_backup(session, "list the backup", clusters.error());
  if (!arguments.location.cluster.empty()) clusters->assign(1, arguments.location.cluster);
  Json json;
  json.begin_array();
  int code = 0;
  for (const std::string& cluster : *clusters) {
    const Result<> opened = co_await (*repository)->open_history(cluster);
    Result<ListedHistory> history = ListedHistory();
    if (opened) history = co_await read_current_history(**repository, arguments.points);
    if (!opened || !history) {
      code = report_backup(session, "list the backup", opened ? history.error() : opened.error());
    } else if (globals.json) {
      write_history(json, cluster, *history);
    } else {
      if (cluster != clusters->front()) say("\n");
      print_history(cluster, *history, session.shard.clock().wall());
    }
  }
  if (globals.json) Printer().line(json.end_array().text());
  co_return code;
}

}  // namespace

void add_backup_list(CLI::App& backup, Program& program) {
  auto arguments = std::make_shared<BackupListArguments>();
  auto* command = add_command(backup, "list", "Show a backup's restore points and topics",
                              "cairn backup list s3://bucket/prefix");
  add_location(*command, arguments->location);
  add_cluster_choice(*command, arguments->location);
  add_store_time(*command, arguments->location);
  command->add_flag("--points", arguments->points, "Show every point");
  add_json(*command, program);
  choose(*command, program, arguments, list_backup,
         [&program](const BackupListArguments&) { program.needs_cluster = false; });
}

}  // namespace cairn::cli
