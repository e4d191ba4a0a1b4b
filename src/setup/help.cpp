// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/setup/help.hpp>

namespace cairn::setup {

namespace {

constexpr std::size_t description_column = 30;

/// A long name has a line to itself.
std::string entry(std::string_view name, std::string_view description) {
  std::string line = fmt::format("  {}", name);
  if (description.empty()) return line + "\n";
  const std::string indent(description_column, ' ');
  line += line.size() < description_column ? indent.substr(line.size()) : "\n" + indent;
  for (const char c : description) {
    line += c;
    if (c == '\n') line += indent;
  }
  return line + "\n";
}

/// Sorted by name, because CLI11 keeps related options in the order of their addresses.
std::string related(std::string_view label, const auto& options) {
  std::set<std::string> names;
  for (const CLI::Option* option : options) names.insert(option->get_name());
  return names.empty() ? "" : fmt::format(" {}: {}", label, fmt::join(names, " "));
}

bool repeats(const CLI::Option& option) {
  return option.get_expected_max() >= CLI::detail::expected_max_vector_size;
}

/// What follows the names of an option or argument.
std::string signature(const CLI::Option& option) {
  std::string text;
  if (option.get_type_size() != 0) {
    if (!option.get_type_name().empty()) text += " " + option.get_type_name();
    if (!option.get_default_str().empty()) text += "=" + option.get_default_str();
    if (repeats(option)) text += " ...";
    if (option.get_required()) text += " REQUIRED";
  }
  if (!option.get_envname().empty()) text += fmt::format(" (Env:{})", option.get_envname());
  return text + related("Needs", option.get_needs()) + related("Excludes", option.get_excludes());
}

std::string section(std::string_view heading, const std::string& entries) {
  return entries.empty() ? "" : fmt::format("\n{}:\n{}", heading, entries);
}

/// Newer versions of CLI11 list the options of a command's parents among its own.
bool is_inherited(const CLI::App& app, const CLI::Option* option) {
  const CLI::App* const parent = app.get_parent();
  return parent != nullptr && std::ranges::count(parent->get_options(), option) > 0;
}

/// Options and commands whose group is empty are hidden.
std::string help_text(const CLI::App& app, const std::string& command) {
  std::string usage = fmt::format("Usage: {} [OPTIONS]", command);
  std::string arguments;
  std::string options;
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty() || is_inherited(app, option)) continue;
    const std::string details = signature(*option);
    if (option->nonpositional())
      options += entry(option->get_name(false, true) + details, option->get_description());
    if (!option->get_positional()) continue;
    const std::string name = option->get_name(true, false);
    arguments += entry(name + details, option->get_description());
    const std::string word = repeats(*option) ? name + "..." : name;
    usage += option->get_required() ? " " + word : " [" + word + "]";
  }
  std::string subcommands;
  for (const CLI::App* one : app.get_subcommands({})) {
    if (!one->get_group().empty()) subcommands += entry(one->get_name(), one->get_description());
  }
  if (!subcommands.empty())
    usage += app.get_require_subcommand_min() == 0 ? " [SUBCOMMAND]" : " SUBCOMMAND";
  const std::string footer = app.get_footer();
  return fmt::format("{}\n{}\n{}{}{}{}", app.get_description(), usage,
                     section("Arguments", arguments), section("Options", options),
                     section("Subcommands", subcommands),
                     footer.empty() ? "" : "\n" + footer + "\n");
}

}  // namespace

void set_help_layout(CLI::App& app) {
  app.formatter_fn([](const CLI::App* shown, const std::string& command, CLI::AppFormatMode) {
    return help_text(*shown, command);
  });
}

}  // namespace cairn::setup
