// SPDX-License-Identifier: Apache-2.0
// How `cairn consume` prints keys and values that have a schema or a stated form. Invariant: what
// cannot be decoded is printed as its bytes, with the reason. Owner: the command.
#pragma once

#include <set>

#include <cairn/registry/registry.hpp>

#include "filters.hpp"
#include "format.hpp"
#include "forms.hpp"

namespace cairn::cli {

class RecordDecoding {
 public:
  /// `registry` may be null. Without a format, it prints the JSON object of each record.
  RecordDecoding(std::unique_ptr<registry::Registry> registry, Forms forms,
                 std::optional<RecordFormat> format, RecordFilters filters)
      : registry_(std::move(registry)),
        forms_(forms),
        format_(std::move(format)),
        filters_(std::move(filters)) {}

  /// Fetches the schemas that the records name. Fails if the registry cannot be used.
  runtime::Task<Result<>> prepare(const client::PolledRecords& polled);
  /// Searches the bytes and their decoded form.
  bool matches(const TopicPartition& partition, const record::RecordView& record);
  void append(std::string& to, const TopicPartition& partition, const record::RecordView& record);

 private:
  struct Shown {
    Result<std::string> text;
    Form form = Form::schema;
    schema::SchemaId id = {};
  };

  Form form_of(schema::Part part) const;
  bool uses_registry(schema::Part part) const;
  registry::Content content_of(const TopicPartition& partition, const record::RecordView& record,
                               schema::Part part) const;
  std::optional<Shown> decode(const registry::Content& content) const;
  std::optional<Shown> decode_or_warn(const TopicPartition& partition,
                                      const record::RecordView& record, schema::Part part);
  static std::string line_of(const Shown& shown, BytesView bytes);
  static void write_part(Json& json, const std::string& name, const record::OptionalBytes& bytes,
                         const std::optional<Shown>& shown);

  std::unique_ptr<registry::Registry> registry_;
  Forms forms_;
  std::optional<RecordFormat> format_;
  RecordFilters filters_;
  std::set<std::string> reported_;  // the reasons that were written to standard error
};

}  // namespace cairn::cli
