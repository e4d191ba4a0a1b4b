// SPDX-License-Identifier: Apache-2.0
#include "store_monitor.hpp"

#include <cairn/base/log.hpp>

#include "stores.hpp"

namespace cairn::remote {

StoreMonitor::StoreMonitor(runtime::Clock& clock, ObjectStore& store,
                           const config::RemoteStorageConfig& config, BrokerId self,
                           Listener listener)
    : clock_(clock),
      store_(store),
      key_(fmt::format("{}cairn-probe-{}", config.prefix, self)),
      listener_(std::move(listener)),
      status_{.url = config.url()} {}

runtime::Task<> StoreMonitor::run() {
  constexpr Duration first_pause = std::chrono::seconds(1), longest_pause = std::chrono::seconds(8);
  for (Duration pause = first_pause;;) {
    const std::string suspicion = std::exchange(suspicion_, {});
    const Result<> probed = co_await probe();
    if (co_await runtime::cancelled()) break;
    if (probed && status_.error.empty() && !suspicion.empty() &&
        std::exchange(last_suspicion_, suspicion) != suspicion)
      logging::warn("a request to remote storage {} failed: {}", status_.url, suspicion);
    publish(probed);
    if (!co_await clock_.sleep_for(pause)) break;
    pause = probed ? first_pause : std::min(2 * pause, longest_pause);
    if (!probed || !suspicion_.empty()) continue;
    if (!co_await suspected_.wait()) break;
  }
}

void StoreMonitor::note(const Error& error) {
  if (error.code != ErrorCode::network_exception) return;
  suspicion_ = error.message();
  suspected_.set();
}

runtime::Task<Result<>> StoreMonitor::check_writable() {
  if (!co_await has_probed_.wait()) co_return was_cancelled();
  co_return written_;
}

runtime::Task<Result<>> StoreMonitor::probe() {
  const Bytes content = to_bytes("Cairn tests its access with this object, and deletes it.\n");
  written_ = co_await store_.put_bytes(key_, content);
  if (written_) {
    const Result<Bytes> read = co_await store_.get(key_, std::nullopt);
    if (!read && read.error().code == ErrorCode::network_exception) {
      written_ = std::unexpected(read.error());
    } else if (read != content) {
      written_ = store_failure("the store does not return what was written; check the endpoint");
    }
  }
  if (!written_) written_ = fail(ErrorCode::network_exception, written_.error());
  has_probed_.set();
  CO_TRY(written_);
  co_return co_await store_.remove(key_, content.size());
}

void StoreMonitor::publish(const Result<>& probed) {
  const std::string error = probed ? "" : probed.error().message();
  if (error == status_.error) return;
  if (probed) {
    logging::info("remote storage {} works again", status_.url);
    status_.failing_since = no_timestamp;
  } else {
    logging::error("remote storage {} fails: {}", status_.url, error);
    if (status_.error.empty()) status_.failing_since = to_timestamp(clock_.wall());
  }
  status_.error = error;
  listener_(status_);
}

}  // namespace cairn::remote
