// SPDX-License-Identifier: Apache-2.0
// What a server does with the frames of one connection; transport knows nothing else of it.
// Requests of a connection are served one after another, in order, and so are the replies; a
// request that overlaps lets the next one start early (its Latch) while its own reply is still to
// come. Owner: the Connection owns its Session; the Service outlives all of them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <cairn/base/metrics.hpp>
#include <cairn/protocol/writer.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/runtime/network.hpp>
#include <cairn/transport/frame.hpp>

namespace cairn::transport {

/// What becomes of a request.
struct Reply {
  std::optional<protocol::OutgoingFrame> frame;  // with its length; none: nothing is sent
  /// Close the connection once the replies up to this one are sent.
  bool close = false;
  /// No request is read for so long: the client has used up its quota.
  Duration pause{};
  /// Take the time until it is its turn to be written, and from then until its last byte is; null:
  /// nobody asks. They outlive the reply.
  Histogram* queue_time = nullptr;
  Histogram* send_time = nullptr;

  static Reply none() { return {}; }
  static Reply closing() { return {.frame = std::nullopt, .close = true}; }
};

class Session {
 public:
  virtual ~Session() = default;

  /// Who the peer is by its certificate, "User:name". Called once, before the first request, and
  /// not where it showed none.
  virtual void introduce([[maybe_unused]] std::string principal) {}
  /// A larger request ends the connection: a peer that has not logged in may send little.
  virtual std::size_t max_request_bytes() const { return SIZE_MAX; }
  /// Calls `done` once the peer has logged in: at once where no login is asked for.
  virtual void after_login(const std::function<void()>& done) { done(); }
  /// Whether the peer has taken too long to log in.
  virtual bool is_overdue([[maybe_unused]] Instant now) const { return false; }

  /// What a large request of `size` bytes may hold until it is answered, its frame included;
  /// `begun` is what has arrived of it.
  virtual std::size_t memory_for([[maybe_unused]] BytesView begun, std::size_t size) const {
    return size;
  }
  /// Whether the request may let the next one start before its reply is ready. Such a request runs
  /// in a task of its own.
  virtual bool may_overlap(const Frame& request) const = 0;
  /// The same of a request that others have arrived behind, and that is likely to be served by
  /// another thread.
  virtual bool may_go_ahead([[maybe_unused]] const Frame& request) const { return false; }
  /// `next_may_start` is for requests that may overlap: set it once the order of what they did is
  /// fixed. It is set for them when serve returns. Both arguments live until then.
  virtual runtime::Task<Reply> serve(Frame request, runtime::Latch& next_may_start) = 0;
  /// The shard that should serve the connection from now on, by its number among the hosts of the
  /// listener; none: it is well where it is. Asked between requests.
  virtual std::optional<int> better_shard() const { return std::nullopt; }
  /// The connection is about to move to another shard.
  virtual void on_leave() {}
  /// The connection has closed, and none of its requests is in progress.
  virtual void on_close() {}
};

class Service {
 public:
  virtual ~Service() = default;

  virtual std::unique_ptr<Session> open_session(const runtime::Endpoint& peer) = 0;
  /// The session of a connection that comes from another shard, where a Service like this one made
  /// it.
  virtual std::unique_ptr<Session> take_over(std::unique_ptr<Session> session) { return session; }
};

}  // namespace cairn::transport
