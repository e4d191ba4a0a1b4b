// SPDX-License-Identifier: Apache-2.0
#include "profiles.hpp"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cairn/base/display.hpp>
#include <cairn/base/text.hpp>

#include "security/certificate_files.hpp"
#include "text_file.hpp"

namespace cairn::cli {
namespace {

using runtime::Task;

constexpr std::string_view profile_suffix = ".properties";
constexpr std::string_view unknown_profile_remedy =
    "; the current profile is unknown, so correct that, or choose a cluster with --bootstrap";

/// As Java's Properties.load() reads it. `special` are the characters that need a backslash.
std::string escaped_property(std::string_view text, std::string_view special) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (static_cast<unsigned char>(c) < ' ' || (c == ' ' && (at == 0 || at + 1 == text.size()))) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
      continue;
    }
    if (c == '\\' || special.contains(c)) out += '\\';
    out += c;
  }
  return out;
}

Result<> naming_file(const Result<>& done, std::string_view doing, const std::string& path) {
  if (done) return done;
  return invalid(fmt::format("cannot {} {}: {}", doing, path, done.error().message()));
}

}  // namespace

std::string variable_of(const Session& session, std::string_view name) {
  for (const auto& [key, value] : session.environment) {
    if (key == name) return value;
  }
  return "";
}

std::string check_profile_name(const std::string& name) {
  constexpr std::size_t longest = 100;
  const auto is_legal = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  const bool is_good = !name.empty() && name.size() <= longest && name.front() != '.' &&
                       name.front() != '-' && std::ranges::all_of(name, is_legal);
  return is_good ? ""
                 : fmt::format(
                       "invalid profile name '{}': use up to {} letters, digits, '.', "
                       "'_' and '-'",
                       printable(name), longest);
}

Profiles::Profiles(Session& session) : session_(session) {
  const std::string config = variable_of(session, "XDG_CONFIG_HOME");
  const std::string home = variable_of(session, "HOME");
  if (!home.empty()) folder_ = home + "/.config/cairn/profiles";
  if (!config.empty()) folder_ = config + "/cairn/profiles";
}

std::string Profiles::file(std::string_view name) const {
  return fmt::format("{}/{}{}", folder_, name, profile_suffix);
}

Task<Result<std::vector<std::string>>> Profiles::names() {
  std::vector<std::string> names;
  if (folder_.empty()) co_return names;
  const auto entries = co_await session_.disk.list(folder_);
  if (!entries && runtime::is_not_found(entries.error())) co_return names;
  if (!entries)
    co_return invalid(fmt::format("cannot read {}: {}", folder_, entries.error().message()));
  for (const runtime::DirectoryEntry& entry : *entries) {
    if (!entry.name.ends_with(profile_suffix)) continue;
    std::string name = entry.name.substr(0, entry.name.size() - profile_suffix.size());
    if (check_profile_name(name).empty()) names.push_back(std::move(name));
  }
  co_return names;
}

Task<Result<std::string>> Profiles::existing_file(std::string name) {
  CO_TRY(const auto all, co_await names());
  if (std::ranges::count(all, name) > 0) co_return file(name);
  if (all.empty()) {
    co_return invalid(fmt::format("there is no profile '{}': create it with `cairn profile set`",
                                  printable(name)));
  }
  co_return invalid(fmt::format("there is no profile '{}': the profiles are {}", printable(name),
                                fmt::join(all, ", ")));
}

Task<Result<>> Profiles::save(std::string name, kafka::Properties properties) {
  if (folder_.empty()) co_return invalid("profiles need a folder: set HOME or XDG_CONFIG_HOME");
  std::string text;
  for (const auto& [key, value] : properties)
    text += fmt::format("{}={}\n", escaped_property(key, " :=#!"), escaped_property(value, ""));
  // The old profile stays whole until the new one is.
  const std::string path = file(name);
  const std::string temporary = fmt::format("{}.{:x}.tmp", path, session_.shard.random()());
  Result<> done = co_await session_.disk.create_directory(folder_);
  if (done) done = co_await write_secret_file(session_.disk, temporary, std::move(text));
  if (done) done = co_await session_.disk.rename(temporary, path);
  if (!done) static_cast<void>(co_await session_.disk.remove(temporary));
  co_return naming_file(done, "write", path);
}

Task<Result<>> Profiles::remove(std::string name) {
  CO_TRY(const std::string path, co_await existing_file(name));
  const Result<std::string> chosen = co_await current();
  if (chosen && *chosen == name) {
    CO_TRY(co_await set_current(""));
  }
  const Result<> removed = co_await session_.disk.remove(path);
  co_return naming_file(removed, "delete", path);
}

/// Another user's home folder may be closed, as after `su`, and then has no profiles. Once its
/// .config is visible, a choice that cannot be read must not send a command to another cluster.
Task<Result<std::string>> Profiles::current() {
  if (folder_.empty()) co_return "";
  const auto entries = co_await session_.disk.list(folder_);
  if (!entries && runtime::is_not_found(entries.error())) co_return "";
  if (!entries) {
    const auto parent =
        co_await session_.disk.stat(runtime::parent_directory(runtime::parent_directory(folder_)));
    if (!parent || !parent->exists || !parent->is_directory) co_return "";
    co_return invalid(fmt::format("cannot read {}: {}{}", folder_, entries.error().message(),
                                  unknown_profile_remedy));
  }
  if (std::ranges::count(*entries, "current", &runtime::DirectoryEntry::name) == 0) co_return "";
  const Result<std::string> content = co_await read_text_file(session_, current_file());
  if (!content) co_return invalid(content.error().message() + std::string(unknown_profile_remedy));
  if (text::trim(*content).empty())
    co_return invalid(fmt::format("{} is empty{}", current_file(), unknown_profile_remedy));
  co_return std::string(text::trim(*content));
}

Task<Result<>> Profiles::set_current(std::string name) {
  if (folder_.empty()) co_return Result<>();
  Result<> done;
  if (name.empty()) {
    done = co_await session_.disk.remove(current_file());
    if (!done && runtime::is_not_found(done.error())) done = {};
  } else {
    done = co_await runtime::replace_file(session_.disk, current_file(), to_bytes(name + "\n"));
  }
  co_return naming_file(done, "write", current_file());
}

}  // namespace cairn::cli
