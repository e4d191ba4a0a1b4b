// SPDX-License-Identifier: Apache-2.0
#include "mistake.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/edit_distance.hpp>

#include "kafka/tool.hpp"
#include "literal_value.hpp"
#include "output.hpp"
#include "program.hpp"

namespace cairn::cli {

namespace {

/// None where one begins with the other: --bootstrap-server is Kafka's --bootstrap.
std::size_t letters_off(std::string_view word, std::string_view name) {
  const bool begins = word.starts_with(name) || name.starts_with(word);
  return begins ? 0 : edit_distance(word, name);
}

/// ": did you mean 'create'?", if one of the names is near.
std::string suggestion(std::string_view word, const std::vector<std::string>& names) {
  const auto nearest = std::ranges::min_element(
      names, {}, [&](const std::string& name) { return letters_off(word, name); });
  const bool is_near = nearest != names.end() && letters_off(word, *nearest) <= nearest->size() / 3;
  return is_near ? fmt::format(": did you mean '{}'?", *nearest) : "";
}

/// Commands of rpk and kafkactl that need other arguments here, so that they cannot be aliases.
constexpr std::pair<std::string_view, std::string_view> foreign_commands[] = {
    {"acl add", "acl allow' or 'cairn acl deny"},
    {"acl create", "acl allow' or 'cairn acl deny"},
    {"alter", "topic alter"},
    {"clone", "group reset NEW --to-group OLD"},
    {"cluster config", "config get broker default"},
    {"cluster metadata", "cluster info"},
    {"cluster status", "cluster info"},
    {"config get-contexts", "profile list"},
    {"config use-context", "profile use"},
    {"container", "local"},
    {"context", "profile"},
    {"create", "topic create"},
    {"delete", "topic delete', 'cairn topic trim' or 'cairn group delete"},
    {"describe", "topic describe' or 'cairn group describe"},
    {"get", "topic list' or 'cairn group list"},
    {"group offset-delete", "group delete GROUP --topic TOPIC"},
    {"profile create", "profile set"},
    {"reset", "group reset"},
    {"security", "acl' or 'cairn user"},
    {"topic add-partitions", "topic alter TOPIC --partitions TOTAL"},
    {"topic alter-config", "topic alter TOPIC --config KEY=VALUE"},
    {"topic describe-storage", "topic describe"},
    {"user add", "user set"},
    {"user create", "user set"},
    {"user update", "user set"}};

std::string hint_for_command(const std::string& path, const std::string& word,
                             const std::vector<std::string>& names) {
  const std::string typed = path + " " + word;
  for (const auto& [foreign, own] : foreign_commands) {
    if (typed.substr(typed.find(' ') + 1) == foreign) return fmt::format(": use 'cairn {}'", own);
  }
  return suggestion(word, names);
}

std::vector<std::string> command_names(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    names.push_back(command->get_name());
  }
  return names;
}

void add_option_names(const CLI::App& app, std::vector<std::string>& names) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // another name of one that is there
    for (const auto& name : option->get_lnames()) names.push_back("--" + name);
  }
}

/// Kafka's tools have options for what are commands here, and many that are theirs alone.
std::string word_for(const std::string& name, const std::string& path, const CLI::App& at) {
  const std::string bare = name.substr(std::min(name.find_first_not_of('-'), name.size()));
  for (const auto& command : command_names(at)) {
    if (command == bare) return fmt::format(": use the command '{} {}'", path, command);
  }
  const std::string group = path.substr(0, path.find(' ', path.find(' ') + 1));
  for (const kafka::Tool* tool : kafka::tools()) {
    const bool has =
        std::ranges::find(tool->options, bare, &kafka::Option::name) != tool->options.end();
    if (has && tool->exists() && tool->instead.starts_with(group)) {
      return fmt::format(": it belongs to the Kafka tool '{}', which cairn also provides",
                         tool->name);
    }
  }
  return "";
}

}  // namespace

int answer_mistake(const CLI::App& app, const CLI::ParseError& error) {
  const CLI::App* at = &app;
  std::string path = app.get_name();
  while (!at->get_subcommands().empty()) {
    at = at->get_subcommands().front();
    path += " " + at->get_name();
  }
  auto left = app.remaining(true);  // of a nested command it may have fallen through
  std::erase(left, "--");
  std::ranges::transform(left, left.begin(), original_value);
  const bool asks_for_help = !left.empty() && left.front() == "help";
  if (asks_for_help) left.erase(left.begin());
  const auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  const auto option = std::ranges::find_if(left, is_option);
  const auto word = std::ranges::find_if_not(left, is_option);
  const bool needs_command = at->get_require_subcommand_min() > 0;
  if (needs_command && word != left.end()) {
    const auto names = command_names(*at);
    return refuse(fmt::format("unknown command '{} {}'{}\n  Available commands: {}.", path, *word,
                              hint_for_command(path, *word, names), fmt::join(names, ", ")));
  }
  if (asks_for_help) {
    say("{}", app.help());
    return 0;
  }
  if (needs_command && left.empty()) {
    fmt::print(stderr, "{}", app.help());
    return 2;
  }
  std::string why = error.what();
  constexpr std::string_view unread = "Could not convert: ";
  if (why.starts_with(unread)) {
    why = why.substr(unread.size()) + " is not an integer or is out of range";
  }
  if (option != left.end()) {
    const std::string name = option->substr(0, option->find('='));
    std::vector<std::string> names;
    add_option_names(*at, names);
    add_option_names(app, names);
    const bool exists = std::ranges::find(names, name) != names.end();
    std::string hint = suggestion(name, names);
    if (hint.empty()) hint = word_for(name, path, *at);
    why = exists ? fmt::format("option '{}' must come after '{}'", name, path)
                 : fmt::format("unknown option '{}'{}", name, hint);
  } else if (word != left.end()) {
    why = fmt::format("unexpected argument '{}'", *word);
  }
  return refuse(fmt::format("{}\n  See `{} --help`.", why, path));
}

}  // namespace cairn::cli
