// SPDX-License-Identifier: Apache-2.0
// Measures the cost of an authorization check. No server is involved: the ACLs are in this process,
// as they are in a broker.
#include <fmt/format.h>

#include <cairn/metadata/authorizer.hpp>
#include <cairn/metadata/replay.hpp>

#include "common/measure.hpp"
#include "options.hpp"

namespace cairn::bench {
namespace {

using metadata::AclOperation;
using metadata::AclPattern;
using metadata::AclResource;

constexpr int users = 100;

std::string topic(std::size_t number) {
  return fmt::format("team-{}.orders-{}", number % 1000, number);
}
std::string user(std::size_t number) { return fmt::format("User:{}", number % users); }

/// One ACL per resource; every tenth is prefixed.
metadata::Image rules_for(std::size_t resources) {
  metadata::Image image;
  for (std::size_t i = 0; i < resources; ++i) {
    protocol::AccessControlEntryRecord entry;
    entry.id = {.high = 1, .low = i};
    entry.resource_type = static_cast<std::int8_t>(AclResource::topic);
    entry.resource_name = topic(i);
    entry.pattern_type =
        static_cast<std::int8_t>(i % 10 == 0 ? AclPattern::prefixed : AclPattern::literal);
    entry.principal = user(i);
    entry.host = "*";
    entry.operation = static_cast<std::int8_t>(AclOperation::read);
    entry.permission_type = static_cast<std::int8_t>(metadata::AclPermission::allow);
    if (!metadata::apply(image, {entry})) give_up("the rules cannot be made");
  }
  return image;
}

}  // namespace

void measure_checks(const Options& options) {
  config::AuthorizerConfig config;
  config.enabled = true;
  const metadata::Image image = rules_for(options.resources);
  std::vector<std::pair<std::string, std::string>> asked;  // the last tenth are denied
  for (std::size_t i = 0; i < 1000; ++i) {
    const std::size_t number = i * 7919 % options.resources;
    asked.emplace_back(topic(number), user(i < 900 ? number : number + 1));
  }
  std::int64_t checks = 0, allowed = 0;
  const std::int64_t began = now_ns(),
                     end = began + static_cast<std::int64_t>(options.seconds * 1e9);
  std::int64_t now = began;
  for (; now < end; now = now_ns()) {
    for (const auto& [name, principal] : asked) {
      allowed += metadata::judge(config, image, {principal, "10.0.0.1"}, AclOperation::read,
                                 AclResource::topic, name)
                     .allowed;
    }
    checks += static_cast<std::int64_t>(asked.size());
  }
  Row("checks")
      .number("ns_per_check", static_cast<double>(now - began) / static_cast<double>(checks))
      .number("allowed", static_cast<double>(allowed) / static_cast<double>(checks))
      .print();
}

}  // namespace cairn::bench
