// SPDX-License-Identifier: Apache-2.0
// Builds client options for the Kafka tools from --bootstrap-server, a client properties file and
// individual properties that override the file. Unknown keys are ignored, as in Kafka's clients.
// Owner: the tool that was called.
#pragma once

#include <map>

#include <cairn/base/result.hpp>
#include <cairn/client/admin.hpp>

#include "core/cli.hpp"
#include "options.hpp"

namespace cairn::cli::kafka {

using Properties = std::map<std::string, std::string, std::less<>>;

/// Parses "key=value" pairs. A text without '=' is a key with an empty value.
Properties read_properties(const std::vector<std::string>& texts);

/// Parses a boolean as Java does.
bool is_true(std::string_view text);

/// Reads the file, unless `file` is empty. The entries of `over` take precedence.
runtime::Task<Result<Properties>> load_properties(Session& session, std::string file,
                                                  Properties over);

/// Loads the TLS and SASL settings, and removes the properties that it has used.
runtime::Task<Result<transport::ConnectionSecurity>> take_security(Session& session,
                                                                   Properties& properties);
/// Applies the client ID and the timeouts.
Result<client::ClientOptions> tuned_options(const Properties& properties,
                                            client::ClientOptions options);
/// Includes TLS and SASL, and reads the files that those settings name.
runtime::Task<Result<client::ClientOptions>> client_options(Session& session,
                                                            Properties properties);
Result<client::ProducerOptions> producer_options(const Properties& properties,
                                                 client::ProducerOptions options = {});
Result<client::ConsumerOptions> consumer_options(const Properties& properties,
                                                 client::ConsumerOptions options = {});

/// Fails if the listener requires SASL and the client has no login. Such a listener only closes the
/// connection.
runtime::Task<Result<>> check_login(client::Cluster& cluster);

/// Waits until a broker responds, as Kafka's clients do, and warns after the first failure. The
/// default timeout is the API timeout. A zero timeout allows one attempt.
runtime::Task<Result<>> await_broker(Session& session, client::ClientOptions options,
                                     std::optional<Duration> timeout = std::nullopt);

/// Prints a line on standard error and returns 1.
int complain(std::string_view why);
inline int complain(const Error& error) { return complain(error.message()); }

}  // namespace cairn::cli::kafka
