// SPDX-License-Identifier: Apache-2.0
// kafka-features
#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text.hpp>

#include "clients.hpp"
#include "core/output.hpp"
#include "exceptions.hpp"
#include "metadata_versions.hpp"
#include "tool_list.hpp"

namespace cairn::cli::kafka {

using client::Admin;
using runtime::Task;

namespace {

using Levels = std::map<std::string, std::int16_t>;

constexpr std::string_view metadata_version = "metadata.version";

constexpr Option features_options[] = {
    {"bootstrap-server", Takes::text, "Bootstrap brokers, as host:port,host:port"},
    {"bootstrap-controller", Takes::text, "Bootstrap controllers, instead of --bootstrap-server"},
    {"command-config", Takes::text, "Client properties file"},
    {"feature", Takes::texts,
     "Feature level, such as group.version=1; disable: only the name; repeatable"},
    {"release-version", Takes::text, "Use the feature levels of a release, such as 4.4 or 4.4-IV2"},
    {"metadata", Takes::text, "Set only metadata.version, such as 4.4-IV2"},
    {"unsafe", Takes::nothing, "Downgrade although metadata may be lost"},
    {"dry-run", Takes::nothing, "Validate the change without applying it"},
    {"node-id", Takes::integer, "Describe: ID of the broker to query"},
};

std::string check_features(const Given& given) {
  const std::string& command = given.words().front();
  Rules rules(given);
  rules.demand(given.has("bootstrap-server") != given.has("bootstrap-controller"),
               "You must specify either --bootstrap-controller or --bootstrap-server.");
  if (command == "describe") return rules.complaint();
  rules.demand(!given.has("release-version") || (!given.has("metadata") && !given.has("feature")),
               "Can not specify `release-version` with other feature flags.");
  rules.demand(given.has("release-version") || given.has("metadata") || given.has("feature"),
               fmt::format("You must specify at least one feature to {}", command));
  return rules.complaint();
}

std::string level_text(const std::string& feature, std::int16_t level) {
  return feature == metadata_version ? metadata_version_name(level) : fmt::to_string(level);
}

Task<int> describe_features(Admin& admin, Given given) {
  auto& cluster = admin.cluster();
  Result<std::shared_ptr<transport::Peer>> peer;
  if (const auto id = given.number("node-id")) {
    const auto known = co_await cluster.refresh(cluster.api_deadline());
    if (!known) co_return complain(exception_text(known.error().code));
    peer = co_await cluster.reach(BrokerId(static_cast<std::int32_t>(*id)),
                                  client::Channel::control, cluster.call_deadline());
  } else {
    peer = co_await cluster.any_peer(cluster.api_deadline());
  }
  if (!peer) co_return complain(exception_text(peer.error().code));
  const auto& versions = (*peer)->api_versions();
  Levels finalized;
  for (const auto& each : versions.finalized_features)
    finalized[each.name] = each.max_version_level;
  auto supported = versions.supported_features;
  std::ranges::sort(supported, {}, [](const auto& each) { return each.name; });
  const std::string epoch = versions.finalized_features_epoch < 0
                                ? "-"
                                : fmt::to_string(versions.finalized_features_epoch);
  Printer out;
  for (const auto& each : supported) {
    out.line(fmt::format(
        "Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: "
        "{:<15}  FinalizedVersionLevel: {:<15}  Epoch: {}",
        each.name, level_text(each.name, each.min_version), level_text(each.name, each.max_version),
        finalized.contains(each.name) ? level_text(each.name, finalized[each.name]) : "0", epoch));
  }
  co_return 0;
}

/// The feature levels of a release, limited to the features that the cluster supports.
Task<Levels> levels_of_release(Admin& admin, std::int16_t version, bool upgrades) {
  Levels levels = {{std::string(metadata_version), version}};
  const auto peer = co_await admin.cluster().any_peer(admin.cluster().api_deadline());
  if (!peer) co_return levels;
  const Levels released = features_with(version);
  for (const auto& each : (*peer)->api_versions().supported_features) {
    const auto found = released.find(each.name);
    const std::int16_t level = found == released.end() ? std::int16_t{0} : found->second;
    const bool is_known = each.name != metadata_version && each.max_version > 0;
    if (is_known && (level > 0 || !upgrades)) levels[each.name] = level;
  }
  co_return levels;
}

Task<Result<Levels>> requested_levels(Admin& admin, Given given) {
  const std::string& command = given.words().front();
  Levels levels;
  const std::string release = given.text("release-version", given.text("metadata"));
  if (!release.empty()) {
    const auto version = metadata_version_named(release);
    if (!version) co_return invalid(fmt::format("Unknown metadata.version {}", release));
    if (given.has("release-version")) {
      co_return co_await levels_of_release(admin, *version, command == "upgrade");
    }
    levels[std::string(metadata_version)] = *version;
  }
  for (const auto& text : given.texts("feature")) {
    const auto equals = text.find('=');
    const std::string name(text::trim(text.substr(0, equals)));
    std::optional<std::int64_t> level = 0;
    if (command != "disable") {
      if (equals == std::string::npos) {
        co_return invalid(
            fmt::format("Can't parse feature=level string {}: equals sign not found.", text));
      }
      level = text::parse_integer(text::trim(std::string_view(text).substr(equals + 1)));
    }
    if (!level || *level < 0 || *level > std::numeric_limits<std::int16_t>::max()) {
      co_return invalid(
          fmt::format("Can't parse feature=level string {}: unable to parse {} as a short.", text,
                      text.substr(equals + 1)));
    }
    if (!levels.emplace(name, static_cast<std::int16_t>(*level)).second) {
      co_return invalid(fmt::format("Feature {} was specified more than once.", name));
    }
  }
  co_return levels;
}

Task<int> change_features(Admin& admin, Given given) {
  const std::string command = given.words().front();
  const auto levels = co_await requested_levels(admin, given);
  if (!levels) co_return complain(levels.error());
  using enum client::FeatureChange;
  const auto change = command == "upgrade"  ? upgrade
                      : given.has("unsafe") ? unsafe_downgrade
                                            : safe_downgrade;
  const bool dry = given.has("dry-run");
  const auto effect = dry ? Admin::Effect::validate_only : Admin::Effect::real;
  const auto result = co_await admin.update_features(*levels, change, effect);
  if (!result) co_return complain(exception_text(result.error().code));
  for (const auto& [name, level] : *levels) {
    const bool disables = command == "disable";
    if (result->error == ErrorCode::none) {
      say("{} {} {}\n", name, dry ? "can be" : "was",
          disables ? "disabled." : fmt::format("{}d to {}.", command, level));
    } else {
      say("{} {} {}{}. {}\n", dry ? "Can not" : "Could not", command, name,
          disables ? "" : fmt::format(" to {}", level), result->message);
    }
  }
  if (result->error == ErrorCode::none) co_return 0;
  co_return complain(
      fmt::format("{} out of {} operation(s) failed.", levels->size(), levels->size()));
}

Task<int> run_features_tool(Session&, Admin& admin, Given given) {
  if (given.words().front() == "describe") co_return co_await describe_features(admin, given);
  co_return co_await change_features(admin, std::move(given));
}

}  // namespace

const Tool features_tool{.name = "kafka-features",
                         .what = "shows and changes the levels of the cluster's features",
                         .instead = "cairn feature",
                         .commands = "describe|upgrade|downgrade|disable",
                         .options = features_options,
                         .main_class = "FeatureCommand",
                         .check = check_features,
                         .run_with_admin = run_features_tool};

}  // namespace cairn::cli::kafka
