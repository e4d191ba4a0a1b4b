// SPDX-License-Identifier: Apache-2.0
// The record counts and sizes of `cairn topic list` and `cairn topic describe`.
#include <cairn/survey/listings.hpp>

#include "topic_commands.hpp"

namespace cairn::cli {

void LogFigures::add(const diagnosis::LogFacts* log) {
  if (log == nullptr || log->start == no_offset || log->end == no_offset) records.reset();
  if (log == nullptr || log->size < 0) size.reset();
  if (records) *records += std::max<std::int64_t>(log->end - log->start, 0);
  if (size) *size += log->size;
}

std::string LogFigures::records_text() const { return number_or_dash(records); }

std::string LogFigures::size_text() const {
  return size ? human_bytes(static_cast<double>(*size)) : "-";
}

void LogFigures::write(Json& json) const {
  write_number_or_null(json, "records", records);
  write_number_or_null(json, "size_bytes", size);
}

runtime::Task<diagnosis::Facts> query_logs(client::Admin& admin,
                                           std::vector<client::TopicMetadata> topics) {
  diagnosis::Facts facts = co_await survey::survey_logs(admin.cluster(), std::move(topics));
  warn_of_unknown_figures(facts.unavailable);
  std::ptrdiff_t offline = 0;
  for (const client::TopicMetadata& topic : facts.status.topics)
    offline += std::ranges::count(topic.partitions, no_broker, &client::PartitionMetadata::leader);
  if (offline > 0)
    warn_of_unknown_figures({"the figures of " + counted(offline, "offline partition")});
  co_return facts;
}

}  // namespace cairn::cli
