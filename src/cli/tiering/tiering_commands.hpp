// SPDX-License-Identifier: Apache-2.0
// The commands below `cairn tiering`, each declared in the file of its name. They give the brokers
// an order through a cluster-wide key, and follow it in the brokers' status reports, so they need
// no access to the store. Owner: add_tiering().
#pragma once

#include <cairn/status/report.hpp>

#include "core/program.hpp"

namespace cairn::cli {

void add_tiering_rebuild(CLI::App& tiering, Program& program);
void add_tiering_claim(CLI::App& tiering, Program& program);

/// Sets a cluster-wide key, or removes it.
runtime::Task<Result<>> set_tiering_order(client::Admin& admin, std::string_view key,
                                          std::optional<std::string> value);

struct StoreReports {
  std::map<BrokerId, status::RemoteStore> stores;  // of the brokers that respond and have a store
  std::map<BrokerId, Error> failed_queries;
};

/// Fails if no broker reports a store.
runtime::Task<Result<StoreReports>> query_stores(client::Admin& admin);

}  // namespace cairn::cli
