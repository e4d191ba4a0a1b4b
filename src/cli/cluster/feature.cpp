// SPDX-License-Identifier: Apache-2.0
// cairn feature list|upgrade|downgrade

#include <fmt/format.h>

#include <cairn/base/required.hpp>
#include <cairn/base/text.hpp>

#include "core/output.hpp"
#include "core/program.hpp"
#include "kafka/metadata_versions.hpp"

namespace cairn::cli {

namespace {

using client::Admin;
using client::FeatureChange;
using runtime::Task;

struct FeatureArguments {
  std::vector<std::string> levels;  // FEATURE=LEVEL
  bool all = false;
  bool unsafe = false;
  bool dry_run = false;
  FeatureChange change = FeatureChange::upgrade;
};

/// Parses FEATURE=LEVEL. metadata.version also accepts a release: "metadata.version=4.4".
std::optional<std::pair<std::string, std::int16_t>> read_level(const std::string& text) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0) return std::nullopt;
  std::string name = text.substr(0, equals);
  const std::string level = text.substr(equals + 1);
  if (name == "metadata.version") {
    if (const auto named = kafka::metadata_version_named(level)) return std::pair(name, *named);
  }
  const std::int16_t number = text::number<std::int16_t>(level).value_or(-1);
  if (number < 0) return std::nullopt;
  return std::pair(std::move(name), number);
}

Task<int> list_features(Session& /*session*/, Globals globals, NoArguments /*arguments*/,
                        Admin& admin) {
  const auto features = co_await admin.describe_features();
  if (!features) co_return report(globals, "describe the features", features.error());
  Table table({"FEATURE", ">LEVEL", ">MIN", ">MAX", "RELEASE"});
  for (const auto& feature : *features) {
    const bool named = feature.name == "metadata.version" && feature.level > 0;
    table.add({feature.name, fmt::to_string(feature.level), fmt::to_string(feature.min_supported),
               fmt::to_string(feature.max_supported),
               named ? kafka::metadata_version_name(feature.level) : ""});
  }
  Printer out(globals.json ? table.json() + '\n' : table.text());
  co_return 0;
}

std::map<std::string, std::int16_t> read_levels(const std::vector<std::string>& texts) {
  std::map<std::string, std::int16_t> levels;
  for (const std::string& text : texts) levels.insert(required(read_level(text)));
  return levels;
}

/// The highest level that the responding broker supports, for each feature that is below it. The
/// controller checks the other nodes.
Task<Result<std::map<std::string, std::int16_t>>> highest_levels(Admin& admin) {
  CO_TRY(const auto features, co_await admin.describe_features());
  std::map<std::string, std::int16_t> levels;
  for (const auto& feature : features) {
    if (feature.level < feature.max_supported) levels[feature.name] = feature.max_supported;
  }
  co_return levels;
}

Task<int> update(Session& /*session*/, Globals globals, FeatureArguments arguments, Admin& admin) {
  Result<std::map<std::string, std::int16_t>> levels = read_levels(arguments.levels);
  if (arguments.all) levels = co_await highest_levels(admin);
  if (!levels) co_return report(globals, "describe the features", levels.error());
  if (levels->empty()) {
    say("nothing to upgrade: all features are at their highest supported levels\n");
    co_return 0;
  }
  const auto effect = arguments.dry_run ? Admin::Effect::validate_only : Admin::Effect::real;
  const auto result = co_await admin.update_features(*levels, arguments.change, effect);
  if (!result) co_return report(globals, "update the features", result.error());
  if (result->error != ErrorCode::none) {
    co_return report("update the features", result->error, result->message);
  }
  for (const auto& [name, level] : *levels) {
    say("{} {} {}\n", name, arguments.dry_run ? "can be set to level" : "is now at level", level);
  }
  co_return 0;
}

std::string feature_level(const std::string& text) {
  return read_level(text)
             ? ""
             : fmt::format("expected FEATURE=LEVEL, such as metadata.version=33, found '{}'", text);
}

CLI::Option* add_levels(CLI::App& command, FeatureArguments& arguments) {
  command.add_flag("-n,--dry-run", arguments.dry_run, "Validate the change without applying it");
  return command
      .add_option("CHANGE", arguments.levels,
                  "Features and their new levels, each as FEATURE=LEVEL")
      ->check(feature_level);
}

}  // namespace

void add_feature(CLI::App& app, Program& program) {
  auto* feature = add_command(
      app, "feature", "List, upgrade and downgrade feature levels, such as metadata.version",
      "cairn feature list");
  feature->require_subcommand(1);
  auto* listing = add_command(
      *feature, "list",
      "Show the finalized feature levels and the range that the responding broker supports",
      "cairn feature list");
  add_json(*listing, program);
  listing->callback([&program] {
    program.chosen = [&program](Session& session) {
      return run_action(session, program.globals, NoArguments{}, std::function(list_features));
    };
  });
  auto* up = add_command(
      *feature, "upgrade",
      "Raise feature levels after all nodes run the new version; some upgrades cannot be reverted",
      "cairn feature upgrade --all");
  auto raised = std::make_shared<FeatureArguments>();
  add_levels(*up, *raised);
  up->add_flag("--all", raised->all, "Upgrade all features to their highest supported levels");
  choose(*up, program, raised, update, [](const FeatureArguments& given) {
    if (given.levels.empty() != given.all) {
      throw CLI::ValidationError("upgrade", "specify either FEATURE=LEVEL or --all");
    }
  });
  auto* down =
      add_command(*feature, "downgrade", "Lower feature levels, provided that no metadata is lost",
                  "cairn feature downgrade metadata.version=29");
  auto lowered = std::make_shared<FeatureArguments>();
  lowered->change = FeatureChange::safe_downgrade;
  add_levels(*down, *lowered)->required();
  down->add_flag("--unsafe", lowered->unsafe, "Downgrade even if metadata is lost");
  choose(
      *down, program, lowered,
      +[](Session& session, Globals globals, FeatureArguments given, Admin& admin) {
        if (given.unsafe) given.change = FeatureChange::unsafe_downgrade;
        return update(session, std::move(globals), std::move(given), admin);
      });
}

}  // namespace cairn::cli
