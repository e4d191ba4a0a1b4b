// SPDX-License-Identifier: Apache-2.0
// Declares the functions that the broker must define for each API. A missing one fails at link
// time.
#include <cairn/base/required.hpp>

#include "emitters.hpp"

namespace cairn::protocol::generator {
namespace {

/// The others need nothing, or one operation on the cluster for the whole request.
bool has_own_authorization(const Api& api) {
  if (api.custom_authorization) return true;
  if (api.needs.empty()) return false;
  return api.needs.size() > 1 || api.needs.front().resource != "Cluster" ||
         api.routing == "partition";
}

/// A request that names one group or transactional ID goes whole to its coordinator.
bool has_own_split(const File& file) {
  const Api& api = required(file.api);
  if (api.routing == "connection" || api.routing == "share_state" || api.parts == "none") {
    return false;
  }
  const Message& request = file.messages[0];
  const std::string owner = api.routing == "group" ? "GroupId" : "TransactionalId";
  const bool names_one = std::ranges::any_of(request.body().fields, [&](const Field& field) {
    return field.name == owner && field.versions.contains(request.versions.max);
  });
  return api.routing == "partition" || api.routing == "all" || !names_one;
}

void emit_api_declarations(Output& out, const File& file) {
  const Api& api = required(file.api);
  const std::string request = fmt::format("protocol::{}Request", api.name);
  const std::string response = fmt::format("protocol::{}Response", api.name);
  if (!api.controller_handles) {
    out.line("runtime::Task<{}> handle(Broker&, const RequestContext&, {});", response, request);
  }
  if (has_own_authorization(api)) {
    out.line("Permit<{}> authorize(const Access&, {}&, std::int16_t);", response, request);
  }
  if (!has_own_split(file)) return;
  out.line("std::vector<Part<{0}>> split({0}, const coordinator::ShardOwners&);", request);
  if (api.parts == "one") return;
  out.line("void merge({0}&, {0});", response);
  if (api.routing != "all") out.line("void restore_order({}&, const RequestOrder&);", response);
}

}  // namespace

std::string emit_broker_declarations(std::span<const File> files) {
  Output out;
  out.raw(generated_notice);
  out.line("// Include it through src/broker/apis.hpp.");
  out.line("#pragma once");
  out.blank();
  for (const File& file : files) {
    if (file.api) out.line("#include <{}>", file.header);
  }
  out.blank();
  out.line("namespace cairn::broker {{");
  for (const File& file : files) {
    if (!file.api) continue;
    out.blank();
    out.line("// {}", file.api->name);
    emit_api_declarations(out, file);
  }
  out.blank();
  out.line("}}  // namespace cairn::broker");
  return out.text();
}

}  // namespace cairn::protocol::generator
