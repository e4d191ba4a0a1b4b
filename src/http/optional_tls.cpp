// SPDX-License-Identifier: Apache-2.0
#include "optional_tls.hpp"

#include <cairn/transport/tls_stream.hpp>

namespace cairn::http {
namespace {

using runtime::Stream;
using runtime::Task;

/// Returns bytes that were already read before those of the stream below.
class ReplayingStream : public Stream {
 public:
  ReplayingStream(std::unique_ptr<Stream> below, Bytes read)
      : below_(std::move(below)), read_(std::move(read)) {}

  Task<Result<std::size_t>> read_some(MutableBytes into) override {
    if (read_.empty()) co_return co_await below_->read_some(into);
    const auto size = static_cast<std::ptrdiff_t>(std::min(into.size(), read_.size()));
    std::copy_n(read_.begin(), size, into.begin());
    read_.erase(read_.begin(), read_.begin() + size);
    co_return static_cast<std::size_t>(size);
  }
  Task<Result<>> wait_readable() override {
    if (read_.empty()) co_return co_await below_->wait_readable();
    co_return Result<>{};
  }
  void interrupt_read() override { below_->interrupt_read(); }
  Task<Result<>> write(std::span<const BytesView> parts) override { return below_->write(parts); }
  std::uint64_t sent() const override { return below_->sent(); }
  void close() override { below_->close(); }
  runtime::Endpoint peer() const override { return below_->peer(); }
  runtime::Endpoint local() const override { return below_->local(); }

 private:
  std::unique_ptr<Stream> below_;
  Bytes read_;
};

}  // namespace

Task<Result<bool>> accept_optional_tls(std::unique_ptr<Stream>& stream,
                                       std::shared_ptr<const security::TlsContext> tls) {
  constexpr std::byte handshake_record{22};  // RFC 8446, section 5.1
  Bytes first(4096);
  CO_TRY(const std::size_t size, co_await stream->read_some(first));
  first.resize(size);
  const bool is_tls = size > 0 && first.front() == handshake_record;
  stream = std::make_unique<ReplayingStream>(std::move(stream), std::move(first));
  if (!is_tls) co_return false;
  auto secured = std::make_unique<transport::TlsStream>(
      std::move(stream), std::make_unique<security::TlsEngine>(std::move(tls), ""));
  transport::TlsStream& handshaking = *secured;
  stream = std::move(secured);
  CO_TRY(co_await handshaking.shake_hands());
  co_return true;
}

}  // namespace cairn::http
