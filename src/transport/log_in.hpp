// SPDX-License-Identifier: Apache-2.0
// A client's login: SaslHandshake, then as many SaslAuthenticate as the mechanism takes. The first
// login has the stream to itself. Before the session expires, a Peer reauthenticates between its
// requests (KIP-368). Owner of the stream: the caller.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include <cairn/protocol/api_key.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/security/sasl.hpp>
#include <cairn/transport/frame.hpp>

namespace cairn::transport {

/// Sends the body of a request, and returns the body of its response.
using LoginCall =
    std::function<runtime::Task<Result<Frame>>(protocol::ApiKey, std::int16_t version, Bytes body)>;
/// Over a stream that nothing else uses meanwhile.
LoginCall calls_on(runtime::Stream& stream);

/// Returns the session lifetime, or nothing if it is unlimited. An error contains the server's
/// enabled mechanisms, or its reason for the rejection.
runtime::Task<Result<std::optional<Duration>>> log_in(LoginCall call, security::Mechanism mechanism,
                                                      security::SaslClient& client);

/// A connection whose SASL session expires. All I/O is delegated to the underlying stream.
class LoggedInStream : public runtime::Stream {
 public:
  /// Reauthenticates, and returns when the next reauthentication is due.
  using Renew = std::function<runtime::Task<Result<Instant>>(LoginCall)>;

  LoggedInStream(std::unique_ptr<runtime::Stream> below, Instant due, Renew renew)
      : below_(std::move(below)), due_(due), renew_(std::move(renew)) {}

  Instant due() const { return due_; }
  runtime::Task<Result<>> renew(LoginCall call) {
    CO_TRY(due_, co_await renew_(std::move(call)));
    co_return Result<>{};
  }

  std::unique_ptr<runtime::DetachedSocket> depart() override { return below_->depart(); }
  runtime::Task<Result<std::size_t>> read_some(MutableBytes into) override {
    return below_->read_some(into);
  }
  runtime::Task<Result<>> wait_readable() override { return below_->wait_readable(); }
  void interrupt_read() override { below_->interrupt_read(); }
  runtime::Task<Result<>> write(std::span<const BytesView> parts) override {
    return below_->write(parts);
  }
  std::uint64_t sent() const override { return below_->sent(); }
  void close() override { below_->close(); }
  runtime::Endpoint peer() const override { return below_->peer(); }
  runtime::Endpoint local() const override { return below_->local(); }

 private:
  std::unique_ptr<runtime::Stream> below_;
  Instant due_;
  Renew renew_;
};

}  // namespace cairn::transport
