// SPDX-License-Identifier: Apache-2.0
// The server's side of one connection: reads much at once, serves the frames in order, writes all
// replies that are ready in one gathered write. Bounds: requests in flight, bytes of requests and
// of replies not yet sent; at a bound it stops reading, which pushes back on the client. A peer
// that takes no bytes, or stops amid a request, has the time of an idle one; only 30 s while the
// memory that it holds is short. While no bytes come, it holds no buffer.
//
//   reading --frame--> serving --reply--> replies_ (in request order) --gathered write--> sent
//
// Owner: the ConnectionHost. Everything runs in its TaskGroup.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <cairn/base/time.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/transport/request_memory.hpp>
#include <cairn/transport/session.hpp>

namespace cairn::transport {

struct ConnectionLimits {
  std::size_t max_request_bytes = 100 * 1024 * 1024;  // socket.request.max.bytes
  std::size_t max_requests_in_flight = 64;
  std::size_t max_pipelined_bytes = 8 * 1024 * 1024;  // a single larger request is let through
  Duration max_idle = std::chrono::minutes(10);       // connections.max.idle.ms; negative: no end
  std::size_t max_before_login = SIZE_MAX;  // of one address, over all shards of the listener
};

/// A connection on its way to a shard.
struct ArrivingConnection {
  std::unique_ptr<runtime::DetachedSocket> stream;
  std::unique_ptr<Session> session;  // of the shard before; null: it was accepted just now
  Bytes begun;                       // what has been read of its next request
  std::function<void()> on_end;      // called on the shard where it ends
};

struct InHost;

class Connection : public runtime::Hook<InHost> {
 public:
  Connection(runtime::Shard& shard, runtime::TaskGroup& tasks,
             std::unique_ptr<runtime::Stream> stream, std::unique_ptr<Session> session,
             RequestMemory& memory, const ConnectionLimits& limits);
  ~Connection();

  /// Serves until either side ends, the task is cancelled or another shard should go on; then no
  /// request is in progress.
  runtime::Task<> run();
  /// Before run(): what has been read already.
  void put(BytesView begun) { frames_.put(begun); }
  /// After run(): the shard that should go on; none if the connection has ended.
  std::optional<int> moves_to() const { return moves_to_; }
  /// What goes there. REQUIRES: moves_to().
  ArrivingConnection leave();
  /// Stops reading; requests begun are answered first.
  void drain();
  void close();

  /// Called now and then by the host: gives back the buffer of a connection that is quiet,
  /// closes one that is idle, or whose peer takes no bytes.
  void look_after(Instant now);

 private:
  struct Exchange {  // a request in progress, in request order
    explicit Exchange(RequestMemory& memory) : answer(memory) {}

    Frame request;
    AnswerMemory answer;
    std::optional<Reply> reply;
    runtime::Latch next_may_start;
    std::size_t request_bytes = 0;
    std::size_t reserved = 0;  // of the request memory
    std::size_t reply_bytes = 0;
    Instant replied{};
  };

  runtime::Task<bool> read_more();
  runtime::Task<bool> reserve_memory();
  runtime::Task<bool> serve_frames();
  runtime::Task<bool> finish_begun();
  runtime::Task<bool> wait_for_room(std::size_t request_bytes);
  bool may_be_paused() const { return paused_until_ > last_active_; }
  runtime::Task<bool> keep_pause();
  runtime::Task<> serve(Exchange& exchange);
  runtime::Task<> serve_overlapping(Exchange& exchange);
  runtime::Task<> let_others_catch_up();
  void begin_writing();
  runtime::Task<> write_replies();
  void release(Exchange& exchange);
  void finish(Exchange& exchange, Reply reply);
  std::size_t memory_for(BytesView begun, std::size_t size) const;
  bool below_limits(std::size_t request_bytes) const;
  void time_out(const char* reason);
  bool may_end_after(Duration silence) const;

  runtime::Shard& shard_;
  runtime::TaskGroup& tasks_;
  std::unique_ptr<runtime::Stream> stream_;
  std::unique_ptr<Session> session_;
  RequestMemory& memory_;
  const ConnectionLimits& limits_;
  FrameBuffer frames_;
  std::vector<std::unique_ptr<Exchange>> replies_;  // in request order
  std::size_t pipelined_bytes_ = 0;
  std::size_t reserved_ = 0;     // of the request memory, for a large frame that has begun
  std::uint64_t steps_ = 0;      // requests begun and ended
  std::size_t overlapping_ = 0;  // tasks of requests that overlap
  bool writing_ = false;
  bool reading_ = false;            // waits for bytes of the peer
  std::size_t frames_of_read_ = 0;  // whole frames that the last read brought
  bool draining_ = false;
  bool closed_ = false;
  std::optional<int> moves_to_;
  Instant last_active_, last_read_;
  Instant paused_until_{};   // for the quotas of the client
  Instant write_moved_;      // when the peer took bytes last
  std::uint64_t sent_ = 0;   // as it was then
  runtime::Event progress_;  // a reply was sent, a task of ours ended, or we closed
};

}  // namespace cairn::transport
