// SPDX-License-Identifier: Apache-2.0
// TLS over any Stream. An idle stream holds no buffer. The engine's own messages (key updates) are
// sent with the next write, as RFC 8446 §4.6.3 requires. Owner: as for every Stream.
#pragma once

#include <memory>
#include <string>

#include <cairn/runtime/network.hpp>
#include <cairn/security/tls.hpp>

namespace cairn::transport {

class TlsStream : public runtime::Stream {
 public:
  TlsStream(std::unique_ptr<runtime::Stream> inner, std::unique_ptr<security::TlsEngine> engine);
  ~TlsStream() override;

  /// Restores a stream that has moved from another shard, with its TLS state if it had any.
  static std::unique_ptr<runtime::Stream> arrived(
      runtime::Network& network, std::unique_ptr<runtime::DetachedSocket> departed);

  /// Runs the handshake. Call once, before any other I/O. The error says why it failed.
  runtime::Task<Result<>> shake_hands();
  /// After a failed handshake: whether the peer sent a liveness probe (liveness_probe.hpp).
  bool was_asked_for_sign() const { return received_probe_; }
  bool has_received() const { return has_received_; }
  /// After the handshake: the subject of the peer's certificate; empty if it presented none.
  std::string peer_subject() const { return engine_->peer_subject(); }
  std::optional<security::CertificateFacts> peer_certificate() const {
    return engine_->peer_certificate();
  }

  std::unique_ptr<runtime::DetachedSocket> depart() override;
  runtime::Task<Result<std::size_t>> read_some(MutableBytes into) override;
  runtime::Task<Result<>> wait_readable() override;
  void interrupt_read() override { inner_->interrupt_read(); }
  runtime::Task<Result<>> write(std::span<const BytesView> parts) override;
  std::uint64_t sent() const override { return inner_->sent(); }
  void close() override;
  runtime::Endpoint peer() const override { return inner_->peer(); }
  runtime::Endpoint local() const override { return inner_->local(); }

 private:
  runtime::Task<Result<>> send_output();

  std::unique_ptr<runtime::Stream> inner_;
  std::unique_ptr<security::TlsEngine> engine_;
  bool received_probe_ = false;
  bool has_received_ = false;  // any byte of the handshake
  bool writing_ = false;
  bool open_ = false;  // the handshake is complete, and neither side has closed
};

}  // namespace cairn::transport
