// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>
#include <cairn/config/unsupported.hpp>

namespace cairn::config {
namespace {

struct Restriction {
  std::string_view key;
  std::string_view standard;  // separated by '|'; classes without their package
  std::string_view remedy;
};

constexpr std::string_view use_builtin_sasl =
    "remove the key and use the built-in PLAIN, SCRAM, OAUTHBEARER or GSSAPI";
constexpr std::string_view use_builtin_tls =
    "remove the key; TLS uses OpenSSL with the keystore and truststore from the ssl.* keys";

constexpr Restriction restrictions[] = {
    {"alter.config.policy.class.name", "", "remove the key and restrict AlterConfigs with ACLs"},
    {"client.quota.callback.class", "", "remove the key and set quotas with `cairn quota set`"},
    {"create.topic.policy.class.name", "", "remove the key and restrict Create with ACLs"},
    {"principal.builder.class", "DefaultKafkaPrincipalBuilder",
     "remove the key and use ssl.principal.mapping.rules or "
     "sasl.kerberos.principal.to.local.rules"},
    {"sasl.client.callback.handler.class",
     "SaslClientCallbackHandler|KerberosClientCallbackHandler|OAuthBearerSaslClientCallbackHandler",
     use_builtin_sasl},
    {"sasl.login.callback.handler.class", "OAuthBearerLoginCallbackHandler", use_builtin_sasl},
    {"sasl.login.class", "DefaultLogin|KerberosLogin|OAuthBearerRefreshingLogin", use_builtin_sasl},
    {"sasl.oauthbearer.jwt.retriever.class",
     "DefaultJwtRetriever|ClientCredentialsJwtRetriever|FileJwtRetriever", use_builtin_sasl},
    {"sasl.oauthbearer.jwt.validator.class",
     "DefaultJwtValidator|BrokerJwtValidator|ClientJwtValidator", use_builtin_sasl},
    {"sasl.server.callback.handler.class",
     "SaslServerCallbackHandler|PlainServerCallbackHandler|ScramServerCallbackHandler|"
     "OAuthBearerValidatorCallbackHandler",
     use_builtin_sasl},
    {"security.providers", "", use_builtin_tls},
    {"ssl.engine.factory.class", "DefaultSslEngineFactory|CommonNameLoggingSslEngineFactory",
     use_builtin_tls},
    {"ssl.keymanager.algorithm", "sunx509|newsunx509|pkix", use_builtin_tls},
    {"ssl.provider", "sunjsse", use_builtin_tls},
    {"ssl.trustmanager.algorithm", "pkix|sunpkix|sunx509|x509|x.509", use_builtin_tls},
};

const Restriction* restriction_of(const Option& option) {
  const auto* found = std::ranges::find(restrictions, option.name, &Restriction::key);
  return found == std::end(restrictions) ? nullptr : found;
}

bool is_standard(const Option& option, const Restriction& restriction, std::string_view value) {
  const bool is_class = option.type == Type::class_name;
  if (is_class && !value.starts_with("org.apache.kafka.")) return false;
  const std::string name =
      is_class ? std::string(value.substr(value.rfind('.') + 1)) : text::lower(value);
  return !name.empty() && std::ranges::count(text::split(restriction.standard, '|'), name) > 0;
}

}  // namespace

bool is_restricted(const Option& option) { return restriction_of(option) != nullptr; }

std::string why_unsupported(std::string_view key, std::string_view value) {
  const Option* option = find(Scope::broker, key);
  const Restriction* restriction = option == nullptr ? nullptr : restriction_of(*option);
  value = text::trim(value);
  if (restriction == nullptr || value.empty() || is_standard(*option, *restriction, value)) {
    return {};
  }
  return fmt::format(
      "Cairn cannot run Java plug-ins, and ignoring this one would weaken security; {}",
      restriction->remedy);
}

std::string why_unsupported(const ServerConfig& server, const Overrides& dynamic) {
  for (const auto& [key, value] : dynamic) {
    std::string why = why_unsupported(key, value);
    const bool is_of_listeners = key == "listeners" || key == "listener.security.protocol.map";
    if (is_of_listeners && split_list(value) != split_list(value_of(server, key).value_or(""))) {
      why = "Cairn reads this key from the static configuration only; set the same value there";
    }
    if (!why.empty()) return fmt::format("{} = \"{}\": {}", key, value, why);
  }
  return {};
}

}  // namespace cairn::config
