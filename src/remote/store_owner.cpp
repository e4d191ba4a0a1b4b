// SPDX-License-Identifier: Apache-2.0
#include "store_owner.hpp"

#include <cairn/base/assert.hpp>
#include <cairn/base/log.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/base/required.hpp>

#include "stores.hpp"

namespace cairn::remote {
namespace {

constexpr const char* history_file = "/cairn-store-owner";

std::unexpected<Error> lost_mark(std::string_view key, std::string_view denial) {
  return store_failure(fmt::format(
      "the owner mark {} {}{}; the store may be emptied, replaced or not mounted, so nothing is "
      "uploaded or deleted; restore the mount or the objects, or run `cairn tiering claim` if the "
      "objects are lost for good",
      key, denial.empty() ? "has vanished" : "can no longer be read: ", denial));
}

/// Whether the broker's previous process may have used another store.
bool is_new_to(const std::optional<tiering::OwnerMark>& mark, const tiering::Claimant& claimant) {
  const std::vector<tiering::MarkedBroker>& starts = claimant.history.brokers;
  if (starts.empty()) return !mark;
  if (starts.back().site.value_or(tiering::Site()).folder != required(claimant.self.site).folder)
    return true;
  return mark && tiering::expects_mark(claimant) && !tiering::has_site_of(*mark, claimant.self.id);
}

}  // namespace

StoreOwner::StoreOwner(const RemoteSeams& seams, ObjectStore& store,
                       const config::RemoteStorageConfig& config, LocalBroker self)
    : seams_(seams),
      store_(store),
      prefix_(config.prefix),
      directory_(std::move(self.directory)),
      claimant_{.self = {.id = self.id, .site = tiering::Site()}} {
  const auto* folder = std::get_if<config::FolderLocation>(&config.location);
  claimant_.self.site->folder = folder != nullptr ? folder->path : config.url();
}

bool StoreOwner::adopt(const metadata::Image& image, const std::string& cluster_id,
                       std::int64_t claim) {
  const bool is_first = key_.empty();
  if (is_first) key_ = fmt::format("{}cairn-owner-{}", prefix_, cluster_id);
  if (is_first) was_tiered_ = image.topic(config::remote_metadata_topic) != nullptr;
  std::vector<tiering::MarkedBroker> registered;
  for (const auto& [id, broker] : image.brokers) {
    registered.push_back({id, broker.epoch, broker.incarnation});
    if (id != claimant_.self.id || !is_first) continue;
    claimant_.self.incarnation = broker.incarnation;
    for (const metadata::Endpoint& one : broker.endpoints)
      required(claimant_.self.site).addresses.push_back(fmt::format("{}:{}", one.host, one.port));
  }
  if (claim == claimant_.claim && registered == claimant_.registered) return false;
  claimant_.claim = claim;
  claimant_.registered = std::move(registered);
  is_settled_ = false;
  return true;
}

runtime::Task<Result<Ownership>> StoreOwner::confirm() {
  const std::uint64_t reads_before = reads_;
  const auto turn = co_await turn_.begin();
  if (reads_ > reads_before) co_return outcome_;
  if (reads_++ == 0 || claimant_.history_error) co_await load_history();
  outcome_ = co_await examine();
  if (outcome_) ownership_ = *outcome_;
  co_return outcome_;
}

/// Without s3:ListBucket, S3 denies the read of a missing object. An owner writes its first mark
/// then, and replaces a corrupt one, but counts as the owner only once it can read its own.
runtime::Task<Result<Ownership>> StoreOwner::examine() {
  Result<tiering::OwnerMark> read = co_await read_mark();
  const bool is_missing = !read && runtime::is_not_found(read.error());
  const bool is_denied = !read && read.error().cause == Cause::refused;
  const bool is_corrupt = code_of(read) == ErrorCode::corrupt_message;
  if (is_corrupt && ownership() != Ownership::own) {
    co_return store_failure(
        fmt::format("the owner mark {} cannot be read: {}; stop all other copies of this cluster, "
                    "and delete it",
                    key_, read.error().message()));
  }
  if (!read && !is_missing && !is_denied && !is_corrupt) co_return std::unexpected(read.error());
  if (const Result<> known = tiering::check_unmarked_store(claimant_); !read && !known) {
    co_return store_failure(fmt::format(
        "the store has no readable owner mark, and {}{} cannot be read: {}; check {} and the "
        "mount, stop all other copies of this cluster, and delete that file",
        directory_, history_file, known.error().message(), config::remote_url_key));
  }
  if (is_missing || required(claimant_.self.site).mount.empty()) co_await find_mount();
  if (const auto mount = tiering::missing_mount(claimant_.history, required(claimant_.self.site));
      mount && is_missing) {
    required(claimant_.self.site).mount.clear();
    co_return store_failure(
        fmt::format("the folder has no owner mark, and {} is no longer mounted; mount it, or name "
                    "another folder "
                    "in {} if the objects are lost",
                    *mount, config::remote_url_key));
  }
  const std::optional<tiering::OwnerMark> found = read ? std::optional(*read) : std::nullopt;
  const bool owns = tiering::owns_store(found, claimant_);
  const bool is_lost =
      (found || owns) && !is_corrupt && found != mark_ && tiering::is_mark_lost(found, claimant_);
  if (std::exchange(claimant_.has_lost_mark, is_lost) && !is_lost) ++store_generation_;
  if (is_lost) {
    required(claimant_.self.site).mount.clear();  // the right folder may lie on another one
    co_return lost_mark(key_, is_denied ? read.error().message() : "");
  }
  if (ownership_ == Ownership::unknown && was_tiered_ && is_new_to(found, claimant_))
    is_unfamiliar_ = true;
  is_settled_ = true;
  renewal_ = {};
  if (read) mark_ = *read;
  if (!owns) {
    if (read) claimant_.has_seen_other_owner = true;
    co_return Ownership::foreign;
  }
  claimant_.has_seen_other_owner = false;
  if (read) claimant_.marked_claim = read->claim;
  co_await record_start();
  renewal_ = co_await renew(read.has_value());
  if (read && !renewal_ && runtime::is_not_found(renewal_.error())) {
    claimant_.has_lost_mark = true;
    co_return lost_mark(key_, "");
  }
  // A full store takes no first mark, and needs deletions.
  if (read || is_missing) co_return Ownership::own;
  CO_TRY(renewal_);
  read = co_await read_mark();
  if (!read) co_return store_failure(read.error().message());
  co_return tiering::owns_store(*read, claimant_) ? Ownership::own : Ownership::foreign;
}

/// The second attempt tells a corrupt download from a corrupt object.
runtime::Task<Result<tiering::OwnerMark>> StoreOwner::read_mark() {
  for (int attempts_left = 2;;) {
    CO_TRY(const Bytes content, co_await store_.get(key_, std::nullopt));
    Result<tiering::OwnerMark> mark = tiering::decode_owner_mark(content);
    if (mark || --attempts_left == 0) co_return mark;
  }
}

/// Without a readable history, other brokers or the operator must confirm this one.
runtime::Task<> StoreOwner::load_history() {
  if (seams_.identify_file) {
    runtime::FileFingerprint identity = seams_.identify_file(directory_ + "/meta.properties");
    required(claimant_.self.site).birth = std::move(identity.birth);
    required(claimant_.self.site).file = std::move(identity.place);
  }
  const Result<Bytes> file = co_await runtime::read_file(seams_.disk, directory_ + history_file);
  const Result<tiering::OwnerMark> history =
      file ? tiering::decode_owner_mark(*file) : std::unexpected(file.error());
  claimant_.history = history.value_or(tiering::OwnerMark());
  claimant_.history_error.reset();
  if (!history && !runtime::is_not_found(history.error()))
    claimant_.history_error = history.error();
}

/// A network file system may block the thread.
runtime::Task<> StoreOwner::find_mount() {
  const std::string folder = required(claimant_.self.site).folder;
  if (!folder.starts_with('/') || !seams_.identify_file) co_return;
  const auto mount = std::make_shared<std::string>();
  std::function<void()> find = [mount, folder, identify = seams_.identify_file] {
    *mount = identify(folder).mount;
  };
  co_await seams_.disk.compute_for(runtime::Work::blocking, std::move(find));
  required(claimant_.self.site).mount = *mount;
}

/// A full disk must not stop the uploads that free it. The mark then keeps the earlier start.
runtime::Task<> StoreOwner::record_start() {
  tiering::OwnerMark history = tiering::extended_history(claimant_);
  if (history == claimant_.history) co_return;
  const Result<> saved = co_await runtime::replace_file(seams_.disk, directory_ + history_file,
                                                        tiering::encode_owner_mark(history));
  if (!saved) co_return;
  claimant_.history = std::move(history);
  claimant_.history_error.reset();
}

runtime::Task<Result<>> StoreOwner::renew(bool is_present) {
  ASSERT(!claimant_.has_seen_other_owner,
         "a broker that is not an owner writes nothing to the store");
  tiering::OwnerMark renewed =
      tiering::renewed_mark(is_present ? mark_ : tiering::OwnerMark(), claimant_);
  if (is_present && renewed == mark_) co_return Result<>();
  is_settled_ = false;
  const Result<> written =
      co_await store_.put_shared(key_, tiering::encode_owner_mark(renewed), claimant_.self.id,
                                 is_present ? IfMissing::fail : IfMissing::create);
  if (!written) co_return fail(ErrorCode::network_exception, written.error());
  if (renewed.claim > mark_.claim && is_present)
    logging::info("this cluster has taken over remote storage from {}", describe_owner(mark_));
  // The mark that another broker has written into an emptied store lacks this broker's site.
  if (!is_present || !tiering::has_site_of(mark_, claimant_.self.id)) ++store_generation_;
  claimant_.marked_claim = renewed.claim;
  mark_ = std::move(renewed);
  co_return Result<>();
}

}  // namespace cairn::remote
