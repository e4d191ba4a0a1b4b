// SPDX-License-Identifier: Apache-2.0
#include "record_browser.hpp"

#include <deque>

#include <cairn/base/clamp.hpp>
#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>

#include "record_merge.hpp"

namespace cairn::console {
namespace {

using runtime::Task;
using std::chrono::milliseconds;

constexpr Duration longest_call = milliseconds(250);
/// A wait occupies the connection to the leader, so it is short. It happens only at the end, and
/// while the leader downloads remote records.
constexpr milliseconds longest_fetch_wait(500);
constexpr std::size_t most_decompressed = std::size_t{16} << 20;

std::unexpected<Error> denied() {
  return fail(ErrorCode::topic_authorization_failed,
              "reading records needs the Read permission on the topic");
}

/// Without a fetch, a user who may not read the topic would be shown an empty list.
Task<Result<>> check_permission(client::Cluster& cluster, const Browsing& browsing) {
  if (browsing.starts.empty()) co_return Result<>{};
  const auto [index, start] = *browsing.starts.begin();
  const BrokerId leader = browsing.topic.partitions[static_cast<std::size_t>(index.value())].leader;
  std::map<TopicPartition, Offset> from = {{{browsing.topic.name, index}, start}};
  const auto logs = co_await survey::fetch_logs(cluster, leader, std::move(from),
                                                {.partition_bytes = 1}, cluster.call_deadline());
  if (logs && !logs->empty() && logs->front().error == ErrorCode::topic_authorization_failed)
    co_return denied();
  co_return Result<>{};
}

/// One fetch from each leader, and the matches among the fetched records.
class Round {
 public:
  Round(client::Cluster& cluster, Browsing& browsing, std::size_t& budget, RecordMerge& merge)
      : cluster_(cluster), browsing_(browsing), budget_(budget), merge_(merge) {}

  /// False if no partition has advanced or changed its window.
  Task<Result<bool>> run(milliseconds wait) {
    constexpr std::size_t bytes_per_round = std::size_t{2} << 20;
    const Cursor before = browsing_.cursor;
    std::map<BrokerId, std::map<TopicPartition, Offset>> by_leader;
    const std::vector<PartitionIndex> wanted = merge_.partitions_to_read();
    for (const PartitionIndex index : wanted) {
      const Offset from = browsing_.is_backward ? window_start(index) : before.at(index);
      if (from == no_offset) continue;
      const BrokerId leader =
          browsing_.topic.partitions[static_cast<std::size_t>(index.value())].leader;
      by_leader[leader].emplace(TopicPartition{browsing_.topic.name, index}, from);
    }
    const survey::FetchLimits limits{
        .partition_bytes = static_cast<std::int32_t>(std::max<std::size_t>(
            bytes_per_round / std::max<std::size_t>(wanted.size(), 1), 16 << 10)),
        .total_bytes = bytes_per_round,
        .wait = wait,
        .wants_outcomes = true};
    std::vector<Task<>> fetches;
    fetches.reserve(by_leader.size());
    for (auto& [leader, from] : by_leader)
      fetches.push_back(fetch(leader, std::move(from), limits));
    co_await runtime::do_all(cluster_.shard().context(), std::move(fetches));
    if (is_denied_) co_return denied();
    co_return has_narrowed_ || browsing_.cursor != before;
  }

 private:
  /// The progress through one fetched log.
  struct Scan {
    std::deque<BrowsedRecord> matches = {};  // in the order of their offsets
    std::int64_t records = 0;
    Offset next = no_offset;
    std::optional<std::int64_t> first_timestamp = {};
    bool has_dropped = false;  // older matches, which a backward read returns to later
  };

  /// A log can only be fetched forwards. A backward read therefore scans a window of offsets below
  /// the cursor, and makes it smaller if one fetch does not reach its end.
  Offset window_start(PartitionIndex index) {
    constexpr std::int64_t first_search_window = 1'000;
    std::int64_t& window = merge_.of(index).window;
    if (window == 0)
      window = browsing_.filter.matches_all() ? static_cast<std::int64_t>(browsing_.limit)
                                              : first_search_window;
    return std::max(browsing_.starts.at(index), browsing_.cursor.at(index) - window);
  }

