// SPDX-License-Identifier: Apache-2.0
// How kafka-console-consumer prints a record, by its formatter's properties: print.key,
// print.headers, ..., separators, null.literal, deserializers. Pure. Owner: the tool.
#pragma once

#include <cairn/base/result.hpp>
#include <cairn/client/consumer.hpp>

#include "clients.hpp"

namespace cairn::cli::kafka {

class RecordPrinter {
 public:
  /// `formatter` is a class of Kafka's. Else what cannot be had.
  static Result<RecordPrinter> make(std::string_view formatter, const Properties& properties);

  void print(std::string& to, const client::PolledRecords& among,
             const record::RecordView& record) const;

 private:
  /// What a value is to those who wrote it; text for most.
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
