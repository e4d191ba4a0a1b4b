// SPDX-License-Identifier: Apache-2.0
// client: its ticket        server: the proof that it could read it, if the client requests one
// client: nothing           server: the security layers that it has, signed
// client: its choice and the name that it wants to have, signed
#include <array>

#include <fmt/format.h>

#include <cairn/transport/kerberos.hpp>

#include "gss.hpp"

namespace cairn::transport {
namespace {

using security::SaslStep;
using Sealed = Result<Bytes>;

/// No security layer, and so a buffer size of zero. Only TLS can protect the connection.
constexpr std::array<std::byte, 4> no_layer = {std::byte{1}};

Sealed sign(const gss::Context& context, BytesView text) {
  gss::Status status;
  gss_buffer_desc input = gss::input_buffer(text);
  gss::Buffer output;
  status.major = gss::library().wrap(&status.minor, context.handle, 0, GSS_C_QOP_DEFAULT, &input,
                                     nullptr, &output.handle);
  if (status.failed()) return invalid(status.text());
  return to_bytes(gss::view(output));
}

/// Unwraps the peer's message about security layers, which must allow for no layer.
Sealed read_layers(const gss::Context& context, BytesView token) {
  gss::Status status;
  gss_buffer_desc input = gss::input_buffer(token);
  gss::Buffer output;
  status.major = gss::library().unwrap(&status.minor, context.handle, &input, &output.handle,
                                       nullptr, nullptr);
  if (status.failed()) return invalid(status.text());
  const BytesView said = gss::view(output);
  if (said.size() < no_layer.size() || (said[0] & no_layer[0]) == std::byte{0}) {
    return invalid("the peer requires a SASL security layer, which is not supported");
  }
  return to_bytes(said);
}

gss::Status acquire_for_listener(const security::KerberosRules& rules, gss::Credential& into) {
  std::vector<gss_key_value_element_desc> store{{"keytab", rules.keytab.c_str()}};
  if (!gss::replay_cache().empty()) store.push_back({"rcache", gss::replay_cache().c_str()});
  return gss::acquire(rules.principal, GSS_C_ACCEPT, std::move(store), into);
}

SaslStep refuse_ticket(std::string cause) {
  return {.refusal =
              "Authentication failed during authentication due to invalid credentials with "
              "SASL mechanism GSSAPI",
          .cause = std::move(cause)};
}

class KerberosServer : public security::SaslServer {
 public:
  explicit KerberosServer(security::KerberosRules rules) : rules_(std::move(rules)) {}

  SaslStep take(BytesView token) override {
    if (principal_.empty()) return accept(token);
    return offered_ ? take_choice(token) : offer();
  }
  std::string attempted_user() const override { return principal_; }

 private:
  SaslStep accept(BytesView token) {
    gss::Credential own;  // acquired each time: a keytab may be replaced without a restart
    gss::Status status = acquire_for_listener(rules_, own);
    if (status.failed()) return refuse_ticket(status.text());
    gss_buffer_desc input = gss::input_buffer(token);
    gss::Name client;
    gss::Buffer proof, name;
    OM_uint32 flags = 0;
    status.major = gss::library().accept_sec_context(
        &status.minor, &context_.handle, own.handle, &input, GSS_C_NO_CHANNEL_BINDINGS,
        &client.handle, nullptr, &proof.handle, &flags, nullptr, nullptr);
    if (status.failed()) return refuse_ticket(status.text());
    if (status.major != GSS_S_COMPLETE)
      return refuse_ticket("the client's token is not a Kerberos ticket");
    if ((flags & GSS_C_ANON_FLAG) != 0) return refuse_ticket("the client's ticket is anonymous");
    status.major = gss::library().display_name(&status.minor, client.handle, &name.handle, nullptr);
    if (status.failed()) return refuse_ticket(status.text());
    principal_ = as_text(gss::view(name));
    if (gss::view(proof).empty()) return offer();
    return {.answer = to_bytes(gss::view(proof))};
  }

