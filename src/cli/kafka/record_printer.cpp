// SPDX-License-Identifier: Apache-2.0
#include "record_printer.hpp"

#include <bit>

#include <fmt/format.h>

#include "java_number.hpp"

namespace cairn::cli::kafka {

Result<RecordPrinter::Form> RecordPrinter::form_named(const std::string& deserializer) {
  constexpr std::pair<std::string_view, Form> forms[] = {
      {"StringDeserializer", Form::text},   {"ByteArrayDeserializer", Form::text},
      {"ShortDeserializer", Form::int16},   {"IntegerDeserializer", Form::int32},
      {"LongDeserializer", Form::int64},    {"FloatDeserializer", Form::float32},
      {"DoubleDeserializer", Form::float64}};
  for (const auto& [name, form] : forms) {
    if (deserializer.ends_with(name)) return form;
  }
  return invalid(
      fmt::format("deserializer {}: cairn has no classes of Java, and reads String, Short, "
                  "Integer, Long, Float "
                  "and Double",
                  deserializer));
}

Result<RecordPrinter> RecordPrinter::make(std::string_view formatter,
                                          const Properties& properties) {
  RecordPrinter printer;
  printer.silent_ = formatter.ends_with("NoOpMessageFormatter");
  if (!formatter.empty() && !printer.silent_ && !formatter.ends_with("DefaultMessageFormatter")) {
    return invalid(
        fmt::format("formatter {}: cairn has no classes of Java; `cairn log dump` shows records of "
                    "__consumer_offsets and the like",
                    formatter));
  }
  const std::pair<std::string_view, bool&> flags[] = {{"print.timestamp", printer.timestamp_},
                                                      {"print.partition", printer.partition_},
                                                      {"print.offset", printer.offset_},
                                                      {"print.delivery", printer.delivery_},
                                                      {"print.epoch", printer.epoch_},
                                                      {"print.headers", printer.headers_},
                                                      {"print.key", printer.key_},
                                                      {"print.value", printer.value_}};
  const std::pair<std::string_view, std::string&> texts[] = {
      {"key.separator", printer.key_separator_},
      {"line.separator", printer.line_separator_},
      {"headers.separator", printer.headers_separator_},
      {"null.literal", printer.null_literal_}};
  const std::pair<std::string_view, Form&> forms[] = {
      {"key.deserializer", printer.key_form_},
      {"value.deserializer", printer.value_form_},
      {"headers.deserializer", printer.headers_form_}};
  for (const auto& [key, value] : properties) {
    for (const auto& [name, into] : flags) {
      if (key == name) into = is_true(value);
    }
    for (const auto& [name, into] : texts) {
      if (key == name) into = value;
    }
    for (const auto& [name, into] : forms) {
      if (key != name) continue;
      TRY(const auto form, form_named(value));
      into = form;
    }
  }
  return printer;
}

void RecordPrinter::add(std::string& to, const record::OptionalBytes& bytes, Form form) const {
  if (!bytes) {
    to += null_literal_;
    return;
  }
  const auto whole = [&]<class Number>(Number) -> std::optional<Number> {
    if (bytes->size() != sizeof(Number)) return std::nullopt;
    return load_big_endian<Number>(bytes->data());
  };
  if (const auto number = whole(std::int16_t{}); form == Form::int16 && number) {
    to += fmt::to_string(*number);
  } else if (const auto wider = whole(std::int32_t{}); form == Form::int32 && wider) {
    to += fmt::to_string(*wider);
  } else if (const auto widest = whole(std::int64_t{}); form == Form::int64 && widest) {
    to += fmt::to_string(*widest);
  } else if (form == Form::float32 && wider) {
    to += java_number(std::bit_cast<float>(*wider));
  } else if (form == Form::float64 && widest) {
    to += java_number(std::bit_cast<double>(*widest));
  } else {
    to += as_text(*bytes);
  }
}

void RecordPrinter::print(std::string& to, const client::PolledRecords& among,
                          const record::RecordView& record) const {
  if (silent_) return;
  // Each column ends with key.separator, except the last, which ends with line.separator.
  int left = timestamp_ + partition_ + offset_ + delivery_ + epoch_ + headers_ + key_ + value_;
  const auto end_column = [&] { to += --left > 0 ? key_separator_ : line_separator_; };
  if (timestamp_) {
    to += record.timestamp == no_timestamp
              ? "NO_TIMESTAMP"
              : fmt::format("{}:{}", among.has_append_time ? "LogAppendTime" : "CreateTime",
                            record.timestamp);
    end_column();
  }
  if (partition_) {
    to += fmt::format("Partition:{}", among.partition.partition);
    end_column();
  }
  if (offset_) {
    to += fmt::format("Offset:{}", record.offset);
    end_column();
  }
  if (delivery_) {
    to += "Delivery:NOT_PRESENT";
    end_column();
  }
  if (epoch_) {  // Kafka's tool has none either
    to += "Epoch:NOT_PRESENT";
    end_column();
  }
  if (headers_) {
    if (record.headers.empty()) to += "NO_HEADERS";
    bool first = true;
    for (const record::Header header : record.headers) {
      if (!std::exchange(first, false)) to += headers_separator_;
      to += header.key;
      to += ':';
      add(to, header.value, headers_form_);
    }
    end_column();
  }
  if (key_) {
    add(to, record.key, key_form_);
    end_column();
  }
  if (value_) {
    add(to, record.value, value_form_);
    end_column();
  }
}

}  // namespace cairn::cli::kafka
