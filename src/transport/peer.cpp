// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/base/clamp.hpp>
#include <cairn/base/log.hpp>
#include <cairn/runtime/until.hpp>
#include <cairn/transport/peer.hpp>

#include "log_in.hpp"
#include "tls_alert.hpp"

namespace cairn::transport {

using runtime::Task;

namespace {

/// Who has said something so lately is slow, not gone: it keeps its connection.
constexpr Duration lively = std::chrono::seconds(1);

std::unexpected<Error> not_connected() {
  return fail(ErrorCode::network_exception, "the node cannot be reached");
}
std::unexpected<Error> timed_out() {
  return fail(ErrorCode::request_timed_out, "the request to the node timed out");
}
std::unexpected<Error> stopped() {
  return fail(ErrorCode::network_exception, "the connection was closed");
}

}  // namespace

/// Lives in the frame of the call that waits.
struct Peer::Pending {
  Pending(protocol::ApiKey of, std::int16_t at) : key(of), version(at) {}

  protocol::ApiKey key;
  std::int16_t version;
  Result<Frame> reply = std::unexpected(Error{});
  bool done = false;
  runtime::Event ended;
};

struct Peer::Link {
  explicit Link(std::unique_ptr<runtime::Stream> connected, std::size_t max_response_bytes)
      : stream(std::move(connected)),
        login(dynamic_cast<LoggedInStream*>(stream.get())),
        frames(max_response_bytes) {}

  /// Its number: it has left once `written` is that.
  std::uint64_t send(protocol::OutgoingFrame frame) {
    unsent.push_back(std::move(frame));
    has_unsent.set();
    return ++sent;
  }

