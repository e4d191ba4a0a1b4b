// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include <cairn/base/clamp.hpp>
#include <cairn/base/required.hpp>
#include <cairn/transport/liveness_probe.hpp>
#include <cairn/transport/tls_stream.hpp>

namespace cairn::transport {

using runtime::Task;
using security::TlsEngine;

namespace {

constexpr std::size_t record_size = 16 * 1024;  // the largest of TLS
constexpr std::size_t around_record = 512;
constexpr std::size_t least_read = record_size + around_record;
constexpr std::size_t most_read = 128 * 1024;
constexpr std::size_t output_at_once = 256 * 1024;

/// An alert (RFC 8446 §6): fatal, protocol_version. OpenSSL sends nothing to a plaintext client,
/// but a liveness probe needs some response.
constexpr std::array<std::byte, 7> speaks_no_tls = {std::byte{21}, std::byte{3}, std::byte{3},
                                                    std::byte{0},  std::byte{2}, std::byte{2},
                                                    std::byte{70}};

struct DepartedTls : runtime::DetachedSocket {
  std::unique_ptr<runtime::DetachedSocket> inner;
  std::unique_ptr<TlsEngine> engine;
};

/// How far a gathered write has come.
struct Place {
  std::size_t part = 0;
  std::size_t offset = 0;
};

/// Encrypts the next parts, small ones together: each record costs a header and a checksum. Not
/// inlined: the buffer would lie in the frame of each task that writes.
[[gnu::noinline]] Result<> encrypt_some(TlsEngine& engine, std::span<const BytesView> parts,
                                        Place& place) {
  std::array<std::byte, record_size> together;
  std::size_t gathered = 0;
  while (place.part < parts.size() && engine.output_size() < output_at_once) {
    const BytesView rest = parts[place.part].subspan(place.offset);
    if (gathered == 0 && rest.size() >= record_size) {
      TRY(engine.write(rest.first(record_size)));
      place.offset += record_size;
    } else {
      const std::size_t size = std::min(rest.size(), record_size - gathered);
      std::copy_n(rest.begin(), size, together.begin() + static_cast<std::ptrdiff_t>(gathered));
      gathered += size;
      place.offset += size;
      if (gathered == record_size) {
        TRY(engine.write(together));
        gathered = 0;
      }
    }
    if (place.offset == parts[place.part].size()) place = {.part = place.part + 1, .offset = 0};
  }
  return engine.write(BytesView(together).first(gathered));
}

}  // namespace

TlsStream::TlsStream(std::unique_ptr<runtime::Stream> inner, std::unique_ptr<TlsEngine> engine)
    : inner_(std::move(inner)), engine_(std::move(engine)) {}

TlsStream::~TlsStream() {
  if (inner_ != nullptr) TlsStream::close();
}

std::unique_ptr<runtime::Stream> TlsStream::arrived(
    runtime::Network& network, std::unique_ptr<runtime::DetachedSocket> departed) {
  auto* tls = dynamic_cast<DepartedTls*>(departed.get());
  if (tls == nullptr) return network.receive(std::move(departed));
  auto stream =
      std::make_unique<TlsStream>(network.receive(std::move(tls->inner)), std::move(tls->engine));
  stream->open_ = true;
  return stream;
}

std::unique_ptr<runtime::DetachedSocket> TlsStream::depart() {
  auto departed = std::make_unique<DepartedTls>();
  departed->inner = inner_->depart();
  departed->engine = std::move(engine_);
  inner_.reset();
  return departed;
}

Task<Result<>> TlsStream::shake_hands() {
  BytesView last_read;  // stays in the engine until it is offered more
  for (;;) {
    const TlsEngine::Handshake step = engine_->shake_hands();
    const bool silent = engine_->output_size() == 0;
    const Result<> sent = co_await send_output();
    if (step == TlsEngine::Handshake::failed) {
      received_probe_ = asks_for_sign(last_read);
      if (silent) inner_->close_after(speaks_no_tls);
      co_return fail(ErrorCode::network_exception, "the TLS handshake failed", engine_->trouble());
    }
    if (!sent) co_return sent;
    if (step == TlsEngine::Handshake::done) break;
    const MutableBytes space = engine_->space(least_read);
    CO_TRY(const std::size_t size, co_await inner_->read_some(space));
    if (size == 0) {
      co_return fail(ErrorCode::network_exception,
                     "the connection was closed during the TLS handshake; check security.protocol");
    }
    has_received_ = true;
    last_read = space.first(size);
    engine_->filled(size);
  }
  open_ = true;
  co_return Result<>{};
}

Task<Result<>> TlsStream::send_output() {
  const Bytes output = engine_->take_output();
  if (output.empty()) co_return Result<>{};
  const BytesView whole = output;
  writing_ = true;
  const Result<> sent = co_await inner_->write({&whole, 1});
  writing_ = false;
  co_return sent;
}

Task<Result<std::size_t>> TlsStream::read_some(MutableBytes into) {
  for (;;) {
    const auto read = engine_->read(into);
    if (!read) {
      co_return fail(ErrorCode::network_exception, "the TLS connection failed", engine_->trouble());
    }
    if (*read) co_return required(*read);
    const MutableBytes space = engine_->space(clamp_value(into.size(), least_read, most_read));
    CO_TRY(const std::size_t size, co_await inner_->read_some(space));
    if (size == 0) co_return std::size_t{0};
    engine_->filled(size);
  }
}

Task<Result<>> TlsStream::wait_readable() {
  if (engine_->has_input()) co_return Result<>{};
  engine_->release();
  co_return co_await inner_->wait_readable();
}

Task<Result<>> TlsStream::write(std::span<const BytesView> parts) {
  std::size_t size = 0;
  for (const BytesView part : parts) size += part.size();
  size = std::min(size, output_at_once + record_size);
  Place place;
  while (place.part < parts.size()) {
    engine_->expect_output(size + (size / record_size + 1) * around_record);
    CO_TRY(encrypt_some(*engine_, parts, place));
    CO_TRY(co_await send_output());
  }
  co_return Result<>{};
}

void TlsStream::close() {
  if (!std::exchange(open_, false) || writing_) return inner_->close();
  engine_->end();  // otherwise the peer sees a truncated stream
  inner_->close_after(engine_->take_output());
}

}  // namespace cairn::transport
