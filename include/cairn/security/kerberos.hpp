// SPDX-License-Identifier: Apache-2.0
// The settings from a Krb5LoginModule and Kafka's sasl.kerberos.* keys, and the mapping of Kerberos
// principals to user names. transport/kerberos.hpp handles tickets. Pure value types; errors name
// the key to set.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <cairn/base/result.hpp>
#include <cairn/security/jaas.hpp>
#include <cairn/security/principal_rules.hpp>
#include <cairn/security/tls_settings.hpp>

namespace cairn::security {

/// sasl.kerberos.principal.to.local.rules: a list of DEFAULT (the first component, in the default
/// realm) and RULE:[N:FORMAT](PATTERN)s/FROM/TO/g/L. The first matching rule applies.
class KerberosNames {
 public:
  /// Fails if a rule is malformed.
  static Result<KerberosNames> parse(std::string_view text);

  /// Maps "name/host@REALM". Nullopt if no rule matches, or the result still contains '/' or '@'.
  std::optional<std::string> user_of(std::string_view principal,
                                     std::string_view default_realm) const;

 private:
  struct Rule {
    std::size_t components = 0;  // 0: DEFAULT
    std::string format = {};
    std::shared_ptr<const JavaPattern> pattern = {};  // null: matches all names
    std::shared_ptr<const JavaPattern> from = {};     // null: nothing is replaced
    std::string to = {};
    bool repeats = false;
    LetterCase letters = LetterCase::kept;
  };
  static Result<Rule> take_rule(std::string_view& rest);

  std::vector<Rule> rules_;
};

/// A listener's Kerberos identity, and its mapping of client principals to user names.
struct KerberosRules {
  std::string keytab;
  std::string principal;  // empty: any principal in the keytab
  KerberosNames names;
};

/// A client's Kerberos identity, and the service that it authenticates to.
struct KerberosLogin {
  std::string service;       // at the host that it connects to
  std::string principal;     // empty: the principal of the cached tickets
  std::string keytab;        // empty: use existing tickets from kinit
  std::string ticket_cache;  // empty: the system's
};

Result<KerberosRules> read_kerberos_rules(const Keys& keys, const JaasEntry& entry);
std::expected<KerberosLogin, std::string> read_kerberos_login(const Keys& keys,
                                                              const JaasEntry& entry);

}  // namespace cairn::security
