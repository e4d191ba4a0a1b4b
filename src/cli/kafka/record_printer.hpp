// SPDX-License-Identifier: Apache-2.0
// Prints a record for kafka-console-consumer, according to the formatter properties: print.key,
// print.headers and similar flags, separators, null.literal and deserializers. Pure. Owner: the
// tool.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/client/consumer.hpp>

#include "clients.hpp"

namespace cairn::cli::kafka {

class RecordPrinter {
 public:
  /// `formatter` is a Kafka class name. Fails if the formatter or a deserializer is not supported.
  static Result<RecordPrinter> make(std::string_view formatter, const Properties& properties);

  void print(std::string& to, const client::PolledRecords& among,
             const record::RecordView& record) const;

 private:
  /// How a deserializer interprets the bytes.
  enum class Form : std::uint8_t { text, int16, int32, int64, float32, float64 };

  static Result<Form> form_named(const std::string& deserializer);
  void add(std::string& to, const record::OptionalBytes& bytes, Form form) const;

  bool silent_ = false;
  bool timestamp_ = false;
  bool partition_ = false;
  bool offset_ = false;
  bool delivery_ = false;
  bool epoch_ = false;
  bool headers_ = false;
  bool key_ = false;
  bool value_ = true;
  std::string key_separator_ = "\t";
  std::string line_separator_ = "\n";
  std::string headers_separator_ = ",";
  std::string null_literal_ = "null";
  Form key_form_ = Form::text;
  Form value_form_ = Form::text;
  Form headers_form_ = Form::text;
};

}  // namespace cairn::cli::kafka
