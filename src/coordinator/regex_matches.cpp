// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/base/required.hpp>
#include <cairn/coordinator/regex_matches.hpp>

namespace cairn::coordinator {
namespace {

/// Groups match their expressions again every ten minutes by default.
constexpr Duration kept_for_group = std::chrono::minutes(15);
/// The heartbeat that has waited may still be rejected.
constexpr Duration kept_for_request = std::chrono::seconds(2);

/// Of the escape sequence, character class or single character at the front.
std::size_t atom_size(std::string_view rest) {
  if (rest.starts_with("\\Q")) return std::min(rest.find("\\E"), rest.size() - 2) + 2;
  if (rest.starts_with('\\')) return std::min<std::size_t>(2, rest.size());
  if (!rest.starts_with('[')) return 1;
  std::size_t at = rest.starts_with("[^") ? 2 : 1;
  for (bool is_first = true; at < rest.size() && (is_first || rest[at] != ']'); is_first = false) {
    const std::size_t named = rest.substr(at).starts_with("[:") ? rest.find(":]", at) : rest.npos;
    at = named != rest.npos ? named + 2 : at + (rest[at] == '\\' ? 2 : 1);
  }
  return std::min(at + 1, rest.size());
}

/// Replaces a counted repetition of the group at the end of `out` by copies of the group.
void unroll_repetition(std::string& out, std::size_t group_start, re2::StringPiece& rest) {
  constexpr std::size_t most_copies = 1'000, longest_result = 100'000;
  static const re2::RE2 counted(R"(\{(\d{1,4})(,?)(\d{0,4})\}\??)");
  std::size_t least = 0;
  std::string comma, limit;
  re2::StringPiece after = rest;
  if (!re2::RE2::Consume(&after, counted, &least, &comma, &limit)) return;
  const std::string group = out.substr(group_start);
  const std::size_t most = limit.empty() ? least : std::stoul(limit);
  const bool is_feasible =
      least <= most && most <= most_copies && out.size() + most * group.size() < longest_result;
  if (!group.contains('{') || !is_feasible) return;
  out.resize(group_start);
  out += "(?:";
  for (std::size_t copy = 0; copy < most; ++copy) out += copy < least ? group : group + '?';
  if (!comma.empty() && limit.empty()) out += group + '*';
  out += ')';
  rest = after;
}

/// Adds the matches among the topics that `after` has and `before` lacks, and removes the others.
Result<> match_changes(const std::string& regex, const RegexMatches::Names& before,
                       const RegexMatches::Names& after, std::vector<std::string>& topics) {
  std::optional<re2::RE2> compiled(std::in_place, regex, re2::RE2::Quiet);
  const std::string error = compiled->error();
  if (!compiled->ok()) compiled.emplace(in_re2_syntax(regex), re2::RE2::Quiet);
  if (!compiled->ok()) {
    return fail(ErrorCode::invalid_regular_expression, "the regular expression is invalid",
                fmt::format("The subscription `{:.200}` is not a valid RE2 expression: {:.200}.",
                            regex, error));
  }
  std::erase_if(topics, [&after](const std::string& name) { return !after.contains(name); });
  std::vector<std::string> found, all;
  RegexMatches::Names::difference(before, after, [&](const auto* old, const auto* added) {
    if (!old && re2::RE2::FullMatch(added->first, *compiled)) found.push_back(added->first);
  });
  std::ranges::merge(topics, found, std::back_inserter(all));
  topics = std::move(all);
  return {};
}

}  // namespace

std::string in_re2_syntax(std::string_view regex) {
  static const re2::RE2 named_group(R"(\(\?P?<\w+>)");
  std::string out;
  std::vector<std::size_t> open_groups;
  for (re2::StringPiece rest(regex.data(), regex.size()); !rest.empty();) {
    const char first = rest[0];
    if (first == '(') open_groups.push_back(out.size());
    if (re2::RE2::Consume(&rest, named_group)) {
      out += "(?:";
      continue;
    }
    const std::size_t size = atom_size({rest.data(), rest.size()});
    out.append(rest.data(), size);
    rest.remove_prefix(size);
    if (first != ')' || open_groups.empty()) continue;
    unroll_repetition(out, open_groups.back(), rest);
    open_groups.pop_back();
  }
  return out;
}

runtime::Task<> RegexMatches::run() {
  // Each round goes on after the previous expression, so that none is left out under steady change.
  std::string previous;
  while (!co_await runtime::cancelled()) {
    const auto is_due = [this](const auto& one) { return is_outdated(one.second, topics_offset_); };
    auto next = std::find_if(entries_.upper_bound(previous), entries_.end(), is_due);
    if (next == entries_.end()) {
      std::erase_if(entries_, [now = clock_.now()](const auto& one) {
        return one.second.waiters == 0 && one.second.kept_until < now;
      });
      next = std::ranges::find_if(entries_, is_due);
    }
    if (next == entries_.end()) {
      co_await changed_.wait();
      continue;
    }
    previous = next->first;
    co_await update(previous, next->second);
    matched_.set();
  }
  has_ended_ = true;
  matched_.set();
}

bool RegexMatches::is_outdated(const Entry& entry, std::int64_t topics_offset) const {
  return !entry.match || (*entry.match && (*entry.match)->topics_offset < topics_offset);
}

runtime::Task<> RegexMatches::update(const std::string& regex, Entry& entry) {
  const Names before = entry.names, after = names_;
  group::RegexMatch match = entry.match ? **entry.match : group::RegexMatch();
  match.topics_offset = topics_offset_;
  Result<> matched;
  co_await disk_.compute_for(runtime::Work::request,
                             [&] { matched = match_changes(regex, before, after, match.topics); });
  entry.names = after;
  if (matched) {
    entry.match = std::move(match);
  } else {
    entry.match = std::unexpected(matched.error());
  }
}

void RegexMatches::set_topics(Names names, std::int64_t topics_offset) {
  names_ = std::move(names);
  topics_offset_ = topics_offset;
  if (!entries_.empty()) changed_.set();
}

RegexMatches::Entry& RegexMatches::use(const std::string& regex, Duration kept_for) {
  Entry& entry = entries_[regex];
  entry.kept_until = std::max(entry.kept_until, clock_.now() + kept_for);
  if (!entry.match) changed_.set();
  return entry;
}

const Result<group::RegexMatch>* RegexMatches::find(const std::string& regex) {
  const auto known = entries_.find(regex);
  const bool is_invalid =
      known != entries_.end() && known->second.match && !required(known->second.match);
  const Entry& entry = use(regex, is_invalid ? kept_for_request : kept_for_group);
  return entry.match ? &*entry.match : nullptr;
}

runtime::Task<> RegexMatches::wait_for(std::string regex) {
  Entry& entry = use(regex, kept_for_request);
  const std::int64_t wanted = topics_offset_;
  ++entry.waiters;
  for (bool waits = true; waits && !has_ended_ && is_outdated(entry, wanted);) {
    waits = co_await matched_.wait();
  }
  --entry.waiters;
  use(regex, kept_for_request);
}

}  // namespace cairn::coordinator
