// SPDX-License-Identifier: Apache-2.0
#include "aliases.hpp"

#include <fmt/format.h>

#include "literal_value.hpp"

namespace cairn::cli {

namespace {

/// An alias of an option or a positional argument.
struct OtherName {
  const char* name;
  const char* meant;  // "--count" or "TOPIC"
  /// For an alias without a value, the implied value; otherwise a prefix for the given value.
  const char* value = "";
  enum Kind : std::uint8_t { with_value, without_value, in_ms, as_offset } kind = with_value;
};

constexpr OtherName other_names[] = {
    {"--bootstrap-server", "--bootstrap"},
    {"--bootstrap-servers", "--bootstrap"},
    {"--broker-list", "--bootstrap"},
    {"--brokers", "--bootstrap"},
    {"--context", "--profile"},
    {"--topic", "TOPIC"},
    {"--group", "GROUP"},
    {"--transactional-id", "TRANSACTIONAL_ID"},
    {"--transactional-id-pattern", "--match"},
    {"--duration-filter", "--open-for", "", OtherName::in_ms},
    {"--partition", "--partitions"},
    {"--partitions", "--partition"},
    {"--replication-factor", "--replicas"},
    {"--delete-config", "--unset"},
    {"--max-messages", "--count"},
    {"-t", "TOPIC"},
    {"-J", "--json", "true", OtherName::without_value},
    {"--num", "--count"},
    {"-n", "--count"},
    {"-n", "--dry-run", "true", OtherName::without_value},
    {"--no-confirm", "--yes", "true", OtherName::without_value},
    {"--offset", "--before", "", OtherName::as_offset},
    {"-o", "--before", "", OtherName::as_offset},
    {"--from-timestamp", "--offset", "@"},
    {"--to-timestamp", "--until", "@"},
    {"--read-committed", "--isolation", "committed", OtherName::without_value},
    {"--timeout-ms", "--idle", "", OtherName::in_ms},
    {"--from-beginning", "--offset", "beginning", OtherName::without_value},
    {"--to-earliest", "--to", "beginning", OtherName::without_value},
    {"--to-latest", "--to", "end", OtherName::without_value},
    {"--to-offset", "--to", "", OtherName::as_offset},
    {"--to-datetime", "--to", "@"},
    {"--shift-by", "--by"},
    {"--num-records", "--records"},
    {"--record-size", "--size"},
    {"--throughput", "--rate"},
    {"--under-replicated-partitions", "--under-replicated", "true", OtherName::without_value},
    {"--under-min-isr-partitions", "--under-min-isr", "true", OtherName::without_value},
    {"--unavailable-partitions", "--unavailable", "true", OtherName::without_value},
};

constexpr std::pair<const char*, const char*> other_commands[] = {
    {"ls", "list"},    {"rm", "delete"},        {"remove", "delete"}, {"show", "describe"},
    {"seek", "reset"}, {"trim-prefix", "trim"}, {"delete", "remove"}};

std::string meant_by(const OtherName& other, const std::string& text) {
  if (other.kind == OtherName::as_offset && (text == "-1" || text == "-2")) {
    throw CLI::ValidationError(
        other.name,
        fmt::format("{} has different meanings in Kafka's tools; use {} with beginning or end",
                    text, other.meant));
  }
  double ms = 0;
  if (other.kind == OtherName::in_ms && CLI::detail::lexical_cast(text, ms)) {
    return fmt::format("{}", ms / 1000);
  }
  return other.value + text;
}

/// Sets the option as if it had been given under its own name.
void pass_on(CLI::Option& meant, const std::string& value) {
  meant.add_result(literal_value(value));
  meant.run_callback();
}

void add_other_name(CLI::App& command, const OtherName& other) {
  CLI::Option* meant = command.get_option_no_throw(other.meant);
  if (!meant || command.get_option_no_throw(other.name)) return;
  CLI::Option* hidden = nullptr;
  if (other.kind == OtherName::without_value) {
    hidden =
        command.add_flag_callback(other.name, [meant, &other] { pass_on(*meant, other.value); });
  } else {
    hidden = command.add_option_function<std::vector<std::string>>(
        other.name, [meant, &other](const std::vector<std::string>& texts) {
          for (const auto& text : texts) pass_on(*meant, meant_by(other, text));
        });
  }
  hidden->group("");
#if CLI11_VERSION_MAJOR * 100 + CLI11_VERSION_MINOR >= 206
  // These versions check required and excluded options before they run the other callbacks.
  hidden->callback_priority(CLI::CallbackPriority::PreRequirementsCheck);
#endif
}

bool has_command(CLI::App& app, const char* name) {
  return !app.get_subcommands([name](CLI::App* one) { return one->check_name(name); }).empty();
}

}  // namespace

void rewrite_other_commands(std::vector<std::string>& words, std::size_t command) {
  if (command >= words.size()) return;
  if (words[command] == "version") words[command] = "--version";
  const std::string_view next =
      command + 1 < words.size() ? std::string_view(words[command + 1]) : "";
  if (words[command] == "topic" && (next == "produce" || next == "consume"))
    words.erase(words.begin() + static_cast<std::ptrdiff_t>(command));
}

void add_other_names(CLI::App& app) {
  for (const OtherName& other : other_names) add_other_name(app, other);
  for (CLI::App* command : app.get_subcommands([](CLI::App*) { return true; })) {
    for (const auto& [name, meant] : other_commands) {
      if (command->get_name() == meant && !has_command(app, name)) command->alias(name);
    }
    add_other_names(*command);
  }
}

}  // namespace cairn::cli
