// SPDX-License-Identifier: Apache-2.0
// The clients' side of each mechanism, for log_in_as() to choose from. Owner: the login
// that it was made for.
#pragma once

#include <cairn/security/sasl.hpp>

namespace cairn::security {

std::unique_ptr<SaslClient> log_in_by_plain(Credentials credentials);
std::unique_ptr<SaslClient> log_in_by_scram(Credentials credentials, std::string nonce);

}  // namespace cairn::security
