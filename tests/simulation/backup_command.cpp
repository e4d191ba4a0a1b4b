// SPDX-License-Identifier: Apache-2.0
#include "backup_command.hpp"

#include <cairn/protocol/header.hpp>

#include "backup_clients.hpp"

namespace cairn::simulation {

class BackupCommand::Http final : public runtime::HttpClient {
 public:
  Http(BackupCommand& command, std::unique_ptr<HttpClient> inner)
      : command_(command), inner_(std::move(inner)) {}

  runtime::Task<Result<runtime::HttpReply>> send(const runtime::HttpCall& call) override {
    using enum RequestFault;
    const RequestFaults& faults = command_.faults_;
    const bool is_step = faults.kind != network_fails && command_.requests_++ == faults.step;
    if (is_step && faults.at_step) faults.at_step();
    if (is_step && faults.kind == denied_once) co_return runtime::HttpReply{.status = 403};
    if (command_.has_met_fault() && faults.kind == store_fails)
      co_return runtime::HttpReply{.status = 500};
    Result<runtime::HttpReply> reply = co_await inner_->send(call);
    if (is_step && faults.kind == lost_response) co_return fail(ErrorCode::network_exception);
    co_return reply;
  }

 private:
  BackupCommand& command_;
  std::unique_ptr<HttpClient> inner_;
};

class BackupCommand::Stream final : public runtime::Stream {
 public:
  Stream(BackupCommand& command, std::unique_ptr<runtime::Stream> inner)
      : command_(command), inner_(std::move(inner)) {}

  runtime::Task<Result<>> write(std::span<const BytesView> parts) override {
    using enum RequestFault;
    const RequestFaults& faults = command_.faults_;
    if (faults.kind == network_fails || faults.kind == cancelled) ++command_.requests_;
    if (faults.kind == network_fails && command_.has_met_fault())
      co_return fail(ErrorCode::network_exception, "the connection broke");
    Bytes frame;
    for (const BytesView part : parts) append(frame, part);
    if (faults.rewrite) faults.rewrite(frame);
    if (faults.rewrite_response) note_requests(frame);
    const std::array<BytesView, 1> whole{frame};
    co_return co_await inner_->write(whole);
  }
  runtime::Task<Result<std::size_t>> read_some(MutableBytes into) override {
    if (!command_.faults_.rewrite_response) co_return co_await inner_->read_some(into);
    while (rewritten_.empty()) {
      CO_TRY(const std::size_t got, co_await inner_->read_some(responses_.space()));
      if (got == 0) co_return got;
      responses_.filled(got);
      while (const auto frame = responses_.next().value()) rewrite_response(frame->bytes);
    }
    const std::size_t count = std::min(into.size(), rewritten_.size());
    const auto end = rewritten_.begin() + static_cast<std::ptrdiff_t>(count);
    std::copy(rewritten_.begin(), end, into.begin());
    rewritten_.erase(rewritten_.begin(), end);
    co_return count;
  }
  runtime::Task<Result<>> wait_readable() override {
    if (!rewritten_.empty()) co_return Result<>();
    co_return co_await inner_->wait_readable();
  }
  void interrupt_read() override { inner_->interrupt_read(); }
  std::uint64_t sent() const override { return inner_->sent(); }
  void close() override { inner_->close(); }
  runtime::Endpoint peer() const override { return inner_->peer(); }
  runtime::Endpoint local() const override { return inner_->local(); }

 private:
  static constexpr std::size_t largest_frame = std::size_t{1} << 26;

  void note_requests(BytesView written) {
    requests_.put(written);
    while (const auto frame = requests_.next().value()) {
      protocol::Reader reader(frame->bytes);
      const auto header = protocol::read_request_header(reader).value();
      awaited_.emplace_back(static_cast<protocol::ApiKey>(header.request_api_key),
                            header.request_api_version);
    }
  }

  void rewrite_response(BytesView frame) {
    const auto [key, version] = awaited_.front();
    awaited_.pop_front();
    protocol::Reader reader(frame);
    ASSERT(protocol::read_response_header(reader, key, version), "the node's response is valid");
    Bytes body = to_bytes(reader.rest());
    const BytesView header = frame.first(frame.size() - body.size());
    command_.faults_.rewrite_response(key, version, body);
    Bytes length(4);
    store_big_endian(length.data(), static_cast<std::int32_t>(header.size() + body.size()));
    append(rewritten_, length);
    append(rewritten_, header);
    append(rewritten_, body);
  }

  BackupCommand& command_;
  std::unique_ptr<runtime::Stream> inner_;
  transport::FrameBuffer requests_{largest_frame}, responses_{largest_frame};
  std::deque<std::pair<protocol::ApiKey, std::int16_t>> awaited_;  // with their versions
  Bytes rewritten_;
};

class BackupCommand::Network final : public runtime::Network {
 public:
  explicit Network(BackupCommand& command) : command_(command) {}

  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to) override {
    CO_TRY(auto stream, co_await command_.process_.network().connect(to));
    co_return std::make_unique<BackupCommand::Stream>(command_, std::move(stream));
  }

 private:
  BackupCommand& command_;
};

BackupCommand::BackupCommand(world::Process& process, SimBucket& bucket,
                             std::vector<runtime::Endpoint> brokers, RequestFaults faults)
    : process_(process),
      faults_(std::move(faults)),
      options_(backup_client_options(std::move(brokers))),
      http_(std::make_unique<Http>(*this, bucket.client(process.clock()))),
      network_(std::make_unique<Network>(*this)),
      store_(remote::open_store(backup_location(), {process.shard(), process.disk(), *http_})),
      repository_(backup_location(), {process.shard(), process.disk(), *http_}),
      clients_(process.shard(), *network_, options_) {}

void BackupCommand::cancel_if_due(runtime::Canceller& canceller) const {
  if (faults_.kind == RequestFault::cancelled && has_met_fault()) canceller.cancel();
}

}  // namespace cairn::simulation
