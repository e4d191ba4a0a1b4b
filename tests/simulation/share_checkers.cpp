// SPDX-License-Identifier: Apache-2.0
#include "share_checkers.hpp"

#include <charconv>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace cairn::simulation {
namespace {

/// With this many attempts, faults do not lose all deliveries of a record.
constexpr int ample_delivery_limit = 10;

std::string record_name(const RecordPlace& place) {
  return fmt::format("offset {} of partition {}", place.second, place.first);
}

const SharedRecord& record_at(const ShareHistory& history, const RecordPlace& place) {
  static const SharedRecord never_delivered;
  const auto found = history.records.find(place);
  return found != history.records.end() ? found->second : never_delivered;
}

std::string_view header_of(const DeadLetter& letter, const std::string& name) {
  const auto found = letter.headers.find(name);
  return found != letter.headers.end() ? found->second : std::string_view();
}

/// -1 if the header is missing or is not a number.
std::int32_t number_in(const DeadLetter& letter, const std::string& name) {
  const std::string_view text = header_of(letter, name);
  std::int32_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

RecordPlace source_of(const DeadLetter& letter) {
  return {number_in(letter, "partition"), Offset(number_in(letter, "offset"))};
}

void check_deliveries(const ShareHistory& history, std::vector<Violation>& to) {
  for (const auto& [place, record] : history.records) {
    for (const ShareDelivery& delivery : record.deliveries) {
      if (record.finished && delivery.requested >= *record.finished &&
          !record.stale_leaders.contains(delivery.broker)) {
        to.push_back({"I36", fmt::format("{} delivered {} after its acknowledgement was confirmed",
                                         delivery.broker, record_name(place))});
      }
      if (delivery.count < 1 || delivery.count > history.delivery_limit) {
        to.push_back(
            {"I37", fmt::format("{} has delivery count {}, and the limit is {}", record_name(place),
                                delivery.count, history.delivery_limit)});
      }
    }
  }
}

/// Null if the dead-letter record is as documented.
const char* why_wrong(const ShareHistory& history, const DeadLetter& letter) {
  const RecordPlace place = source_of(letter);
  const auto source = history.log.find(place);
  if (source == history.log.end() || header_of(letter, "topic") != history.topic ||
      header_of(letter, "group") != history.group) {
    return "names no record of the group";
  }
  if (letter.partition != place.first % history.dead_letter_partitions) {
    return "is in the wrong partition";
  }
  if (letter.value != (history.copies_records ? std::optional(source->second) : std::nullopt)) {
    return "has the wrong value";
  }
  const int count = number_in(letter, "delivery.count");
  if (header_of(letter, "message") == over_limit_message) {
    return count == history.delivery_limit ? nullptr : "has a delivery count other than the limit";
  }
  if (header_of(letter, "message") != rejected_message) return "has an unknown reason";
  if (count < 1 || count > history.delivery_limit) return "has an impossible delivery count";
  return record_at(history, place).was_rejected ? nullptr : "names a record that was not rejected";
}

void check_dead_letters(const ShareHistory& history, std::vector<Violation>& to) {
  for (const DeadLetter& letter : history.dead_letters) {
    if (const char* why = why_wrong(history, letter)) {
      to.push_back({"I39", fmt::format("the dead-letter record {} {}", letter.headers, why)});
    }
  }
}

void check_outcomes(const ShareHistory& history, std::vector<Violation>& to) {
  const bool has_dead_letters = history.dead_letter_partitions > 0;
  std::set<RecordPlace> lettered;
  for (const DeadLetter& letter : history.dead_letters) lettered.insert(source_of(letter));
  std::vector<RecordPlace> missing;
  for (const auto& [place, value] : history.log) {
    const SharedRecord& record = record_at(history, place);
    // With a lower limit, a record that no member received must be a dead letter.
    if (!record.was_polled &&
        (!has_dead_letters || history.delivery_limit >= ample_delivery_limit)) {
      to.push_back({"I38", fmt::format("{} was never delivered", record_name(place))});
    }
    if (has_dead_letters && !record.was_accepted && !lettered.contains(place)) {
      missing.push_back(place);
    }
  }
  if (missing.size() <= history.failed_dead_letters) return;
  to.push_back({"I38", fmt::format("{} records, such as {}, are neither accepted nor dead letters, "
                                   "and the brokers report {} failed dead letters",
                                   missing.size(), record_name(missing.front()),
                                   history.failed_dead_letters)});
}

}  // namespace

std::vector<Violation> judge_shares(const ShareHistory& history) {
  std::vector<Violation> violations;
  check_deliveries(history, violations);
  check_outcomes(history, violations);
  check_dead_letters(history, violations);
  return violations;
}

}  // namespace cairn::simulation
