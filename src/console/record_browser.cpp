// SPDX-License-Identifier: Apache-2.0
#include "record_browser.hpp"

#include <deque>

#include <re2/re2.h>

#include <cairn/base/json.hpp>
#include <cairn/base/text.hpp>
#include <cairn/survey/record_reader.hpp>

namespace cairn::console {
namespace {

using runtime::Task;

constexpr Duration longest_call = std::chrono::milliseconds(250);
constexpr std::size_t most_decompressed = std::size_t{16} << 20;
constexpr std::size_t longest_content = std::size_t{16} << 10, longest_header = 1'024,
                      most_headers = 100;

void write_content(Json& json, const char* name, record::OptionalBytes bytes, std::size_t longest) {
  if (!bytes) return static_cast<void>(json.key(name).null());
  json.key(name).begin_object().field("size", static_cast<std::int64_t>(bytes->size()));
  json.key("base64").base64(bytes->first(std::min(longest, bytes->size())));
  json.field("truncated", bytes->size() > longest).end_object();
}

BrowsedRecord browsed(PartitionIndex partition, const record::RecordView& record) {
  Json json;
  json.begin_object()
      .field("partition", partition.value())
      .field("offset", fmt::format("{}", record.offset));
  json.field("timestamp", fmt::format("{}", record.timestamp));
  write_content(json, "key", record.key, longest_content);
  write_content(json, "value", record.value, longest_content);
  json.key("headers").begin_array();
  std::size_t written = 0;
  for (const record::Header header : record.headers) {
    if (++written > most_headers) break;
    write_content(json.begin_object().field("name", header.key.substr(0, longest_header)), "value",
                  header.value, longest_header);
    json.end_object();
  }
  return {partition, record.offset, record.timestamp,
          std::move(json.end_array().end_object().text())};
}

/// One fetch from each leader, and the matches among the fetched records.
class Round {
 public:
  Round(client::Cluster& cluster, Browsing& browsing, std::size_t& budget)
      : cluster_(cluster), browsing_(browsing), budget_(budget) {}

  /// False if no partition has advanced.
  Task<Result<bool>> run(std::chrono::milliseconds wait) {
    constexpr std::size_t bytes_per_round = std::size_t{2} << 20;
    const Cursor before = browsing_.cursor;
    std::map<BrokerId, std::map<TopicPartition, Offset>> by_leader;
    for (const auto& [index, offset] : before) {
      if (offset == no_offset) continue;
      const BrokerId leader =
          browsing_.topic.partitions[static_cast<std::size_t>(index.value())].leader;
      by_leader[leader].emplace(TopicPartition{browsing_.topic.name, index}, offset);
    }
    const survey::FetchLimits limits{
        .partition_bytes = static_cast<std::int32_t>(
            std::max<std::size_t>(bytes_per_round / before.size(), 16 << 10)),
        .total_bytes = bytes_per_round,
        .wait = wait};
    std::vector<Task<>> fetches;
    fetches.reserve(by_leader.size());
    for (auto& [leader, from] : by_leader)
      fetches.push_back(fetch(leader, std::move(from), limits));
    co_await runtime::do_all(cluster_.shard().context(), std::move(fetches));
    if (is_denied_)
      co_return fail(ErrorCode::topic_authorization_failed,
                     "reading records needs the Read permission on the topic");
    take_oldest();
    co_return browsing_.cursor != before;
  }

 private:
  Task<> fetch(BrokerId leader, std::map<TopicPartition, Offset> from, survey::FetchLimits limits) {
    if (leader == no_broker) co_return;  // the lookup of its offsets has reported that
    const auto logs = co_await survey::fetch_logs(cluster_, leader, std::move(from), limits,
                                                  cluster_.call_deadline());
    if (!logs) {
      browsing_.problems.insert(
          fmt::format("cannot fetch from broker {}: {}", leader, logs.error().message()));
      co_return;
    }
    for (const survey::FetchedLog& log : *logs) examine(log);
  }

