// SPDX-License-Identifier: Apache-2.0
// The seam to the network: byte streams, as TCP gives them. A Stream is used by at most one reader
// and one writer at a time, on one shard. A cancelled task's operation fails with
// NETWORK_EXCEPTION. close() ends pending operations with an error; streams and listeners close
// when destroyed.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <cairn/base/bytes.hpp>
#include <cairn/base/result.hpp>
#include <cairn/runtime/file_region.hpp>
#include <cairn/runtime/task.hpp>

namespace cairn::runtime {

struct Endpoint {
  std::string host;  // name or address, without brackets
  std::uint16_t port = 0;

  auto operator<=>(const Endpoint&) const = default;
};

/// "127.0.0.1:9092", "[::1]:9092".
std::string to_string(const Endpoint& endpoint);

/// A connection on its way from one shard to another. It closes if it does not arrive.
class DetachedSocket {
 public:
  virtual ~DetachedSocket() = default;
};
using Departed = DetachedSocket;  // a released name

class Stream {
 public:
  virtual ~Stream() = default;

  /// Leaves its shard, for Network::receive() on another. REQUIRES: nothing of it is under way.
  /// Only the server moves connections, so a client's stream need not override this.
  virtual std::unique_ptr<DetachedSocket> depart() { return nullptr; }

  /// What has arrived, at least one byte, up to the size of `into`. 0: the peer has ended its side.
  virtual Task<Result<std::size_t>> read_some(MutableBytes into) = 0;
  /// Returns when read_some would not wait (bytes, end or error), so that an idle connection holds
  /// no buffer.
  virtual Task<Result<>> wait_readable() = 0;
  /// Makes a pending read_some or wait_readable fail with `interrupted`; the stream stays usable.
  virtual void interrupt_read() = 0;
  /// Writes all parts in order, or fails. Any number of parts.
  virtual Task<Result<>> write(std::span<const BytesView> parts) = 0;
  /// Whether write_cached() is cheaper than a read and a write.
  virtual bool sends_files() const { return false; }
  /// Writes `before`, then `region` up to its first byte that is not in the page cache. Returns how
  /// much of the region was written.
  virtual Task<Result<std::size_t>> write_cached(std::span<const BytesView> before,
                                                 const FileRegion& /*region*/) {
    CO_TRY(co_await write(before));
    co_return std::size_t{0};
  }
  /// Bytes that writes have passed on so far, the one under way included.
  virtual std::uint64_t sent() const = 0;
  virtual void close() = 0;
  /// The same; `farewell` leaves before, as far as that takes no wait.
  virtual void close_after([[maybe_unused]] BytesView farewell) { close(); }
  virtual Endpoint peer() const = 0;
  virtual Endpoint local() const = 0;
};

using cairn::interrupted_reason;
using cairn::refused_reason;

inline bool is_interrupted(const Error& error) { return has_cause(error, Cause::interrupted); }
/// Every address of the node refused a connect(): its machine is there, and nothing listens. Any
/// other failure says nothing of the process.
inline bool is_refused(const Error& error) { return has_cause(error, Cause::refused); }

/// Closes the connections of a listener from any thread, even if the shards that serve them are
/// blocked. It may outlive the listener.
class ConnectionCloser {
 public:
  virtual ~ConnectionCloser() = default;

  /// Ends every connection that was accepted, and those that wait to be accepted. The peers notice
  /// at once, and each stream fails when it is next used.
  virtual void close_connections() = 0;
  /// Until resume(), accept() closes each new connection. A connect() still succeeds, because a
  /// refusal would tell other nodes that the process has ended.
  virtual void suspend() = 0;
  virtual void resume() = 0;
};

class Listener {
 public:
  virtual ~Listener() = default;

  /// From here on connections are taken; one that was only bound refuses them. Fails if another
  /// process listens at the port by now.
  virtual Result<> open() { return {}; }
  /// Fails when closed or cancelled; passing failures (no descriptors left) are waited out inside.
  virtual Task<Result<std::unique_ptr<Stream>>> accept() = 0;
  /// With the port that was really bound.
  virtual Endpoint local() const = 0;
  virtual void close() = 0;
  /// Covers the connections that are accepted after the first call. Null if it is not supported.
  virtual std::shared_ptr<ConnectionCloser> closer() { return nullptr; }
};

class Network {
 public:
  virtual ~Network() = default;

  /// Holds the port, and refuses connections until the listener is opened. An empty host is every
  /// address; port 0 lets the system choose. Fails unless it is overridden.
  virtual Task<Result<std::unique_ptr<Listener>>> bind(Endpoint at);
  /// Binds and opens.
  virtual Task<Result<std::unique_ptr<Listener>>> listen(Endpoint at);
  virtual Task<Result<std::unique_ptr<Stream>>> connect(Endpoint to) = 0;
  /// What another shard's network of the same kind has accepted. Only the server calls it.
  virtual std::unique_ptr<Stream> receive(std::unique_ptr<DetachedSocket>) { return nullptr; }
  /// By which peer() names a host; none if it is not known. Where there are no names, its own.
  virtual Task<std::vector<std::string>> addresses(std::string host) {
    co_return std::vector{std::move(host)};
  }
};

}  // namespace cairn::runtime
