// SPDX-License-Identifier: Apache-2.0
// Parses the text of a .proto file with libprotobuf, whichever version of the language the text and
// the library have. Pure; it accepts any bytes. Owner: the builder of a Schema.
#pragma once

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>

#include <cairn/base/result.hpp>

namespace cairn::schema {

namespace pb = google::protobuf;

inline constexpr int deepest_definition = 20;
/// Stands for the option map_entry in a parsed text, which newer parsers reject under its own name.
inline constexpr std::string_view written_map_entry = "written_map_entry";

/// Keeps the first error. Version 22 of the library renamed the callbacks.
class FirstError final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector {
 public:
  bool has_error() const { return !text_.empty(); }
  std::unexpected<Error> error() const { return invalid(text_.substr(0, 400)); }

#if GOOGLE_PROTOBUF_VERSION >= 4022000
  void RecordError(int line, int /*column*/, absl::string_view message) override {
    note(fmt::format("line {}", line + 1), std::string(message));
  }
  void RecordError(absl::string_view /*file*/, absl::string_view element,
                   const pb::Message* /*descriptor*/, ErrorLocation /*location*/,
                   absl::string_view message) override {
    note(std::string(element), std::string(message));
  }
#else
  void AddError(int line, int /*column*/, const std::string& message) override {
    note(fmt::format("line {}", line + 1), message);
  }
  void AddError(const std::string& /*file*/, const std::string& element,
                const pb::Message* /*descriptor*/, ErrorLocation /*location*/,
                const std::string& message) override {
    note(element, message);
  }
#endif

 private:
  void note(const std::string& place, const std::string& message) {
    if (text_.empty()) text_ = fmt::format("{}: {}", place, message);
  }

  std::string text_;
};

/// A file with an edition gets the syntax "editions". Its features stay uninterpreted options.
Result<> parse_proto_text(std::string_view text, pb::FileDescriptorProto& file);

}  // namespace cairn::schema
