// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/assert.hpp>
#include <cairn/security/sasl.hpp>

#include "exchanges.hpp"

namespace cairn::security {
namespace {

constexpr Mechanism all_mechanisms[] = {Mechanism::plain, Mechanism::scram_sha_256,
                                        Mechanism::scram_sha_512, Mechanism::oauthbearer,
                                        Mechanism::gssapi};

}  // namespace

std::string_view to_string(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::plain:
      return "PLAIN";
    case Mechanism::scram_sha_256:
      return "SCRAM-SHA-256";
    case Mechanism::scram_sha_512:
      return "SCRAM-SHA-512";
    case Mechanism::oauthbearer:
      return "OAUTHBEARER";
    case Mechanism::gssapi:
      return "GSSAPI";
  }
  return "";
}

std::optional<Mechanism> mechanism_named(std::string_view name) {
  for (const Mechanism each : all_mechanisms) {
    if (to_string(each) == name) return each;
  }
  return std::nullopt;
}

Digest digest_of(Mechanism mechanism) {
  ASSERT(mechanism == Mechanism::scram_sha_256 || mechanism == Mechanism::scram_sha_512,
         "only SCRAM has a digest");
  return mechanism == Mechanism::scram_sha_256 ? Digest::sha_256 : Digest::sha_512;
}

std::unique_ptr<SaslClient> log_in_as(Credentials credentials, std::string nonce) {
  if (credentials.mechanism == Mechanism::plain) return log_in_by_plain(std::move(credentials));
  return log_in_by_scram(std::move(credentials), std::move(nonce));
}

}  // namespace cairn::security
