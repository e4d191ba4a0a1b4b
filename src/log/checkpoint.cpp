// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>
#include <iterator>

#include <cairn/base/text.hpp>
#include <cairn/log/checkpoint.hpp>

namespace cairn::log {
namespace {

constexpr int checkpoint_version = 0;

/// Cuts lines, and words of a line, off the front of a text.
class Words {
 public:
  explicit Words(std::string_view text) : rest_(text) {}

  bool at_end() const { return rest_.empty(); }
  std::string_view take(char separator) {
    const auto end = std::min(rest_.find(separator), rest_.size());
    std::string_view word = rest_.substr(0, end);
    rest_.remove_prefix(std::min(end + 1, rest_.size()));
    return word;
  }
  std::string_view line() {
    std::string_view line = take('\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
  }

 private:
  std::string_view rest_;
};

std::unexpected<Error> void_file(const char* why) {
  return fail(ErrorCode::kafka_storage_error, why);
}

/// Reads version, count and that many lines, each by `parse_line` into an entry.
template <class Entry, class ParseLine>
Result<std::vector<Entry>> decode_checkpoint(BytesView file, ParseLine parse_line) {
  Words lines(as_text(file));
  if (text::number<int>(lines.line()) != checkpoint_version) {
    return void_file("unknown checkpoint file version");
  }
  const auto count = text::number<std::int32_t>(lines.line());
  if (!count || *count < 0) return void_file("the checkpoint file has no entry count");
  std::vector<Entry> entries;
  while (!lines.at_end()) {
    std::optional<Entry> entry = parse_line(lines.line());
    if (!entry) return void_file("the checkpoint file has a malformed line");
    entries.push_back(std::move(*entry));
  }
  if (entries.size() != static_cast<std::size_t>(*count)) {
    return void_file("the checkpoint file's entry count does not match its lines");
  }
  return entries;
}

std::optional<PartitionOffset> parse_partition_offset(std::string_view line) {
  Words words(line);
  const std::string_view topic = words.take(' ');
  const auto partition = text::number<std::int32_t>(words.take(' '));
  const auto offset = text::number<std::int64_t>(words.take(' '));
  if (topic.empty() || !partition || *partition < 0 || !offset || !words.at_end()) {
    return std::nullopt;
  }
  return PartitionOffset{{std::string(topic), PartitionIndex(*partition)}, Offset(*offset)};
}

std::optional<EpochEntry> parse_epoch_entry(std::string_view line) {
  Words words(line);
  const auto epoch = text::number<std::int32_t>(words.take(' '));
  const auto start = text::number<std::int64_t>(words.take(' '));
  if (!epoch || *epoch < 0 || !start || *start < 0 || !words.at_end()) return std::nullopt;
  return EpochEntry{Epoch(*epoch), Offset(*start)};
}

/// "key: value", blanks around both allowed.
std::optional<std::string_view> value_of(std::string_view line, std::string_view key) {
  Words words(line);
  if (words.take(':') != key) return std::nullopt;
  std::string_view value = words.take('\n');
  while (value.starts_with(' ')) value.remove_prefix(1);
  while (value.ends_with(' ')) value.remove_suffix(1);
  return value;
}

}  // namespace

void OffsetLines::expect(std::size_t lines) {
  constexpr std::size_t usual_line = 32;
  lines_.reserve(lines_.size() + lines * usual_line);
}

void OffsetLines::take(OffsetLines more) {
  if (count_ == 0) {
    *this = std::move(more);
    return;
  }
  lines_ += more.lines_;
  count_ += more.count_;
}

void OffsetLines::add(const TopicPartition& partition, Offset offset) {
  // Of very many partitions each formatting counts.
  constexpr std::size_t longest_number = 20;  // of 64 bits, with its sign
  std::array<char, (2 * longest_number) + 3> numbers;
  char* end = numbers.data();
  const auto put = [&](char separator, auto number) {
    *end++ = separator;
    end = std::to_chars(end, end + longest_number, number).ptr;
  };
  put(' ', partition.partition.value());
  put(' ', offset.value());
  *end++ = '\n';
  lines_.append(partition.topic).append(numbers.data(), end);
  ++count_;
}

Bytes OffsetLines::file() const {
  const std::string head = fmt::format("{}\n{}\n", checkpoint_version, count_);
  Bytes file;
  file.reserve(head.size() + lines_.size());
  for (const BytesView part : {as_bytes(head), as_bytes(lines_)}) {
    file.insert(file.end(), part.begin(), part.end());
  }
  return file;
}

Bytes encode_offset_checkpoint(std::span<const PartitionOffset> entries) {
  OffsetLines lines;
  for (const PartitionOffset& entry : entries) lines.add(entry.partition, entry.offset);
  return lines.file();
}

Result<std::vector<PartitionOffset>> decode_offset_checkpoint(BytesView file) {
  if (file.empty()) return {};  // Kafka makes the cleaner's so
  return decode_checkpoint<PartitionOffset>(file, parse_partition_offset);
}

Bytes encode_epoch_checkpoint(std::span<const EpochEntry> entries) {
  std::string text = fmt::format("{}\n{}\n", checkpoint_version, entries.size());
  for (const EpochEntry& entry : entries) {
    text += fmt::format("{} {}\n", entry.epoch, entry.start_offset);
  }
  return to_bytes(text);
}

Result<std::vector<EpochEntry>> decode_epoch_checkpoint(BytesView file) {
  return decode_checkpoint<EpochEntry>(file, parse_epoch_entry);
}

Bytes encode_partition_metadata(const TopicId& topic_id) {
  return to_bytes(fmt::format("version: 0\ntopic_id: {}", topic_id));
}

Result<TopicId> decode_partition_metadata(BytesView file) {
  Words lines(as_text(file));
  const auto version = value_of(lines.line(), "version");
  if (!version || text::number<int>(*version) != 0) {
    return void_file("partition.metadata has an unknown version");
  }
  const auto text = value_of(lines.line(), "topic_id");
  if (!text) return void_file("partition.metadata has no topic id");
  const auto id = Uuid::parse(*text);
  if (!id || id->is_zero()) return void_file("partition.metadata has a malformed topic id");
  return *id;
}

Bytes encode_clean_marker(BrokerEpoch epoch) {
  return to_bytes(fmt::format("{{\"version\":0,\"brokerEpoch\":{}}}", epoch));
}

BrokerEpoch decode_clean_marker(BytesView file) {
  constexpr std::string_view key = "\"brokerEpoch\"";
  const std::string_view text = as_text(file);
  auto at = text.find(key);
  if (at == std::string_view::npos) return no_broker_epoch;
  at = text.find_first_of("-0123456789", at + key.size());
  if (at == std::string_view::npos) return no_broker_epoch;
  return BrokerEpoch(
      text::leading_number<std::int64_t>(text.substr(at)).value_or(no_broker_epoch.value()));
}

}  // namespace cairn::log
