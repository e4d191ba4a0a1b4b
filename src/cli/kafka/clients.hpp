// SPDX-License-Identifier: Apache-2.0
// How Kafka's tools come by a client: --bootstrap-server, a file of client properties, single
// properties over it. Keys that mean nothing to our clients are passed over, as Kafka's clients do
// with those they do not know. Owner: the tool that was called.
#pragma once

#include <map>

#include <cairn/base/result.hpp>
#include <cairn/client/admin.hpp>

#include "core/cli.hpp"
#include "options.hpp"

namespace cairn::cli::kafka {

using Properties = std::map<std::string, std::string, std::less<>>;

/// Keys and values of "key=value"; what has no '=' has an empty value.
Properties read_properties(const std::vector<std::string>& texts);

/// As Java reads it.
bool is_true(std::string_view text);

/// What the file says (none if it has no name), and the options over it.
runtime::Task<Result<Properties>> load_properties(Session& session, std::string file,
                                                  Properties over);

/// What they say of TLS and of the login.
runtime::Task<Result<transport::ConnectionSecurity>> load_security(Session& session,
                                                                   Properties properties);
/// With what protects the connections; the files that this takes are read.
runtime::Task<Result<client::ClientOptions>> client_options(Session& session,
                                                            Properties properties);
Result<client::ProducerOptions> producer_options(const Properties& properties);
Result<client::ConsumerOptions> consumer_options(const Properties& properties);

/// Waits until a broker answers, as Kafka's clients do, and says what for. Without `patience` until
/// the time of a whole call is up; with none left, one attempt is made.
runtime::Task<Result<>> await_broker(Session& session, client::ClientOptions options,
                                     std::optional<Duration> patience = std::nullopt);

/// A line on standard error; returns 1.
int complain(std::string_view why);
inline int complain(const Error& error) { return complain(error.message()); }

}  // namespace cairn::cli::kafka
