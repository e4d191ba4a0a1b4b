// SPDX-License-Identifier: Apache-2.0
// cairn feature list|upgrade|downgrade
#include <charconv>

#include <fmt/format.h>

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

/// "metadata.version=33", and "metadata.version=4.4" for the same.
std::optional<std::pair<std::string, std::int16_t>> read_level(const std::string& text) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals == 0) return std::nullopt;
  std::string name = text.substr(0, equals);
  const std::string level = text.substr(equals + 1);
  if (name == "metadata.version") {
    if (const auto named = kafka::metadata_version_named(level)) return std::pair(name, *named);
  }
  std::int16_t number = -1;
  const char* const end = level.data() + level.size();
  const auto read = std::from_chars(level.data(), end, number);
  if (read.ptr != end || read.ec != std::errc() || number < 0) return std::nullopt;
  return std::pair(std::move(name), number);
}

Task<int> list(Session& session, Globals globals) {
  Admin admin(session.shard, session.network, globals.client_options());
  const auto features = co_await admin.describe_features();
  co_await admin.stop();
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
  for (const std::string& text : texts) levels.insert(*read_level(text));
  return levels;
}

/// Those that are below what the broker that is asked can do. The controller knows of all others.
Task<Result<std::map<std::string, std::int16_t>>> highest_levels(Admin& admin) {
  CO_TRY(const auto features, co_await admin.describe_features());
  std::map<std::string, std::int16_t> levels;
  for (const auto& feature : features) {
    if (feature.level < feature.max_supported) levels[feature.name] = feature.max_supported;
  }
  co_return levels;
}

Task<int> update(Session& session, Globals globals, FeatureArguments arguments) {
  Admin admin(session.shard, session.network, globals.client_options());
  Result<std::map<std::string, std::int16_t>> levels = read_levels(arguments.levels);
  if (arguments.all) levels = co_await highest_levels(admin);
  Result<client::Answered> answer;
  if (levels && !levels->empty()) {
    answer = co_await admin.update_features(
        *levels, arguments.change,
        arguments.dry_run ? Admin::Effect::validate_only : Admin::Effect::real);
  }
  co_await admin.stop();
  if (!levels) co_return report(globals, "describe the features", levels.error());
  if (levels->empty()) {
    say("nothing to do: all features are at their highest levels\n");
    co_return 0;
  }
  if (!answer) co_return report(globals, "change the features", answer.error());
  if (answer->error != ErrorCode::none) {
    co_return report("change the features", answer->error, answer->message);
  }
  for (const auto& [name, level] : *levels) {
    say("{} {} {}\n", name, arguments.dry_run ? "could be at level" : "is at level", level);
  }
  co_return 0;
}

std::string feature_level(const std::string& text) {
  return read_level(text)
             ? ""
             : fmt::format("expected FEATURE=LEVEL, as metadata.version=33, found '{}'", text);
}

CLI::Option* add_levels(CLI::App& command, FeatureArguments& arguments) {
  command.add_flag("-n,--dry-run", arguments.dry_run, "Only ask whether that could be done");
  return command
      .add_option("CHANGE", arguments.levels, "FEATURE=LEVEL: features and their new levels")
      ->check(feature_level);
}

}  // namespace

void add_feature(CLI::App& app, Program& program) {
  auto* feature = add_command(app, "feature", "Levels of what a cluster has agreed to use",
                              "cairn feature list");
  feature->require_subcommand(1);
  auto* listing = add_command(*feature, "list",
                              "Show the levels in force, and what the broker that answers can do",
                              "cairn feature list");
  add_json(*listing, program);
  listing->callback([&program] {
    program.chosen = [&program](Session& session) { return list(session, program.globals); };
  });
  auto* up = add_command(*feature, "upgrade",
                         "Raise levels, when every node runs the new version: there is no way back "
                         "for some",
                         "cairn feature upgrade --all");
  auto raised = std::make_shared<FeatureArguments>();
  add_levels(*up, *raised);
  up->add_flag("--all", raised->all, "All features, to the highest levels");
  choose(*up, program, raised, update, [](const FeatureArguments& given) {
    if (given.levels.empty() != given.all) {
      throw CLI::ValidationError("upgrade", "give FEATURE=LEVEL or --all");
    }
  });
  auto* down = add_command(*feature, "downgrade", "Lower levels, where that loses no metadata",
                           "cairn feature downgrade metadata.version=29");
  auto lowered = std::make_shared<FeatureArguments>();
  lowered->change = FeatureChange::safe_downgrade;
  add_levels(*down, *lowered)->required();
  down->add_flag("--unsafe", lowered->unsafe, "Also where it loses some");
  choose(
      *down, program, lowered, +[](Session& session, Globals globals, FeatureArguments given) {
        if (given.unsafe) given.change = FeatureChange::unsafe_downgrade;
        return update(session, std::move(globals), std::move(given));
      });
}

}  // namespace cairn::cli
