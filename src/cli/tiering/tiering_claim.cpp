// SPDX-License-Identifier: Apache-2.0
// cairn tiering claim: makes this cluster the owner of a store with another mark, or a lost one.
#include <algorithm>

#include <cairn/base/text.hpp>
#include <cairn/config/foreign_periods.hpp>
#include <cairn/config/remote_storage.hpp>

#include "core/output.hpp"
#include "tiering_commands.hpp"

namespace cairn::cli {
namespace {

struct ClaimArguments {
  bool dry_run = false;
};

using Stores = std::map<BrokerId, status::RemoteStore>;

/// Waits until every broker has read a mark with at least that claim. With a claim of 0, a broker
/// may also have found that the mark is lost.
runtime::Task<Result<Stores>> await_claim(Session& session, client::Admin& admin,
                                          std::int64_t claim) {
  runtime::Clock& clock = session.shard.clock();
  for (const Instant deadline = clock.now() + std::chrono::seconds(30);;) {
    CO_TRY(const StoreReports reports, co_await query_stores(admin));
    const Stores& stores = reports.stores;
    const auto late = std::ranges::find_if(stores, [claim](const auto& one) {
      return one.second.has_lost_mark ? claim > 0 : one.second.claim < claim;
    });
    if (late == stores.end()) co_return stores;
    if (clock.now() >= deadline || session.stop.is_set()) {
      const std::string& error = late->second.error;
      co_return fail(ErrorCode::request_timed_out, "a broker has not read the owner mark",
                     fmt::format("broker {} has not read the store's owner mark: {}", late->first,
                                 error.empty() ? "it needs Cairn 0.4.0 or later" : error));
    }
    co_await session.stop.wait_until(clock, clock.now() + std::chrono::milliseconds(250));
  }
}

/// If the store's last claim is not this cluster's, a later rebuild must skip the uploads since
/// then.
runtime::Task<Result<>> note_foreign_period(client::Admin& admin, std::int64_t last_claim,
                                            std::int64_t claim) {
  std::vector<std::string> keys;
  keys.emplace_back(config::remote_claim_key);
  keys.emplace_back(config::foreign_periods_key);
  CO_TRY(const auto entries,
         co_await admin.describe_configs(client::ResourceKind::broker, "", std::move(keys)));
  std::map<std::string_view, std::string> values;
  for (const client::ConfigEntry& entry : entries) values[entry.name] = entry.value.value_or("");
  if (text::number<std::int64_t>(values[config::remote_claim_key]).value_or(0) >= last_claim)
    co_return Result<>();
  std::string periods =
      config::with_foreign_period(values[config::foreign_periods_key], last_claim, claim);
  co_return co_await set_tiering_order(admin, config::foreign_periods_key, std::move(periods));
}

/// A rebuild reads the claim as the time at which the histories of two copies part. A store that
/// has only lost its mark has one history, so that time must hardly move.
runtime::Task<Result<std::int64_t>> claim_for_lost_mark(client::Admin& admin) {
  std::vector<std::string> keys(1, std::string(config::remote_claim_key));
  CO_TRY(const auto entries,
         co_await admin.describe_configs(client::ResourceKind::broker, "", std::move(keys)));
  std::int64_t last = 0;
  for (const client::ConfigEntry& entry : entries) {
    if (entry.name == config::remote_claim_key)
      last = text::number<std::int64_t>(entry.value.value_or("")).value_or(0);
  }
  co_return std::min(last, INT64_MAX - 1) + 1;
}

void print_claim(const Globals& globals, const status::RemoteStore& store,
                 std::string_view result) {
  const std::string url = printable(store.url), other = printable(store.other_owner);
  if (globals.json) {
    Json json;
    json.begin_object().field("result", result).field("url", store.url);
    Printer().line(json.field("previous_owner", store.other_owner).end_object().text());
  } else if (store.has_lost_mark && result == "planned") {
    say("{} has lost its owner mark, so it may be emptied, replaced or not mounted\n"
        "after `cairn tiering claim`, the brokers upload to it and delete local segments again; "
        "records whose objects it lacks stay unreadable\n",
        url);
  } else if (store.has_lost_mark) {
    say("this cluster now owns {}; `cairn doctor` reports the records that it lacks\n", url);
  } else if (store.other_owner.empty()) {
    say("this cluster already owns {}\n", url);
  } else if (result == "planned") {
    say("{} belongs to another copy of this cluster ({})\n"
        "after `cairn tiering claim`, that copy only reads it, and this cluster's retention and "
        "deletions apply to the objects of both\n",
        url, other);
  } else {
    say("this cluster now owns {}; the previous owner ({}) can only read it\n", url, other);
  }
}

runtime::Task<int> claim_store(Session& session, Globals globals, ClaimArguments arguments,
                               client::Admin& admin) {
  const Result<Stores> stores = co_await await_claim(session, admin, 0);
  if (!stores) co_return report(globals, "find the store's owner", stores.error());
  status::RemoteStore shown = stores->begin()->second;
  std::int64_t claim = to_timestamp(session.shard.clock().wall());
  for (const auto& [id, store] : *stores) {
    if (!store.other_owner.empty() || (store.has_lost_mark && shown.other_owner.empty()))
      shown = store;
    claim = std::max(claim, std::min(store.claim, INT64_MAX - 1) + 1);
  }
  const bool is_needed = !shown.other_owner.empty() || shown.has_lost_mark;
  if (!is_needed || arguments.dry_run) {
    print_claim(globals, shown, is_needed ? "planned" : "unchanged");
    co_return 0;
  }
  if (shown.other_owner.empty()) {
    const Result<std::int64_t> next = co_await claim_for_lost_mark(admin);
    if (!next) co_return report(globals, "claim the store", next.error());
    claim = *next;
  }
  const Result<> noted = co_await note_foreign_period(admin, shown.claim, claim);
  if (!noted) co_return report(globals, "claim the store", noted.error());
  const Result<> ordered =
      co_await set_tiering_order(admin, config::remote_claim_key, fmt::to_string(claim));
  if (!ordered) co_return report(globals, "claim the store", ordered.error());
  const Result<Stores> claimed = co_await await_claim(session, admin, claim);
  if (!claimed)
    co_return report(globals, "confirm the claim, which stays in force", claimed.error());
  print_claim(globals, shown, "claimed");
  co_return 0;
}

}  // namespace

void add_tiering_claim(CLI::App& tiering, Program& program) {
  auto arguments = std::make_shared<ClaimArguments>();
  auto* command = add_command(tiering, "claim",
                              "Let a restored or moved cluster change its remote store, once the "
                              "original has stopped for good, or accept a store that was emptied",
                              "cairn tiering claim --dry-run\n  cairn tiering claim");
  command->add_flag("-n,--dry-run", arguments->dry_run, "Print the owner, and change nothing");
  add_json(*command, program);
  choose(*command, program, arguments, claim_store);
}

}  // namespace cairn::cli
