// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>

#include <cairn/client/security.hpp>
#include <cairn/transport/tls_files.hpp>

namespace cairn::client {
namespace {

using SecurityFailure = std::unexpected<std::string>;

struct ProtocolParts {
  std::string_view name;
  bool tls;
  bool sasl;
};
constexpr ProtocolParts protocols[] = {{"PLAINTEXT", false, false},
                                       {"SSL", true, false},
                                       {"SASL_PLAINTEXT", false, true},
                                       {"SASL_SSL", true, true}};

}  // namespace

runtime::Task<std::expected<transport::ConnectionSecurity, std::string>> load_security(
    runtime::Disk& disk, security::Keys property) {
  property = [untrimmed =
                  std::move(property)](std::string_view key) {  // trimmed, as in Java's clients
    return untrimmed(key).transform([](std::string value) {
      constexpr std::string_view blanks = " \t\r\n";
      return value.erase(value.find_last_not_of(blanks) + 1)
          .erase(0, value.find_first_not_of(blanks));
    });
  };
  std::string name = property("security.protocol").value_or("PLAINTEXT");
  for (char& c : name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  const auto protocol = std::ranges::find(protocols, name, &ProtocolParts::name);
  if (protocol == std::end(protocols)) {
    co_return SecurityFailure(fmt::format(
        "security.protocol is {}; expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", name));
  }
  transport::ConnectionSecurity security;
  if (protocol->sasl) {
    constexpr std::string_view key = "sasl.mechanism";
    auto login = security::read_login(property, key, property(key).value_or("GSSAPI"));
    if (!login) co_return SecurityFailure(login.error());
    security.login = *std::move(login);
    security.disk = &disk;
  }
  if (protocol->tls) {
    auto settings = security::read_tls_settings(property);
    if (!settings) co_return SecurityFailure(settings.error());
    auto tls = co_await transport::load_tls(disk, security::TlsSide::client, *std::move(settings));
    if (!tls) co_return SecurityFailure(tls.error());
    security.tls = *std::move(tls);
  }
  co_return security;
}

}  // namespace cairn::client