  Task<> fetch(BrokerId leader, std::map<TopicPartition, Offset> from, survey::FetchLimits limits) {
    for (const auto& [partition, offset] : from) merge_.of(partition.partition).has_failed = true;
    if (leader == no_broker) co_return;  // the lookup of its offsets has reported that
    const auto logs = co_await survey::fetch_logs(cluster_, leader, std::move(from), limits,
                                                  cluster_.call_deadline());
    if (!logs) {
      browsing_.problems.insert(
          fmt::format("cannot fetch from broker {}: {}", leader, logs.error().message()));
      co_return;
    }
    for (const survey::FetchedLog& log : *logs) co_await examine(log);
  }

  Task<> examine(survey::FetchedLog log) {
    const PartitionIndex index = log.partition.partition;
    is_denied_ |= log.error == ErrorCode::topic_authorization_failed;
    if (log.error != ErrorCode::none) {
      browsing_.problems.insert(fmt::format("cannot read {} at offset {}: {}", log.partition,
                                            log.from, to_string(log.error)));
      co_return;
    }
    merge_.of(index).has_failed = false;
    browsing_.ends[index] = log.end;
    const Offset from = log.from;
    const survey::TransactionOutcomes outcomes(log);
    Scan scan{.next = from};
    while (time_left_ > Duration::zero()) {
      auto missing = scan_records(log, outcomes, scan);
      if (!missing) break;
      const Instant began = cluster_.now();
      static_cast<void>(co_await browsing_.registry->load(*std::move(missing)));  // records show it
      time_left_ -= cluster_.now() - began;
      log.from = scan.next;
    }
    if (browsing_.is_backward) {
      if (!finish_window(log, from, scan)) co_return;
    } else {
      browsing_.cursor[index] = scan.next;
    }
    browsing_.scanned += scan.records;
    merge_.add(index, std::move(scan.matches));
  }

  /// Stops before a record whose schema is not loaded, and returns that schema.
  std::optional<registry::Missing> scan_records(const survey::FetchedLog& log,
                                                const survey::TransactionOutcomes& outcomes,
                                                Scan& scan) {
    const PartitionIndex index = log.partition.partition;
    const Instant deadline = cluster_.now() + time_left_;
    const std::size_t wanted = browsing_.limit - browsing_.records.size();
    const Offset end = browsing_.is_backward ? browsing_.cursor.at(index) : Offset(INT64_MAX);
    std::optional<registry::Missing> missing;
    const survey::Scanned scanned =
        survey::scan(log, budget_, [&](const record::RecordView& record) {
          if (record.offset >= end) return false;
          missing = missing_schema(browsing_.registry, log.partition.topic, record);
          if (missing) return false;
          if (++scan.records == 1) scan.first_timestamp = record.timestamp;
          const ShownRecord shown(log.partition.topic, record, browsing_.registry,
                                  outcomes.of(record.offset));
          note_if_unsearchable(shown);
          if (browsing_.filter.matches(shown.searched())) {
            scan.matches.push_back({index, record.offset, record.timestamp,
                                    shown.json(index, ShownRecord::Extent::start)});
          }
          if (scan.matches.size() > wanted) {
            scan.matches.pop_front();
            scan.has_dropped = true;
          }
          return (browsing_.is_backward || scan.matches.size() < wanted) &&
                 cluster_.now() < deadline;
        });
    time_left_ = deadline - cluster_.now();
    scan.next = missing ? scanned.next - 1 : scanned.next;
    if (!scanned.problem.empty()) browsing_.problems.insert(scanned.problem);
    return missing;
  }

  void note_if_unsearchable(const ShownRecord& shown) {
    if (!browsing_.filter.reads_whole(shown.searched())) {
      browsing_.problems.insert(
          fmt::format("this expression searches only the first {} of a key or value: use a simpler "
                      "one for larger records",
                      human_bytes(static_cast<double>(browsing_.filter.longest_searched()))));
    }
    for (const auto* part : {&shown.key, &shown.value}) {
      if (browsing_.filter.matches_all() || !*part ||
          code_of((*part)->json) != ErrorCode::network_exception)
        continue;
      browsing_.problems.emplace(
          "the schema registry cannot be used, so some records were searched only as bytes");
    }
  }

  /// False if the scan has not reached the end of the window, so its matches are not the newest.
  bool finish_window(const survey::FetchedLog& log, Offset from, const Scan& scan) {
    constexpr std::int64_t largest_window = std::int64_t{1} << 40;
    RecordMerge::Stretch& stretch = merge_.of(log.partition.partition);
    Offset& cursor = browsing_.cursor.at(log.partition.partition);
    if (scan.next < std::min(cursor, log.end)) {
      if (scan.next <= from) return false;
      stretch.window = clamp_value<std::int64_t>((scan.next - from) / 2, 1, cursor - scan.next);
      has_narrowed_ = true;
      return false;
    }
    stretch.window = std::min(stretch.window * 2, largest_window);
    cursor = scan.has_dropped ? scan.matches.front().offset : from;
    stretch.unread_until = scan.has_dropped ? scan.matches.front().timestamp
                                            : scan.first_timestamp.value_or(stretch.unread_until);
    return true;
  }

