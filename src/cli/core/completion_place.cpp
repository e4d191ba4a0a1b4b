// SPDX-License-Identifier: Apache-2.0
#include "completion_place.hpp"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include <cairn/config/option.hpp>

namespace cairn::cli {

namespace {

using Names = CompletionPlace::Names;

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

/// Splits a line as a shell does, with enough quoting rules for topic names and options.
std::vector<std::string> words_of(std::string_view line) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (const char c : line) {
    if (quote != 0 && c == quote) {
      quote = 0;
    } else if (quote != 0) {
      words.back().push_back(c);
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c != ' ' && c != '\t') {
      words.back().push_back(c);
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  return words;
}

/// CLI11 exposes the allowed values only in the type name: "TEXT:{a,b,c}".
std::vector<std::string> fixed_values(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  const auto begin = type.find('{');
  const auto end = type.find('}');
  if (begin == std::string::npos || end == std::string::npos) return {};
  return CLI::detail::split(type.substr(begin + 1, end - begin - 1), ',');
}

/// Tracks the current command and option while it reads the complete words of a line.
class Walk {
 public:
  explicit Walk(const CLI::App& root) : root_(root), at_(&root) {}

  void take(const std::string& word);
  CompletionPlace finish(std::string begun);

 private:
  const CLI::Option* option_named(const std::string& name) const;
  const CLI::Option* next_positional() const;
  void add(const std::string& text, const std::string& what);
  void add_options(const CLI::App& app);
  void add_values_of(const config::Option& key);
  void add_keys(config::Scope scope, std::string_view ending);
  void add_values(const CLI::Option& option, const std::string& name);
  void add_named(const std::string& kind);
  config::Scope scope() const;

  const CLI::App& root_;
  const CLI::App* at_;
  const CLI::Option* due_ = nullptr;  // the option whose value comes next
  std::vector<const CLI::Option*> given_;
  std::vector<std::string> arguments_;  // positional arguments
  CompletionPlace place_;
};

const CLI::Option* Walk::option_named(const std::string& name) const {
  const auto bare = name.substr(0, name.find('='));
  const CLI::Option* own = at_->get_option_no_throw(bare);
  return own ? own : root_.get_option_no_throw(bare);
}

void Walk::take(const std::string& word) {
  if (due_) {
    const auto& names = due_->get_lnames();
    if (!names.empty() && names.front().starts_with("bootstrap")) place_.bootstrap = word;
    if (!names.empty() && names.front() == "profile") place_.profile = word;
    due_ = nullptr;
    return;
  }
  if (word.size() > 1 && word.front() == '-') {
    const CLI::Option* option = option_named(word);
    if (!option) return;
    given_.push_back(option);
    const bool takes_value = option->get_items_expected_max() > 0;
    if (takes_value && word.find('=') == std::string::npos) due_ = option;
    return;
  }
  for (const CLI::App* command : at_->get_subcommands([](const CLI::App*) { return true; })) {
    if (!command->check_name(word)) continue;
    at_ = command;
    return;
  }
  arguments_.push_back(word);
}

const CLI::Option* Walk::next_positional() const {
  std::size_t left = arguments_.size();
  const CLI::Option* last = nullptr;
  for (const CLI::Option* option : at_->get_options()) {
    if (!option->get_positional()) continue;
    last = option;
    if (left == 0) return option;
    left--;
  }
  const bool repeats = last && last->get_items_expected_max() > 1;
  return repeats ? last : nullptr;
}

void Walk::add(const std::string& text, const std::string& what) {
  const bool known = std::ranges::find(place_.words, text, &Candidate::text) != place_.words.end();
  if (text.starts_with(place_.begun) && !known) place_.words.push_back({text, what});
}

void Walk::add_options(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    const bool repeats = option->get_items_expected_max() > 1;
    const bool given = std::ranges::find(given_, option) != given_.end();
    if (option->get_group().empty() || (given && !repeats)) continue;
    for (const auto& name : option->get_lnames()) {
      add("--" + name, first_line(option->get_description()));
    }
  }
}

config::Scope Walk::scope() const {
  const std::string kind = arguments_.empty() ? "" : arguments_.front();
  if (kind == "broker") return config::Scope::broker;
  return kind == "group" ? config::Scope::group : config::Scope::topic;
}

/// Completes the value after "KEY=", if the key has a fixed set of values.
void Walk::add_values_of(const config::Option& key) {
  std::string_view words = key.check.words;
  if (key.type == config::Type::boolean) words = "true|false";
  if (words.empty()) return;
  for (const std::string& word : CLI::detail::split(std::string(words), '|')) {
    add(fmt::format("{}={}", key.name, word), "");
  }
}

void Walk::add_keys(config::Scope scope, std::string_view ending) {
  if (const auto equals = place_.begun.find('='); equals != std::string::npos) {
    const config::Option* key = config::find(scope, place_.begun.substr(0, equals));
    if (key) add_values_of(*key);
    return;
  }
  for (const config::Option& key : config::options(scope)) {
    if (key.visibility == config::Visibility::internal) continue;
    add(std::string(key.name).append(ending), std::string(key.doc));
  }
}

/// Completes the NAME argument that follows KIND.
void Walk::add_named(const std::string& kind) {
  place_.names = kind == "topic" ? Names::topics : kind == "group" ? Names::groups : Names::brokers;
  if (kind == "broker") add("default", "Cluster-wide default for all brokers");
}

void Walk::add_values(const CLI::Option& option, const std::string& name) {
  for (const auto& value : fixed_values(option)) add(value, "");
  if (!place_.words.empty()) return;
  if (name == "TOPIC" || name == "--topic") place_.names = Names::topics;
  if (name == "GROUP" || name == "--group") place_.names = Names::groups;
  if (name == "TRANSACTIONAL_ID") place_.names = Names::transactions;
  if (name == "ID" || name == "--brokers") place_.names = Names::brokers;
  if (name == "FILE" || name == "PATH" || name == "--file" || name == "--directory") {
    place_.names = Names::files;
  }
  if (name == "NAME" && !arguments_.empty()) add_named(arguments_.front());
  if (name == "KEY" || name == "--unset") add_keys(scope(), "");
  if (name == "SETTING" || name == "--config") add_keys(scope(), "=");
}

CompletionPlace Walk::finish(std::string begun) {
  const auto equals = begun.find('=');
  if (!due_ && begun.starts_with("--") && equals != std::string::npos) {
    due_ = option_named(begun);
    begun = begun.substr(equals + 1);
  }
  place_.begun = begun;
  if (due_) {
    const auto& names = due_->get_lnames();
    add_values(*due_, names.empty() ? "" : "--" + names.front());
    return std::move(place_);
  }
  if (begun.starts_with('-')) {
    add_options(*at_);
    if (at_ != &root_) add_options(root_);
    return std::move(place_);
  }
  for (const CLI::App* command : at_->get_subcommands([](const CLI::App*) { return true; })) {
    add(command->get_name(), first_line(command->get_description()));
  }
  if (const CLI::Option* positional = next_positional()) {
    add_values(*positional, positional->get_name(true, false));
  } else if (place_.words.empty() && begun.empty()) {
    add_options(*at_);
  }
  return std::move(place_);
}

}  // namespace

CompletionPlace place_in(const CLI::App& app, std::string_view line) {
  auto words = words_of(line);
  std::string begun = std::move(words.back());
  words.pop_back();
  Walk walk(app);
  for (std::size_t i = 1; i < words.size(); i++) walk.take(words[i]);  // the first is the program
  return walk.finish(std::move(begun));
}

}  // namespace cairn::cli