  std::unique_ptr<runtime::Stream> stream;
  LoggedInStream* login;  // the same; null: it has none, or one without end
  FrameBuffer frames;
  std::map<std::int32_t, Pending*> pending;  // by correlation id; null: abandoned
  std::vector<protocol::OutgoingFrame> unsent;
  std::uint64_t sent = 0;     // frames ever given to send()
  std::uint64_t written = 0;  // how many of them have left
  runtime::Event has_unsent;
  runtime::Event has_room;
  Instant heard{};
  bool broken = false;
};

Peer::Peer(runtime::Shard& shard, runtime::Network& network, runtime::Endpoint endpoint,
           PeerOptions options)
    : shard_(shard),
      network_(network),
      endpoint_(std::move(endpoint)),
      options_(std::move(options)),
      tasks_(shard.context()) {}

Peer::~Peer() = default;

Result<std::int16_t> Peer::common_version(protocol::ApiKey key, protocol::VersionRange ours) const {
  const auto theirs = advertised_.find(key);
  if (theirs == advertised_.end()) {
    return fail(ErrorCode::unsupported_version, "the node does not support this API");
  }
  const std::int16_t highest = std::min(ours.max, theirs->second.max);
  if (highest < std::max(ours.min, theirs->second.min)) {
    return fail(ErrorCode::unsupported_version,
                "the node and this client have no version of this API in common");
  }
  return highest;
}

Task<Result<>> Peer::ready(Instant deadline) {
  std::uint64_t own = 0;  // the dial that this call began
  while (!stopped_) {
    if (connecting_) {
      if (co_await connect_ended_.wait_until(shard_.clock(), deadline)) continue;
      co_return own == dials_ ? not_connected() : timed_out();
    }
    if (link_) co_return Result<>{};
    if (own != 0 && own == dials_) {
      if (dialled_) co_return not_connected();  // it broke at once
      co_return dialled_;
    }
    const Instant now = shard_.clock().now();
    if (next_attempt_ > now) {
      if (next_attempt_ > deadline) co_return not_connected();
      if (!co_await shard_.clock().sleep_until(next_attempt_)) co_return stopped();
      continue;
    }
    connecting_ = true;
    own = ++dials_;
    tasks_.spawn(dial());
  }
  co_return stopped();
}

Task<> Peer::dial() {
  const Result<> dialled = co_await connect();
  note_dial(dialled);
  connecting_ = false;
  connect_ended_.set();
}

/// Where the next one finds its pause and its patience.
void Peer::note_dial(const Result<>& dialled) {
  dialled_ = dialled;
  if (dialled) {
    backoff_ = patience_ = Duration::zero();
    return;
  }
  // Twice as long each time, and a fifth to either side so that a crowd spreads out.
  backoff_ = clamp_value(backoff_ * 2, options_.backoff_first, options_.backoff_limit);
  const auto jitter = backoff_.count() / 5;
  next_attempt_ =
      shard_.clock().now() + backoff_ + Duration(shard_.random().between(-jitter, jitter));
  options_.on_lost();
}

Task<Result<>> Peer::connect() {
  const Duration limit = std::max(options_.connect_timeout, options_.connect_timeout_limit);
  const Duration patience = clamp_value(patience_, options_.connect_timeout, limit);
  patience_ = patience * 2;
  const Instant deadline = shard_.clock().now() + patience;
  auto stream = co_await runtime::until(shard_, deadline, network_.connect(endpoint_));
  if (!stream) co_return not_connected();
  if (stopped_) co_return stopped();
  if (!*stream) {
    patience_ = patience;  // it did answer
    co_return std::unexpected(stream->error());
  }
  link_ = std::make_shared<Link>(**std::move(stream), options_.max_response_bytes);
  const std::shared_ptr<Link> link = link_;
  tasks_.spawn(read_loop(link));
  tasks_.spawn(write_loop(link));
  const Result<> negotiated = co_await negotiate(shard_.clock().now() + patience);
  if (!negotiated) break_link(link, negotiated.error());
  co_return negotiated;
}

/// ApiVersions in our newest version; a node that does not know that answers in version 0.
Task<Result<>> Peer::negotiate(Instant deadline) {
  using Request = protocol::ApiVersionsRequest;
  std::int16_t version = Request::versions.max;
  for (;;) {
    Request request;
    request.client_software_name = options_.software_name;
    request.client_software_version = options_.software_version;
    CO_TRY(Sealed sealed, seal(any(request), version));
    CO_TRY(const Reply reply, co_await exchange(std::move(sealed), deadline));
    const BytesView body = reply.body.bytes;
    auto response = protocol::decode<protocol::ApiVersionsResponse>(body, version);
    if (!response && version > 0)
      response = protocol::decode<protocol::ApiVersionsResponse>(body, 0);
    if (!response) co_return std::unexpected(response.error());
    if (response->error_code == ErrorCode::unsupported_version && version > 0) {
      std::int16_t highest = 0;
      for (const auto& api : response->api_keys) {
        if (api.api_key == static_cast<std::int16_t>(Request::api_key)) highest = api.max_version;
      }
      version = clamp_value<std::int16_t>(highest, 0, static_cast<std::int16_t>(version - 1));
      continue;
    }
    if (response->error_code != ErrorCode::none) {
      co_return fail(response->error_code, "the node rejected the ApiVersions request");
    }
    advertised_.clear();
    for (const auto& api : response->api_keys) {
      advertised_[static_cast<protocol::ApiKey>(api.api_key)] = {api.min_version, api.max_version};
    }
    api_versions_ = *std::move(response);
    co_return Result<>{};
  }
}

Result<Peer::Sealed> Peer::seal(const AnyRequest& request, std::optional<std::int16_t> version) {
  if (!version) {
    TRY(version, common_version(request.key, request.versions));
  }
  const std::int32_t id = next_correlation_id();
  protocol::Writer writer;
  const std::size_t length = writer.reserve_length();
  protocol::write_request_header(writer, request.key, *version, id, options_.client_id);
  request.write(writer, request.message, *version);
  if (!writer.ok()) return fail(ErrorCode::invalid_request, writer.refusal());
  writer.set_length(length);
  return Sealed{request.key, *version, id, std::move(writer).finish()};
}

Task<Result<Peer::Reply>> Peer::exchange(AnyRequest request, std::optional<std::int16_t> version,
                                         Instant deadline) {
  CO_TRY(co_await ready(deadline));
  CO_TRY(Sealed sealed, seal(request, version));
  co_return co_await exchange(std::move(sealed), deadline);
}

Task<Result<Peer::Reply>> Peer::exchange(Sealed request, Instant deadline) {
  const std::shared_ptr<Link> link = link_;
  if (!link) co_return not_connected();
  while (!link->broken && link->pending.size() >= options_.max_in_flight) {
    if (!co_await link->has_room.wait_until(shard_.clock(), deadline)) co_return timed_out();
  }
  if (link->broken) co_return not_connected();
  Pending pending(request.key, request.version);
  link->pending.emplace(request.correlation_id, &pending);
  link->send(std::move(request.frame));
  while (!pending.done) {
    if (co_await pending.ended.wait_until(shard_.clock(), deadline)) continue;
    if (pending.done) break;
    // Its reply may still come: nobody waits for it.
    link->pending[request.correlation_id] = nullptr;
    const Instant now = shard_.clock().now();
    if (now < deadline) co_return stopped();
    if (now - link->heard >= lively) break_link(link, timed_out().error());
    co_return timed_out();
  }
  CO_TRY(Frame body, std::move(pending.reply));
  co_return Reply{std::move(body), request.version};
}

Task<Result<>> Peer::transmit(AnyRequest request, std::optional<std::int16_t> version,
                              Instant deadline) {
  CO_TRY(co_await ready(deadline));
  CO_TRY(Sealed sealed, seal(request, version));
  const std::shared_ptr<Link> link = link_;
  if (!link) co_return not_connected();
  while (!link->broken && link->unsent.size() >= options_.max_in_flight) {
    if (!co_await link->has_room.wait_until(shard_.clock(), deadline)) co_return timed_out();
  }
  if (link->broken) co_return not_connected();
  const std::uint64_t number = link->send(std::move(sealed.frame));
  while (link->written < number) {
    if (link->broken) co_return not_connected();
    if (co_await link->has_room.wait_until(shard_.clock(), deadline)) continue;
    if (link->written >= number) break;
    if (shard_.clock().now() < deadline) co_return stopped();
    break_link(link, timed_out().error());  // or it might still leave, and then once more
    co_return timed_out();
  }
  co_return Result<>{};
}

Task<> Peer::write_loop(std::shared_ptr<Link> link) {
  std::vector<protocol::OutgoingFrame> leaving;
  std::vector<BytesView> parts;
  while (!link->broken) {
    if (link->unsent.empty()) {
      if (!co_await link->has_unsent.wait()) break;
      continue;
    }
    if (link->login != nullptr && shard_.clock().now() >= link->login->due()) {
      LoginCall call = std::bind_front(&Peer::call_in_login, this, link);
      const Result<> renewed = co_await link->login->renew(std::move(call));
      if (!renewed) co_return break_link(link, renewed.error());
    }
    leaving.swap(link->unsent);
    for (const protocol::OutgoingFrame& frame : leaving) frame.append_chunks(parts);
    const Result<> written = co_await link->stream->write(parts);
    if (written) {
      link->written += leaving.size();
      link->has_room.set();
    } else {
      break_link(link, written.error());
    }
    leaving.clear();
    parts.clear();
  }
}

/// For write_loop(), which writes nothing else meanwhile. The answer comes behind those of earlier
/// requests, and their callers end a connection that is silent for too long.
Task<Result<Frame>> Peer::call_in_login(std::shared_ptr<Link> link, protocol::ApiKey key,
                                        std::int16_t version, Bytes body) {
  const auto write = [](protocol::Writer& to, const void* bytes, std::int16_t) {
    to.write_bytes(*static_cast<const Bytes*>(bytes));
  };
  CO_TRY(const Sealed request, seal({key, {version, version}, &body, write}, version));
  if (link->broken) co_return not_connected();
  Pending pending(key, version);
  link->pending.emplace(request.correlation_id, &pending);
  const std::vector<BytesView> parts = request.frame.chunks();
  const Result<> written = co_await link->stream->write(parts);
  if (!written) break_link(link, written.error());
  while (!pending.done) {
    if (!co_await pending.ended.wait()) break_link(link, stopped().error());
  }
  co_return std::move(pending.reply);
}

Task<> Peer::read_loop(std::shared_ptr<Link> link) {
  while (!link->broken) {
    const Result<std::size_t> read = co_await link->stream->read_some(link->frames.space());
    if (link->broken) co_return;
    if (!read || *read == 0) {
      break_link(link, read ? not_connected().error() : read.error());
      co_return;
    }
    link->heard = shard_.clock().now();
    link->frames.filled(*read);
    if (answers_in_tls(link->frames)) {
      break_link(link, fail(ErrorCode::network_exception,
                            "the listener uses TLS: security.protocol must be SSL or SASL_SSL")
                           .error());
      co_return;
    }
    for (;;) {
      auto next = link->frames.next();
      if (!next) break_link(link, next.error());
      if (!next || !*next) break;
      Frame frame = **std::move(next);
      if (frame.bytes.size() < sizeof(std::int32_t)) {
        break_link(
            link, fail(ErrorCode::invalid_request, "received a response without a header").error());
        co_return;
      }
      const auto found = link->pending.find(load_big_endian<std::int32_t>(frame.bytes.data()));
      if (found == link->pending.end()) {
        break_link(link, fail(ErrorCode::invalid_request,
                              "received a response with an unknown correlation ID")
                             .error());
        co_return;
      }
      Pending* const waiting = found->second;
      link->pending.erase(found);
      link->has_room.set();
      if (waiting == nullptr) continue;
      Pending& pending = *waiting;
      protocol::Reader reader(frame.bytes);
      const auto header = protocol::read_response_header(reader, pending.key, pending.version);
      if (header) {
        pending.reply = Frame{reader.rest(), std::move(frame.owner)};
      } else {
        pending.reply = std::unexpected(header.error());
      }
      pending.done = true;
      pending.ended.set();
    }
    if (link->pending.empty() && link->frames.empty() &&
        link->frames.capacity() > 4 * FrameBuffer::block_size) {
      link->frames.release();
    }
  }
}

void Peer::break_link(std::shared_ptr<Link> link, Error error) {
  if (std::exchange(link->broken, true)) return;
  if (link_ == link) link_.reset();
  link->stream->close();
  for (auto& [id, pending] : link->pending) {
    if (pending == nullptr) continue;
    pending->reply = fail(ErrorCode::network_exception, error);
    pending->done = true;
    pending->ended.set();
  }
  link->pending.clear();
  link->has_unsent.set();
  link->has_room.set();
  options_.on_lost();
}

void Peer::disconnect() {
  if (link_) break_link(link_, stopped().error());
}

Task<> Peer::stop() {
  stopped_ = true;
  disconnect();
  tasks_.cancel();
  connect_ended_.set();
  co_await tasks_.join();
}

}  // namespace cairn::transport
