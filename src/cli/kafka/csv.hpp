// SPDX-License-Identifier: Apache-2.0
// The CSV (RFC 4180) in which kafka-consumer-groups exports and imports offsets. The functions are
// pure, and a field that they write reads back unchanged. Used by offsets_reset.cpp.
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
