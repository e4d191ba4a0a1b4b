// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/format.hpp>
#include <cairn/protocol/json_writer.hpp>

namespace cairn::protocol {

void JsonWriter::unknown_tags(const UnknownTags& tags) {
  if (tags.empty()) return;
  key("_unknownTags");
  begin_object();
  for (const UnknownTag& tag : tags) {
    key(std::to_string(tag.tag));
    put(tag.data);
  }
  end_object();
}

// JSON has no NaN and no infinity; a fraction shows that the field is no integer.
void JsonWriter::put(double value) {
  const std::string text = fmt::format("{}", value);
  if (text.find_first_of("fn") != std::string::npos) {
    json_.value(text);
  } else {
    json_.raw(text.find_first_of(".e") == std::string::npos ? text + ".0" : text);
  }
}

}  // namespace cairn::protocol
