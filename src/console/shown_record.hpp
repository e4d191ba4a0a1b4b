// SPDX-License-Identifier: Apache-2.0
// A record as the console shows it: decoded with its schemas, and marked with the outcome of its
// transaction. It holds views into the fetched batch. Owner: the request.
#pragma once

#include <cairn/registry/registry.hpp>
#include <cairn/schema/record_filter.hpp>
#include <cairn/survey/record_reader.hpp>

namespace cairn::console {

struct ShownRecord {
  /// `registry` may be null. It sends no request.
  ShownRecord(std::string_view topic, const record::RecordView& record,
              const registry::Registry* registry, survey::Outcome outcome);

  enum class Extent : std::uint8_t { start, whole };
  /// The Record object of the API.
  std::string json(PartitionIndex partition, Extent extent) const;
  schema::SearchedRecord searched() const {
    const auto json_of = [](const std::optional<registry::Decoded>& part) {
      return part && part->json ? std::optional<std::string_view>(*part->json) : std::nullopt;
    };
    return {record, json_of(key), json_of(value)};
  }

  const record::RecordView& record;
  std::optional<registry::Decoded> key, value;
  survey::Outcome outcome;
};

/// A schema that the registry must load before the record can be shown. `registry` may be null.
std::optional<registry::Missing> missing_schema(const registry::Registry* registry,
                                                std::string_view topic,
                                                const record::RecordView& record);

}  // namespace cairn::console
