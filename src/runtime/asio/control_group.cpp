// SPDX-License-Identifier: Apache-2.0
#include "control_group.hpp"

#include <algorithm>
#include <vector>

#include <cairn/base/text.hpp>

namespace cairn::runtime::asio {

namespace {

/// Finds the limit that a directory of a group sets.
using LimitIn = std::function<std::optional<std::uint64_t>(const std::string& directory)>;

struct Controller {
  std::string_view name;
  LimitIn second, first;  // for cgroup v2 and v1
};

/// "max" and "-1" mean no limit.
std::optional<std::uint64_t> read_number(std::string_view text) {
  const auto number = text::leading_number<std::uint64_t>(text);
  return number > 0u ? number : std::nullopt;
}

std::optional<std::uint64_t> in_thousandths(std::optional<std::uint64_t> quota,
                                            std::optional<std::uint64_t> period) {
  if (!quota || !period) return std::nullopt;
  return *quota * 1000 / *period;
}

std::optional<std::uint64_t> least_on_the_way_up(const std::vector<std::string>& mounts,
                                                 std::string group, const LimitIn& limit_in) {
  std::optional<std::uint64_t> least;
  for (;;) {
    while (group.ends_with('/')) group.pop_back();
    for (const std::string& mount : mounts) {
      const auto limit = limit_in(mount + group + "/");
      if (limit) least = std::min(least.value_or(*limit), *limit);
    }
    if (group.empty()) return least;
    group.erase(std::min(group.rfind('/'), group.size()));
  }
}

/// Whether a list of controllers, such as "cpu,cpuacct", contains `one`.
bool names(std::string_view controllers, std::string_view one) {
  return ("," + std::string(controllers) + ",").contains("," + std::string(one) + ",");
}

std::optional<std::uint64_t> least_limit(std::string_view membership,
                                         const Controller& controller) {
  std::optional<std::uint64_t> least;
  while (!membership.empty()) {  // "ID:CONTROLLERS:GROUP", the controllers empty in version 2
    const auto end = std::min(membership.find('\n'), membership.size());
    const std::string_view line = membership.substr(0, end);
    membership.remove_prefix(std::min(end + 1, membership.size()));
    const auto colon = line.find(':');
    const auto second_colon = colon == line.npos ? line.npos : line.find(':', colon + 1);
    if (second_colon == line.npos) continue;
    const std::string_view controllers = line.substr(colon + 1, second_colon - colon - 1);
    if (!controllers.empty() && !names(controllers, controller.name)) continue;
    const std::string group(line.substr(second_colon + 1));
    // If both versions are in use, version 2 is mounted in a subdirectory.
    const std::string root = "/sys/fs/cgroup";
    const auto limit =
        controllers.empty()
            ? least_on_the_way_up({root, root + "/unified"}, group, controller.second)
            : least_on_the_way_up({root + "/" + std::string(controller.name)}, group,
                                  controller.first);
    if (limit) least = std::min(least.value_or(*limit), *limit);
  }
  return least;
}

}  // namespace

std::optional<std::uint64_t> memory_limit(std::string_view membership, const ReadText& read) {
  const auto number_in = [&](const char* file) {
    return [&read, file](const std::string& directory) {
      return read_number(read(directory + file).value_or(""));
    };
  };
  return least_limit(membership, {.name = "memory",
                                  .second = number_in("memory.max"),
                                  .first = number_in("memory.limit_in_bytes")});
}

std::optional<std::uint64_t> processor_limit(std::string_view membership, const ReadText& read) {
  const auto second = [&](const std::string& directory) {
    const std::string both = read(directory + "cpu.max").value_or("");  // "QUOTA PERIOD"
    const auto space = std::min(both.find(' '), both.size());
    const std::string_view period = std::string_view(both).substr(std::min(space + 1, both.size()));
    return in_thousandths(read_number(both), read_number(period));
  };
  const auto first = [&](const std::string& directory) {
    return in_thousandths(read_number(read(directory + "cpu.cfs_quota_us").value_or("")),
                          read_number(read(directory + "cpu.cfs_period_us").value_or("")));
  };
  return least_limit(membership, {.name = "cpu", .second = second, .first = first});
}

}  // namespace cairn::runtime::asio
