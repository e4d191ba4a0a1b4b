// SPDX-License-Identifier: Apache-2.0
#include "store_monitor.hpp"

#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>

#include "stores.hpp"

namespace cairn::remote {

namespace {

std::unexpected<Error> not_the_owner() {
  return store_failure("another copy of this cluster owns the store");
}

}  // namespace

StoreMonitor::StoreMonitor(const RemoteSeams& seams, ObjectStore& store,
                           const config::RemoteStorageConfig& config, LocalBroker self,
                           Listener listener)
    : clock_(seams.shard.clock()),
      store_(store),
      owner_(seams, store, config, self),
      key_(fmt::format("{}cairn-probe-{}", config.prefix, self.id)),
      listener_(std::move(listener)),
      status_{.url = config.url()} {}

void StoreMonitor::adopt(const metadata::Image& image, const std::string& cluster_id,
                         std::int64_t claim) {
  if (owner_.adopt(image, cluster_id, claim)) suspected_.set();
}

runtime::Task<> StoreMonitor::run(Duration interval) {
  constexpr Duration first_pause = std::chrono::seconds(1), longest_pause = std::chrono::seconds(8);
  for (Duration pause = first_pause;;) {
    const Instant next_read = clock_.now() + interval;
    const std::string suspicion = std::exchange(suspicion_, {});
    const bool is_awaited = ++begun_ == awaited_;
    const Result<> probed =
        co_await examine(is_awaited || !suspicion.empty() || !status_.error.empty());
    if (co_await runtime::cancelled()) break;
    if (probed && status_.error.empty() && !suspicion.empty() &&
        std::exchange(last_suspicion_, suspicion) != suspicion)
      logging::warn("a request to remote storage {} failed: {}", status_.url, suspicion);
    publish(probed);
    ended_ = begun_;
    examined_.set();
    const bool is_certain = publish_owner();
    if (!co_await clock_.sleep_for(pause)) break;
    pause = probed ? first_pause : std::min(2 * pause, longest_pause);
    if (!probed || !suspicion_.empty() || !is_certain || !owner_.is_settled()) continue;
    if (awaited_ > begun_) continue;
    co_await suspected_.wait_until(clock_, next_read);
    if (co_await runtime::cancelled()) break;
  }
}

runtime::Task<Result<>> StoreMonitor::examine(bool has_doubt) {
  const Result<Ownership> ownership = co_await owner_.confirm();
  const Result<> known = ownership ? owner_.renewal() : std::unexpected(ownership.error());
  if (known && *ownership == Ownership::own) {
    if (has_doubt || !written_ || !has_probed_.is_set()) co_return co_await probe();
    co_return known;
  }
  written_ = known ? not_the_owner() : fail(ErrorCode::network_exception, known.error());
  has_probed_.set();
  co_return known;
}

void StoreMonitor::note(const Error& error) {
  if (error.code != ErrorCode::network_exception) return;
  suspicion_ = error.message();
  suspected_.set();
}

runtime::Task<Result<>> StoreMonitor::check_working() {
  const std::uint64_t next = awaited_ = begun_ + 1;
  suspected_.set();
  while (ended_ < next && !MUTANT("U31")) {
    if (!co_await examined_.wait()) co_return was_cancelled();
  }
  if (!status_.error.empty()) co_return store_failure(status_.error);
  co_return Result<>();
}

runtime::Task<Result<>> StoreMonitor::check_writable() {
  if (!co_await has_probed_.wait()) co_return was_cancelled();
  // An emptied store accepts writes. Requests to a bucket are billed, so its uploads share a read.
  constexpr Duration shared_for = std::chrono::seconds(1);
  const bool is_confirmed = !status_.url.starts_with("file:") &&
                            owner_.ownership() == Ownership::own && confirmed_at_ &&
                            clock_.now() < *confirmed_at_ + shared_for;
  if (written_ && !is_confirmed) co_return co_await check_owner();
  co_return written_;
}

runtime::Task<Result<>> StoreMonitor::check_owner() {
  const Result<Ownership> ownership = co_await owner_.confirm();
  if (!ownership) {
    note(ownership.error());
    co_return std::unexpected(ownership.error());
  }
  if (*ownership == Ownership::own) {
    confirmed_at_ = clock_.now();
    co_return Result<>();
  }
  written_ = not_the_owner();
  suspected_.set();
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
  const bool has_lost_mark = !probed && owner_.has_lost_mark();
  if (error == status_.error && has_lost_mark == status_.has_lost_mark) return;
  status_.has_lost_mark = has_lost_mark;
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

/// A new broker is no owner until another one has added it to the mark, which takes a moment.
bool StoreMonitor::publish_owner() {
  constexpr Duration grace = std::chrono::seconds(4);
  if (owner_.ownership() == Ownership::unknown) return false;
  const bool is_foreign = owner_.ownership() == Ownership::foreign;
  if (!is_foreign) foreign_since_.reset();
  if (is_foreign && !foreign_since_) foreign_since_ = clock_.now();
  if (foreign_since_ && clock_.now() - *foreign_since_ < grace) return false;
  const std::string other = is_foreign ? tiering::describe_owner(owner_.mark()) : "";
  if (other == status_.other_owner && owner_.mark().claim == status_.claim) return true;
  if (is_foreign && status_.other_owner.empty()) {
    logging::error(
        "remote storage {} belongs to another copy of this cluster ({}), so this broker only reads "
        "it; if that copy has stopped for good, run `cairn tiering claim`",
        status_.url, other);
  } else if (!is_foreign && !status_.other_owner.empty()) {
    logging::info("remote storage {} belongs to this cluster now", status_.url);
  }
  status_.other_owner = other;
  status_.claim = owner_.mark().claim;
  listener_(status_);
  return true;
}

}  // namespace cairn::remote
