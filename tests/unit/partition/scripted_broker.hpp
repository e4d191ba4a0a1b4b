// SPDX-License-Identifier: Apache-2.0
// Another broker on the simulated network, whose responses to a replica's requests a test writes.
// Owner: a test; it must outlive the world.
#pragma once

#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/offset_for_leader_epoch.hpp>
#include <cairn/transport/peer.hpp>

#include "simulation/world/world.hpp"

namespace cairn::partition::testing {

class ScriptedBroker {
 public:
  static constexpr std::uint16_t port = 9092;

  virtual ~ScriptedBroker() = default;

  void start(world::World& world, const std::string& host) {
    world::Process& process = world.start(host);
    process.shard().tasks().spawn(serve(process, {host, port}));
    world.run_for(std::chrono::milliseconds(5));
  }

  virtual protocol::FetchResponse fetch(const protocol::FetchRequest&) { return {}; }
  virtual protocol::ListOffsetsResponse list_offsets(const protocol::ListOffsetsRequest&) {
    return {};
  }
  virtual protocol::OffsetForLeaderEpochResponse end_of_epoch(
      const protocol::OffsetForLeaderEpochRequest&) {
    return {};
  }

 private:
  Bytes respond(BytesView frame) {
    protocol::Reader reader(frame);
    const auto header = protocol::read_request_header(reader).value();
    const std::int16_t version = header.request_api_version;
    Bytes reply(4);
    store_big_endian<std::int32_t>(reply.data(), header.correlation_id);
    protocol::ApiVersionsResponse versions;
    const auto handle =
        [&]<class Request, class Response>(Response (ScriptedBroker::*handler)(const Request&)) {
          const auto key = static_cast<std::int16_t>(Request::api_key);
          versions.api_keys.push_back({key, Request::versions.min, Request::versions.max});
          if (key != header.request_api_key) return false;
          reply.push_back(std::byte{0});  // no tagged fields
          const auto request = protocol::decode<Request>(reader.rest(), version).value();
          append(reply, protocol::encode((this->*handler)(request), version));
          return true;
        };
    const bool is_handled = handle(&ScriptedBroker::fetch) ||
                            handle(&ScriptedBroker::list_offsets) ||
                            handle(&ScriptedBroker::end_of_epoch);
    if (!is_handled) append(reply, protocol::encode(versions, version));
    return reply;
  }

  runtime::Task<> serve(world::Process& process, runtime::Endpoint at) {
    const auto listener = co_await process.network().listen(std::move(at));
    for (;;) {
      auto stream = co_await listener.value()->accept();
      if (!stream) co_return;
      process.shard().tasks().spawn(serve_connection(*std::move(stream)));
    }
  }

  runtime::Task<> serve_connection(std::unique_ptr<runtime::Stream> stream) {
    transport::FrameBuffer frames(std::size_t{1} << 20);
    for (;;) {
      const auto got = co_await stream->read_some(frames.space());
      if (!got || *got == 0) co_return;
      frames.filled(*got);
      while (const auto frame = frames.next().value()) {
        const Bytes reply = respond(frame->bytes);
        Bytes length(4);
        store_big_endian<std::int32_t>(length.data(), static_cast<std::int32_t>(reply.size()));
        const BytesView parts[] = {length, reply};
        if (!co_await stream->write(parts)) co_return;
      }
    }
  }
};

}  // namespace cairn::partition::testing