  void examine(const survey::FetchedLog& log) {
    const PartitionIndex index = log.partition.partition;
    is_denied_ |= log.error == ErrorCode::topic_authorization_failed;
    if (log.error != ErrorCode::none) {
      browsing_.problems.insert(fmt::format("cannot read {} at offset {}: {}", log.partition,
                                            log.from, to_string(log.error)));
      return;
    }
    browsing_.ends[index] = log.end;
    std::deque<BrowsedRecord>& matches = matches_[index];
    if (time_left_ <= Duration::zero()) return;
    const Instant deadline = cluster_.now() + time_left_;
    const std::size_t wanted = browsing_.limit - browsing_.records.size();
    const survey::Scanned scanned =
        survey::scan(log, budget_, [&](const record::RecordView& record) {
          ++browsing_.scanned;
          if (browsing_.filter.matches(record)) matches.push_back(browsed(index, record));
          return matches.size() < wanted && cluster_.now() < deadline;
        });
    time_left_ = deadline - cluster_.now();
    browsing_.cursor[index] = scanned.next;
    if (!scanned.problem.empty()) browsing_.problems.insert(scanned.problem);
  }

  /// Merges the partitions by timestamp. The cursor goes back to the matches that do not fit.
  void take_oldest() {
    while (browsing_.records.size() < browsing_.limit) {
      std::erase_if(matches_, [](const auto& one) { return one.second.empty(); });
      if (matches_.empty()) return;
      auto& oldest = std::ranges::min_element(matches_, {}, [](const auto& one) {
                       return one.second.front().timestamp;
                     })->second;
      browsing_.records.push_back(std::move(oldest.front()));
      oldest.pop_front();
    }
    for (const auto& [index, left] : matches_) {
      if (!left.empty()) browsing_.cursor[index] = left.front().offset;
    }
  }

  client::Cluster& cluster_;
  Browsing& browsing_;
  std::size_t& budget_;
  std::map<PartitionIndex, std::deque<BrowsedRecord>> matches_;
  Duration time_left_ = longest_call;  // for matching; the waits for brokers do not count
  bool is_denied_ = false;
};

}  // namespace

Result<RecordFilter> RecordFilter::make(std::string text, Syntax syntax, Part part) {
  constexpr std::size_t longest_text = 1'000;
  if (text.size() > longest_text)
    return invalid(fmt::format("search is longer than {} bytes", longest_text));
  RecordFilter filter;
  filter.part_ = part;
  if (text.empty()) return filter;
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(1 << 20);
  options.set_literal(syntax == Syntax::substring);
  // Records are bytes, and in this encoding each byte is a character.
  if (syntax == Syntax::substring) options.set_encoding(re2::RE2::Options::EncodingLatin1);
  filter.expression_ = std::make_shared<const re2::RE2>(text, options);
  if (!filter.expression_->ok())
    return invalid("search is not a valid RE2 expression: " + filter.expression_->error());
  // Matching costs time in proportion to the program's size times the record's.
  constexpr int largest_program = 2'000;
  if (filter.expression_->ProgramSize() > largest_program)
    return invalid("search is too complex: use smaller repetition counts");
  return filter;
}

bool RecordFilter::is_in(record::OptionalBytes bytes) const {
  if (!bytes) return false;
  const std::string_view text = as_text(*bytes);
  return re2::RE2::PartialMatch({text.data(), text.size()}, *expression_);
}

bool RecordFilter::matches(const record::RecordView& record) const {
  if (expression_ == nullptr) return true;
  const auto covers = [this](Part part) { return part_ == Part::all || part_ == part; };
  if ((covers(Part::key) && is_in(record.key)) || (covers(Part::value) && is_in(record.value)))
    return true;
  if (!covers(Part::headers)) return false;
  for (const record::Header header : record.headers) {
    if (is_in(as_bytes(header.key)) || is_in(header.value)) return true;
  }
  return false;
}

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
  for (const auto& [index, end] : ends) sum += std::max<std::int64_t>(end - cursor.at(index), 0);
  return sum;
}

Task<Result<>> browse(client::Cluster& cluster, Browsing& browsing) {
  const Instant deadline = cluster.now() + longest_call;
  std::size_t budget = most_decompressed;
  // A wait occupies the connection to the leader, so it is short. It happens only at the end, and
  // while the leader downloads remote records.
  std::chrono::milliseconds wait(0);
  while (browsing.records.size() < browsing.limit && budget > 0 && cluster.now() < deadline) {
    Round round(cluster, browsing, budget);
    CO_TRY(const bool has_advanced, co_await round.run(wait));
    if (has_advanced && browsing.remaining() > 0) continue;
    const bool is_downloading = browsing.remaining() > 0 && browsing.problems.empty();
    if (!browsing.records.empty() || (!is_downloading && (!browsing.waits || wait.count() > 0)))
      break;
    wait = std::chrono::milliseconds(500);
  }
  co_return Result<>{};
}

}  // namespace cairn::console
