// SPDX-License-Identifier: Apache-2.0
// What Java's clients take from outside their properties: the values of config providers, and the
// section KafkaClient of the JAAS file that KAFKA_OPTS names. Owner: the command.
#pragma once

#include <string>

#include <cairn/base/result.hpp>

#include "clients.hpp"

namespace cairn::cli::kafka {

/// The properties with their placeholders replaced and, for SASL, with a login module if there is
/// one anywhere.
runtime::Task<Result<Properties>> complete_logins(Session& session, Properties properties);

}  // namespace cairn::cli::kafka
