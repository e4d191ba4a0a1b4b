// SPDX-License-Identifier: Apache-2.0
// Resolves what Java clients read from outside their properties: config provider values, and the
// KafkaClient section of the JAAS file named in KAFKA_OPTS. Owner: the command.
#pragma once

#include <string>

#include <cairn/base/result.hpp>

#include "clients.hpp"

namespace cairn::cli::kafka {

/// Replaces placeholders. For SASL, sets a missing sasl.jaas.config from the JAAS file, if any.
runtime::Task<Result<Properties>> complete_logins(Session& session, Properties properties);

}  // namespace cairn::cli::kafka
