// SPDX-License-Identifier: Apache-2.0
// The option --schema-registry, and how `cairn produce` encodes keys and values: JSON with a
// registered schema, or text in a stated form. Owner: the command.
#pragma once

#include <cairn/client/producer.hpp>
#include <cairn/registry/registry.hpp>

#include "core/program.hpp"
#include "forms.hpp"

namespace cairn::cli {

CLI::Option* add_registry_option(CLI::App& command, std::string& url, const std::string& purpose);
Result<std::unique_ptr<registry::Registry>> open_registry(Session& session, const Globals& globals,
                                                          std::string_view url);

struct EncodingArguments {
  std::string url;
  std::string key_subject, key_version = "latest", key_message;
  std::string subject, version = "latest", message;
  Forms forms;

  void declare(CLI::App& command);
  bool is_needed() const {
    return !url.empty() || is_converted(forms.key) || is_converted(forms.value);
  }
};

/// A plain key never equals one with a schema, so compaction and partitioning would differ.
runtime::Task<> warn_of_plain_keys(registry::Registry& registry, EncodingArguments arguments,
                                   std::string topic);

class RecordEncoding {
 public:
  /// Fetches the schemas. Fails if one is missing, or cannot be used for encoding. `registry` is
  /// null if the arguments have no URL.
  static runtime::Task<Result<RecordEncoding>> create(registry::Registry* registry,
                                                      EncodingArguments arguments,
                                                      std::string topic);

  /// Replaces the text in the record with bytes that stay valid until the next call.
  Result<> encode(client::ProducerRecord& record);

 private:
  struct Encoder {
    Form form = Form::schema;
    registry::Version version = {};
    std::string subject = {}, message = {};
    Bytes bytes = {};

    Result<> encode(std::string_view part, std::string_view text);
  };

  static runtime::Task<Result<Encoder>> find(registry::Registry& registry, std::string subject,
                                             std::string version, std::string message);

  std::optional<Encoder> key_, value_;
};

}  // namespace cairn::cli
