// SPDX-License-Identifier: Apache-2.0
#include "shown_record.hpp"

#include <cairn/base/json.hpp>

namespace cairn::console {
namespace {

using schema::Part;

/// It bounds the time for which one record occupies the console's shard.
constexpr std::size_t largest_decoded = std::size_t{8} << 20;

struct ShownLimits {
  std::size_t content = SIZE_MAX, header = SIZE_MAX, headers = SIZE_MAX;
};
constexpr ShownLimits limits_of_list{std::size_t{16} << 10, 1'024, 100};

std::optional<registry::Decoded> decode_part(const registry::Content& content,
                                             const registry::Registry* registry) {
  if (registry != nullptr) return registry->decode(content, largest_decoded);
  const auto framed = schema::find_framing(content.record, content.part);
  if (!framed || (framed->id.guid.empty() && framed->id.number <= 0)) return std::nullopt;
  return registry::Decoded{
      .id = framed->id,
      .json = invalid(fmt::format("the bytes may have schema {}; to decode them, set "
                                  "cairn.console.schema.registry.url on the broker",
                                  framed->id.text()))};
}

class RecordWriter {
 public:
  explicit RecordWriter(ShownLimits limits) : limits_(limits) {}

  std::string write(PartitionIndex partition, const ShownRecord& shown) {
    const record::RecordView& record = shown.record;
    json_.begin_object().field("partition", partition.value());
    json_.field("offset", fmt::format("{}", record.offset));
    json_.field("timestamp", fmt::format("{}", record.timestamp));
    if (shown.outcome != survey::Outcome::none)
      json_.field("transaction", to_string(shown.outcome));
    write_content("key", record.key, limits_.content, shown.key);
    write_content("value", record.value, limits_.content, shown.value);
    json_.key("headers").begin_array();
    std::size_t written = 0;
    for (const record::Header header : record.headers) {
      if (cuts(++written, limits_.headers)) break;
      cuts(header.key.size(), limits_.header);
      json_.begin_object().field("name", header.key.substr(0, limits_.header));
      write_content("value", header.value, limits_.header, std::nullopt);
      json_.end_object();
    }
    return std::move(json_.end_array().field("truncated", has_cut_).end_object().text());
  }

 private:
  bool cuts(std::size_t size, std::size_t limit) {
    has_cut_ |= size > limit;
    return size > limit;
  }

  void write_content(const char* name, record::OptionalBytes bytes, std::size_t longest,
                     const std::optional<registry::Decoded>& decoded) {
    if (!bytes) return static_cast<void>(json_.key(name).null());
    json_.key(name).begin_object().field("size", std::ssize(*bytes));
    json_.key("base64").base64(bytes->first(std::min(longest, bytes->size())));
    json_.field("truncated", cuts(bytes->size(), longest));
    if (decoded) write_decoded(*decoded, longest);
    json_.end_object();
  }

  void write_decoded(const registry::Decoded& decoded, std::size_t longest) {
    json_.key("schema").begin_object().field("id", decoded.id.text());
    if (decoded.format) json_.field("format", to_string(*decoded.format));
    if (decoded.json) {
      json_.field("json", std::string_view(*decoded.json).substr(0, longest));
      json_.field("truncated", cuts(decoded.json->size(), longest));
    } else {
      json_.field("error", decoded.json.error().message());
    }
    json_.end_object();
  }

  ShownLimits limits_;
  Json json_;
  bool has_cut_ = false;
};

}  // namespace

ShownRecord::ShownRecord(std::string_view topic, const record::RecordView& record,
                         const registry::Registry* registry, survey::Outcome outcome)
    : record(record),
      key(decode_part({record, topic, Part::key}, registry)),
      value(decode_part({record, topic, Part::value}, registry)),
      outcome(outcome) {}

std::string ShownRecord::json(PartitionIndex partition, Extent extent) const {
  return RecordWriter(extent == Extent::whole ? ShownLimits() : limits_of_list)
      .write(partition, *this);
}

std::optional<registry::Missing> missing_schema(const registry::Registry* registry,
                                                std::string_view topic,
                                                const record::RecordView& record) {
  if (registry == nullptr) return std::nullopt;
  const auto of_key = registry->missing_for({record, topic, Part::key});
  return of_key ? of_key : registry->missing_for({record, topic, Part::value});
}

}  // namespace cairn::console
