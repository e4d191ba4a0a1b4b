// SPDX-License-Identifier: Apache-2.0
// The client side of each mechanism, from which log_in_as() chooses. Owner: the connection that
// authenticates.
#pragma once

#include <cairn/security/sasl.hpp>

namespace cairn::security {

std::unique_ptr<SaslClient> log_in_by_plain(Credentials credentials);
std::unique_ptr<SaslClient> log_in_by_scram(Credentials credentials, std::string nonce);

}  // namespace cairn::security
