// SPDX-License-Identifier: Apache-2.0
// Client connections and open transactions.
#include <cairn/config/status_keys.hpp>

#include "api.hpp"

namespace cairn::console {
namespace {

using diagnosis::OpenTransaction;

struct ConnectionRow {
  BrokerId broker;
  const status::Connection* of;

  SortKey key(std::size_t column) const {
    const SortKey keys[] = {by_text(of->client_id),     by_text(of->host),
                            by_number(of->opened),      by_number(of->requests),
                            by_number(of->bytes_in),    by_number(of->bytes_out),
                            by_number(of->throttled_ms)};
    return keys[column];
  }
};

/// Judged by what the client says of itself, so this only tidies the list.
bool is_internal(const status::Connection& one) {
  return one.software.starts_with("cairn ") &&
         (one.client_id == client_id || one.client_id.starts_with("broker-"));
}

const char* state_of(const OpenTransaction& open) {
  constexpr const char* names[] = {"open", "overdue", "hanging", "unknown"};
  return names[static_cast<std::size_t>(open.fate)];
}

}  // namespace

Reply get_connections(Call call) {
  const Listing listing = Listing::of(call.arguments, {"client_id", "host", "opened", "requests",
                                                       "bytes_in", "bytes_out", "throttled_ms"});
  const auto client = call.arguments.optional("client_id");
  const bool with_internal = call.arguments.flag("internal");
  CO_TRY(call.arguments.check());
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  CO_TRY(check_reports(*snapshot->facts));
  const std::string key(config::status_connections_key);
  const auto reports = co_await query_reports(call.workspace, *snapshot->facts, key);
  std::vector<ConnectionRow> rows;
  for (const auto& [id, report] : reports) {
    for (const status::Connection& one : report.connections) {
      if (client ? one.client_id != *client : is_internal(one) && !with_internal) continue;
      if (listing.matches({one.client_id, one.principal, one.host, one.software}))
        rows.push_back({id, &one});
    }
  }
  listing.arrange(rows, [&listing](const ConnectionRow& row) {
    return std::tuple(row.key(listing.sort), row.broker, row.of->port);
  });
  Json json;
  listing.write(json.begin_object(), rows, [&json](const ConnectionRow& row) {
    const status::Connection& one = *row.of;
    json.field("broker", row.broker.value())
        .field("client_id", one.client_id)
        .field("software", one.software);
    json.field("principal", one.principal).field("host", one.host).field("port", one.port);
    json.field("listener", one.listener).field("opened", one.opened);
    write_id(json, "last_request", one.last_request);
    write_exact(json, "requests", one.requests);
    write_exact(json, "bytes_in", one.bytes_in);
    write_exact(json, "bytes_out", one.bytes_out);
    write_exact(json, "throttled_ms", one.throttled_ms);
  });
  co_return finish(json);
}

Reply get_transactions(Call call) {
  constexpr std::size_t most_groups = 50;
  const Listing listing = Listing::of(call.arguments);
  CO_TRY(call.arguments.check());
  CO_TRY(const auto snapshot, co_await call.workspace.snapshot());
  const Facts& facts = *snapshot->facts;
  std::vector<const OpenTransaction*> rows;
  for (const OpenTransaction& open : facts.status.open) {
    if (listing.matches({open.partition.topic, open.owner ? open.owner->id : ""}))
      rows.push_back(&open);
  }
  listing.arrange(rows, [](const OpenTransaction* open) {
    return open->owner ? open->owner->started : open->producer.last_write;
  });
  Json json;
  listing.write(json.begin_object(), rows, [&](const OpenTransaction* open) {
    write_text(json, "transactional_id", open->owner ? open->owner->id : "");
    write_exact(json, "producer_id", open->producer.id.value());
    json.field("topic", open->partition.topic)
        .field("partition", open->partition.partition.value());
    write_exact(json, "start_offset", open->producer.open_since);
    write_id(json, "started", open->owner ? open->owner->started : no_timestamp);
    write_id(json, "last_write", open->producer.last_write);
    std::vector<std::string> blocked = facts.groups_blocked_by(*open);
    blocked.resize(std::min(blocked.size(), most_groups));
    write_strings(json, "blocked_groups", blocked);
    json.field("state", state_of(*open)).field("command", command_to_end(*open));
  });
  co_return finish(json);
}

}  // namespace cairn::console
