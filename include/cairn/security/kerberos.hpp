// SPDX-License-Identifier: Apache-2.0
// What a Krb5LoginModule and Kafka's sasl.kerberos.* keys say, and how the name of a Kerberos
// principal becomes that of a user. The tickets themselves: transport/kerberos.hpp. Values, pure;
// errors name the key to set.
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
/// realm) and RULE:[N:FORMAT](PATTERN)s/FROM/TO/g/L. The first that fits counts.
class KerberosNames {
 public:
  /// Else what is wrong with them.
  static Result<KerberosNames> parse(std::string_view text);

  /// Of "name/host@REALM". None: no rule fits, or what it makes still holds a / or an @.
  std::optional<std::string> user_of(std::string_view principal,
                                     std::string_view default_realm) const;

 private:
  struct Rule {
    std::size_t components = 0;  // 0: DEFAULT
    std::string format = {};
    std::shared_ptr<const JavaPattern> pattern = {};  // null: it fits all
    std::shared_ptr<const JavaPattern> from = {};     // null: nothing is replaced
    std::string to = {};
    bool repeats = false;
    LetterCase letters = LetterCase::kept;
  };
  static Result<Rule> take_rule(std::string_view& rest);

  std::vector<Rule> rules_;
};

/// Who a listener is, and what it calls those who log in.
struct KerberosRules {
  std::string keytab;
  std::string principal;  // empty: any of the keytab
  KerberosNames names;
};

/// A client's Kerberos identity, and the service that it logs in to.
struct KerberosLogin {
  std::string service;       // at the host that it connects to
  std::string principal;     // empty: that of the tickets
  std::string keytab;        // empty: tickets are there already, by kinit
  std::string ticket_cache;  // empty: the system's
};

Result<KerberosRules> read_kerberos_rules(const Keys& keys, const JaasEntry& entry);
std::expected<KerberosLogin, std::string> read_kerberos_login(const Keys& keys,
                                                              const JaasEntry& entry);

}  // namespace cairn::security