  client::Cluster& cluster_;
  Browsing& browsing_;
  std::size_t& budget_;
  RecordMerge& merge_;
  Duration time_left_ = longest_call;  // for matching; the waits for brokers do not count
  bool is_denied_ = false, has_narrowed_ = false;
};

/// The next call begins anew, so this one goes on until it has advanced. If it cannot read all
/// partitions in time, it gives up the order between them.
Task<Result<>> browse_backward(client::Cluster& cluster, Browsing& browsing) {
  constexpr std::chrono::seconds longest_search_for_order(3);
  const Instant began = cluster.now();
  std::size_t budget = most_decompressed;
  RecordMerge merge(browsing);
  if (merge.partitions_to_read().empty()) co_return co_await check_permission(cluster, browsing);
  milliseconds wait(0);
  while (browsing.records.size() < browsing.limit && !merge.partitions_to_read().empty()) {
    const Duration spent = cluster.now() - began;
    const bool is_spent = budget == 0 || spent >= longest_call;
    if (merge.has_advanced() ? is_spent : spent >= longest_search_for_order || merge.is_full())
      break;
    if (budget == 0) budget = most_decompressed;
    Round round(cluster, browsing, budget, merge);
    CO_TRY(const bool has_changed, co_await round.run(wait));
    merge.take(RecordMerge::Order::strict);
    if (!has_changed && std::exchange(wait, longest_fetch_wait) == longest_fetch_wait) break;
  }
  if (!merge.has_advanced()) {
    merge.take(RecordMerge::Order::loose);
    if (!browsing.records.empty())
      browsing.problems.emplace(
          "not all partitions were read in time, so newer records may follow");
  }
  merge.finish();
  co_return Result<>{};
}

}  // namespace

std::string cursor_text(const Cursor& cursor) {
  std::string text;
  for (const auto& [index, offset] : cursor)
    text += fmt::format("{}{}.{}", text.empty() ? "" : "_", index, offset);
  return text;
}

Result<Cursor> parse_cursor(std::string_view text) {
  Cursor cursor;
  for (std::string_view rest = text; !rest.empty();) {
    const auto take = [&rest](char separator) {
      const bool found = rest.starts_with(separator);
      if (found) rest.remove_prefix(1);
      return found;
    };
    const std::int32_t index = text::take_number<std::int32_t>(rest).value_or(-1);
    const std::int64_t offset =
        take('.') ? text::take_number<std::int64_t>(rest).value_or(INT64_MIN) : INT64_MIN;
    if (index < 0 || offset < no_offset.value() || !(rest.empty() || take('_')))
      return invalid("cursor is not one that this API has returned");
    cursor[PartitionIndex(index)] = Offset(offset);
  }
  return cursor;
}

std::int64_t Browsing::remaining() const {
  std::int64_t sum = 0;
  for (const auto& [index, end] : ends) {
    const Offset at = cursor.at(index);
    sum += std::max<std::int64_t>(is_backward ? at - starts.at(index) : end - at, 0);
  }
  return sum;
}

Task<Result<>> browse(client::Cluster& cluster, Browsing& browsing) {
  if (browsing.is_backward) co_return co_await browse_backward(cluster, browsing);
  const Instant deadline = cluster.now() + longest_call;
  std::size_t budget = most_decompressed;
  milliseconds wait(0);
  while (browsing.records.size() < browsing.limit && budget > 0 && cluster.now() < deadline) {
    RecordMerge merge(browsing);
    Round round(cluster, browsing, budget, merge);
    CO_TRY(const bool has_advanced, co_await round.run(wait));
    merge.take(RecordMerge::Order::loose);
    merge.finish();
    if (has_advanced && browsing.remaining() > 0) continue;
    const bool is_downloading = browsing.remaining() > 0 && browsing.problems.empty();
    if (!browsing.records.empty() || (!is_downloading && (!browsing.waits || wait.count() > 0)))
      break;
    wait = longest_fetch_wait;
  }
  co_return Result<>{};
}

}  // namespace cairn::console
