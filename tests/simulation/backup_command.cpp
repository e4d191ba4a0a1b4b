// SPDX-License-Identifier: Apache-2.0
#include "backup_command.hpp"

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
    const std::array<BytesView, 1> whole{frame};
    co_return co_await inner_->write(whole);
  }
  runtime::Task<Result<std::size_t>> read_some(MutableBytes into) override {
    return inner_->read_some(into);
  }
  runtime::Task<Result<>> wait_readable() override { return inner_->wait_readable(); }
  void interrupt_read() override { inner_->interrupt_read(); }
  std::uint64_t sent() const override { return inner_->sent(); }
  void close() override { inner_->close(); }
  runtime::Endpoint peer() const override { return inner_->peer(); }
  runtime::Endpoint local() const override { return inner_->local(); }

 private:
  BackupCommand& command_;
  std::unique_ptr<runtime::Stream> inner_;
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
