// SPDX-License-Identifier: Apache-2.0
#include "tapped_network.hpp"

#include <map>

#include <cairn/protocol/header.hpp>

namespace cairn::simulation {
namespace {

/// Appends `bytes` to `buffer`, and passes each complete frame to `visit`.
void take_frames(Bytes& buffer, BytesView bytes, const auto& visit) {
  constexpr std::size_t prefix = sizeof(std::uint32_t);
  buffer.insert(buffer.end(), bytes.begin(), bytes.end());
  while (buffer.size() >= prefix) {
    const std::size_t size = load_big_endian<std::uint32_t>(buffer.data());
    if (buffer.size() < prefix + size) return;
    visit(BytesView(buffer).subspan(prefix, size));
    buffer.erase(buffer.begin(), buffer.begin() + static_cast<std::ptrdiff_t>(prefix + size));
  }
}

class TappedStream : public runtime::Stream {
 public:
  TappedStream(std::unique_ptr<runtime::Stream> inner, std::string broker, runtime::Clock& clock,
               const ResponseTap& tap)
      : inner_(std::move(inner)), broker_(std::move(broker)), clock_(clock), tap_(tap) {}

  runtime::Task<Result<std::size_t>> read_some(MutableBytes into) override {
    CO_TRY(const std::size_t size, co_await inner_->read_some(into));
    take_frames(read_, into.first(size), [this](BytesView frame) { on_response(frame); });
    co_return size;
  }
  runtime::Task<Result<>> write(std::span<const BytesView> parts) override {
    for (const BytesView part : parts) {
      take_frames(written_, part, [this](BytesView frame) { on_request(frame); });
    }
    return inner_->write(parts);
  }
  runtime::Task<Result<>> wait_readable() override { return inner_->wait_readable(); }
  void interrupt_read() override { inner_->interrupt_read(); }
  std::uint64_t sent() const override { return inner_->sent(); }
  void close() override { inner_->close(); }
  runtime::Endpoint peer() const override { return inner_->peer(); }
  runtime::Endpoint local() const override { return inner_->local(); }

 private:
  void on_request(BytesView frame) {
    protocol::Reader reader(frame);
    const auto header = protocol::read_request_header(reader);
    ASSERT(header.has_value(), "the client writes valid requests");
    requests_[header->correlation_id] = {.broker = broker_,
                                         .key = protocol::ApiKey(header->request_api_key),
                                         .version = header->request_api_version,
                                         .requested = clock_.now(),
                                         .body = {}};
  }

  void on_response(BytesView frame) {
    auto request = requests_.extract(load_big_endian<std::int32_t>(frame.data()));
    ASSERT(!request.empty(), "every response has a request");
    TappedResponse& response = request.mapped();
    protocol::Reader reader(frame);
    const auto header = protocol::read_response_header(reader, response.key, response.version);
    ASSERT(header.has_value(), "the broker writes valid responses");
    response.body = frame.last(reader.left());
    tap_(response);
  }

  std::unique_ptr<runtime::Stream> inner_;
  std::string broker_;
  runtime::Clock& clock_;
  const ResponseTap& tap_;
  Bytes written_, read_;                             // the incomplete frame of each direction
  std::map<std::int32_t, TappedResponse> requests_;  // in flight, by correlation ID
};

class TappedNetwork : public runtime::Network {
 public:
  TappedNetwork(world::Process& process, ResponseTap tap)
      : process_(process), tap_(std::move(tap)) {}

  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to) override {
    CO_TRY(auto stream, co_await process_.network().connect(to));
    co_return std::make_unique<TappedStream>(std::move(stream), to.host, process_.clock(), tap_);
  }

 private:
  world::Process& process_;
  ResponseTap tap_;
};

}  // namespace

runtime::Network& tapped_network(world::Process& process, ResponseTap tap) {
  const auto network = std::make_shared<TappedNetwork>(process, std::move(tap));
  process.own(network);
  return *network;
}

}  // namespace cairn::simulation