  SaslStep offer() {
    offered_ = true;
    Sealed layers = sign(context_, no_layer);
    return layers ? SaslStep{.answer = *std::move(layers)}
                  : refuse_ticket(layers.error().message());
  }

  SaslStep take_choice(BytesView token) {
    const Sealed choice = read_layers(context_, token);
    if (!choice) return refuse_ticket(choice.error().message());
    const std::string_view wanted = as_text(BytesView(*choice).subspan(no_layer.size()));
    if (!wanted.empty() && wanted != principal_) {
      return refuse_ticket(
          fmt::format("{} requested a different authorization ID, {:.200}", principal_, wanted));
    }
    auto user = rules_.names.user_of(principal_, gss::library().default_realm);
    if (user) return {.user = *std::move(user)};
    return refuse_ticket(
        fmt::format("no rule in sasl.kerberos.principal.to.local.rules matches {}", principal_));
  }

  security::KerberosRules rules_;
  gss::Context context_;
  std::string principal_;  // once its ticket is accepted
  bool offered_ = false;
};

class KerberosClient : public security::SaslClient {
 public:
  Result<> begin(const security::KerberosLogin& login, const std::string& host) {
    // Tickets from a keytab stay in the process, and the library renews them there.
    const std::string cache =
        login.keytab.empty() ? login.ticket_cache
                             : fmt::format("MEMORY:cairn {} {}", login.keytab, login.principal);
    std::vector<gss_key_value_element_desc> store;
    if (!cache.empty()) store.push_back({"ccache", cache.c_str()});
    if (!login.keytab.empty()) store.push_back({"client_keytab", login.keytab.c_str()});
    gss::Status status = gss::acquire(login.principal, GSS_C_INITIATE, std::move(store), own_);
    const std::string service = fmt::format("{}@{}", login.service, host);
    if (!status.failed()) status = gss::import(service, gss::library().service_name, service_);
    Sealed ticket = status.failed() ? invalid(status.text()) : go_on({});
    if (!ticket) {
      return invalid(fmt::format("no Kerberos ticket for {}/{}: {}", login.service, host,
                                 ticket.error().message()));
    }
    ticket_ = *std::move(ticket);
    return {};
  }

  Bytes first() override { return ticket_; }
  Result<std::optional<Bytes>> next(BytesView token) override {
    if (chosen_) return std::nullopt;
    if (!server_is_known_) return go_on(token);
    if (const Sealed layers = read_layers(context_, token); !layers) return layers;
    chosen_ = true;
    return sign(context_, no_layer);
  }

 private:
  Sealed go_on(BytesView token) {
    gss::Status status;
    gss_buffer_desc input = gss::input_buffer(token);
    gss::Buffer output;
    status.major = gss::library().init_sec_context(
        &status.minor, own_.handle, &context_.handle, service_.handle, gss::library().kerberos,
        GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG, GSS_C_INDEFINITE, GSS_C_NO_CHANNEL_BINDINGS, &input,
        nullptr, &output.handle, nullptr, nullptr);
    if (status.failed()) return invalid(status.text());
    server_is_known_ = status.major == GSS_S_COMPLETE;
    return to_bytes(gss::view(output));
  }

  gss::Credential own_;
  gss::Name service_;
  gss::Context context_;
  Bytes ticket_;
  bool server_is_known_ = false;
  bool chosen_ = false;
};

}  // namespace

Result<> check_kerberos(const security::KerberosRules& rules) {
  TRY(gss::load());
  gss::Credential own;
  const gss::Status status = acquire_for_listener(rules, own);
  if (!status.failed()) return {};
  return invalid(fmt::format("the keyTab {} cannot be used: {}", rules.keytab, status.text()));
}

std::unique_ptr<security::SaslServer> serve_kerberos(security::KerberosRules rules) {
  return std::make_unique<KerberosServer>(std::move(rules));
}

Result<std::unique_ptr<security::SaslClient>> log_in_by_kerberos(
    const security::KerberosLogin& login, const std::string& host) {
  TRY(gss::load());
  auto client = std::make_unique<KerberosClient>();
  TRY(client->begin(login, host));
  return client;
}

}  // namespace cairn::transport
