// SPDX-License-Identifier: Apache-2.0
#include <cairn/transport/secure_network.hpp>
#include <cairn/transport/tls_stream.hpp>

#include "logins.hpp"

namespace cairn::transport {

using runtime::Task;
using Connected = Result<std::unique_ptr<runtime::Stream>>;

SecureNetwork::SecureNetwork(runtime::Shard& shard, runtime::Network& below,
                             ConnectionSecurity security)
    : below_(below),
      security_(std::move(security)),
      logins_(std::make_unique<Logins>(shard, below)) {}

SecureNetwork::~SecureNetwork() = default;

Task<Connected> SecureNetwork::connect(runtime::Endpoint to) {
  if (security_.tls == nullptr && !security_.login) return below_.connect(std::move(to));
  return connect_safely(std::move(to), security_);
}

/// Takes a copy of the settings, because they may change while it connects.
Task<Connected> SecureNetwork::connect_safely(runtime::Endpoint to, ConnectionSecurity security) {
  std::string host = to.host;
  CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await below_.connect(std::move(to)));
  if (security.tls != nullptr) {
    auto engine = std::make_unique<security::TlsEngine>(security.tls, host);
    auto secured = std::make_unique<TlsStream>(std::move(stream), std::move(engine));
    CO_TRY(co_await secured->shake_hands());
    stream = std::move(secured);
  }
  if (!security.login) co_return std::move(stream);
  LoggedInStream::Renew log_in = [this, host, security](LoginCall call) {
    return logins_->log_in_at(host, security, std::move(call));
  };
  CO_TRY(const Instant due, co_await log_in(calls_on(*stream)));
  if (due == Instant::max()) co_return std::move(stream);
  co_return std::make_unique<LoggedInStream>(std::move(stream), due, std::move(log_in));
}

}  // namespace cairn::transport
