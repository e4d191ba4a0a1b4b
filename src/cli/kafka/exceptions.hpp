// SPDX-License-Identifier: Apache-2.0
// Formats errors as Kafka's tools do, with the Java exception name and message that scripts search
// for. Owner: none; pure functions.
#pragma once

#include <string>

#include <cairn/base/error_code.hpp>

namespace cairn::cli::kafka {

/// Kafka's default message for the code, used if the broker sent none.
std::string message_of(ErrorCode code);
/// "org.apache.kafka.common.errors.GroupIdNotFoundException: ...". An empty message selects Kafka's
/// default.
std::string exception_text(ErrorCode code, std::string message = "");

}  // namespace cairn::cli::kafka
