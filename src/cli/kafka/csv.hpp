// SPDX-License-Identifier: Apache-2.0
// The CSV of kafka-consumer-groups (RFC 4180). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>

namespace cairn::cli::kafka {

/// The fields of each line that is not blank. Fields without quotes are trimmed.
Result<std::vector<std::vector<std::string>>> read_csv(std::string_view text);

/// Quotes the field where Kafka's tool does.
std::string csv_field(std::string_view text);

}  // namespace cairn::cli::kafka
