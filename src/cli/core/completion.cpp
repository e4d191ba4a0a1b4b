// SPDX-License-Identifier: Apache-2.0
// cairn completion bash|zsh|fish. The scripts contain no command names: they call the program for
// each word, and the program looks up topic and group names in the cluster.
#include "completion.hpp"

#include <fmt/format.h>

#include "client_properties.hpp"
#include "completion_place.hpp"
#include "output.hpp"

namespace cairn::cli {

namespace {

using runtime::Task;

constexpr std::string_view files_wanted = ":files";

constexpr std::string_view bash_script =
    R"(# bash completion for cairn; load with: source <(cairn completion bash)
_cairn() {
  local IFS=$'\n'
  COMPREPLY=($("${COMP_WORDS[0]}" complete-line "${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
  COMPREPLY=("${COMPREPLY[@]%%$'\t'*}")
  if [[ ${COMPREPLY[0]} == :files ]]; then
    COMPREPLY=()
    compopt -o default
  elif [[ ${COMPREPLY[0]} == *= ]]; then
    compopt -o nospace
  fi
  # Bash splits words at "=", so remove the KEY= prefix from the candidates.
  local line=${COMP_LINE:0:COMP_POINT}
  local key=${line##* }
  if [[ $key == *=* && $COMP_WORDBREAKS == *=* ]]; then
    COMPREPLY=("${COMPREPLY[@]#"${key%%=*}="}")
  fi
}
complete -F _cairn cairn
)";

constexpr std::string_view zsh_script = R"(#compdef cairn
# zsh completion for cairn; save as _cairn in a directory in $fpath
_cairn() {
  local -a found
  found=("${(@f)$(${words[1]} complete-line "${(j: :)words[1,CURRENT]}" 2>/dev/null)}")
  if [[ ${found[1]} == :files ]]; then
    _files
  elif [[ -n ${found[1]} ]]; then
    found=("${found[@]/$'\t'/:}")
    _describe 'cairn' found
  fi
}
compdef _cairn cairn
)";

constexpr std::string_view fish_script =
    R"(# fish completion for cairn; load with: cairn completion fish | source
function __cairn_complete
  set -l found (cairn complete-line (commandline -cp) 2>/dev/null)
  if test "$found[1]" = ':files'
    __fish_complete_path (commandline -ct)
  else
    printf '%s\n' $found
  end
end
complete -c cairn -f -a '(__cairn_complete)'
)";

/// Fetches names from the cluster. Returns none if the request fails or times out.
Task<std::vector<std::string>> look_up(Session& session, Globals globals,
                                       CompletionPlace::Names kind) {
  client::Admin admin(session.shard, session.network, globals.client_options());
  std::vector<std::string> names;
  if (kind == CompletionPlace::Names::topics) {
    const auto topics = co_await admin.list_topics();
    for (std::size_t i = 0; topics && i < topics->size(); i++) {
      if (!(*topics)[i].internal) names.push_back((*topics)[i].name);
    }
  } else if (kind == CompletionPlace::Names::groups) {
    const auto groups = co_await admin.list_groups();
    for (std::size_t i = 0; groups && i < groups->size(); i++) names.push_back((*groups)[i].id);
  } else if (kind == CompletionPlace::Names::transactions) {
    const auto ids = co_await admin.list_transactions();
    for (std::size_t i = 0; ids && i < ids->all.size(); i++) names.push_back(ids->all[i].id);
  } else {
    const auto cluster = co_await admin.describe_cluster();
    for (std::size_t i = 0; cluster && i < cluster->brokers.size(); i++) {
      names.push_back(fmt::to_string(cluster->brokers[i].id.value()));
    }
  }
  co_await admin.stop();
  co_return names;
}

}  // namespace

int complete_line(const CLI::App& app, Program& program, std::string_view line) {
  CompletionPlace place = place_in(app, line);
  using Names = CompletionPlace::Names;
  if (!place.bootstrap.empty()) program.globals.bootstrap = place.bootstrap;
  program.globals.has_bootstrap_option = !place.bootstrap.empty();
  program.globals.profile = place.profile;
  const bool reachable = client::parse_bootstrap(program.globals.bootstrap).has_value();
  if (place.names != Names::none && place.names != Names::files && reachable) {
    constexpr double lookup_seconds = 0.8;  // seconds; the user is waiting after Tab
    program.globals.timeout_seconds = lookup_seconds;
    // NOLINTNEXTLINE(cppcoreguidelines-avoid-capturing-lambda-coroutines): run() waits
    program.machine.run([&](Session& session) -> Task<int> {
      const Result<> loaded = co_await load_client_properties(session, app, program.globals);
      if (!loaded) co_return 0;
      program.globals.timeout_seconds = lookup_seconds;
      const auto names = co_await look_up(session, program.globals, place.names);
      for (const auto& name : names) {
        if (name.starts_with(place.begun)) place.words.push_back({name});
      }
      co_return 0;
    });
  }
  Printer out;
  if (place.names == Names::files) out.line(files_wanted);
  for (const auto& word : place.words) {
    out.line(word.what.empty() ? word.text : fmt::format("{}\t{}", word.text, word.what));
  }
  return 0;
}

void add_completion(CLI::App& app, Program& program) {
  auto shell = std::make_shared<std::string>();
  auto* command = add_command(app, "completion", "Print a shell completion script",
                              "source <(cairn completion bash)");
  command->add_option("SHELL", *shell, "Shell to print the script for: bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
  command->callback([&program, shell] {
    Printer out;
    out.buffer() = *shell == "bash" ? bash_script : *shell == "zsh" ? zsh_script : fish_script;
    program.chosen = nullptr;
  });
}

}  // namespace cairn::cli
