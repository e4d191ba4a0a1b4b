// SPDX-License-Identifier: Apache-2.0
// The form of keys and values that a user states: a number of Kafka's serializers, bytes as text,
// or a record with a schema. Pure; it accepts any bytes. Values.
#pragma once

#include <string>

#include <CLI/CLI.hpp>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>

namespace cairn::cli {

enum class Form : std::uint8_t {
  guessed,
  schema,
  bytes,
  hex,
  base64,
  int16,
  int32,
  int64,
  float32,
  float64,
  uuid
};

/// As the options name it, such as "long".
std::string_view to_string(Form form);
/// The reverse; Form::guessed for an unknown name.
Form form_named(std::string_view name);
/// Whether text_in_form() and bytes_in_form() convert it.
bool is_converted(Form form);
/// Whether JSON holds that text without quotes.
bool is_json_number(Form form, std::string_view text);

/// REQUIRES: is_converted(form).
Result<std::string> text_in_form(Form form, BytesView bytes);
Result<Bytes> bytes_in_form(Form form, std::string_view text);

struct Forms {
  enum class Use : std::uint8_t { consume, produce };

  Form key = Form::guessed, value = Form::guessed;

  void declare(CLI::App& command, Use use);
};

}  // namespace cairn::cli
