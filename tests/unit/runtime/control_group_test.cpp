// SPDX-License-Identifier: Apache-2.0
#include "src/runtime/asio/control_group.hpp"

#include <map>

#include <gtest/gtest.h>

namespace cairn::runtime::asio {
namespace {

constexpr std::uint64_t gib = 1ULL << 30;
const std::string root = "/sys/fs/cgroup";

using Files = std::map<std::string, std::string>;

ReadText reader_of(const Files& files) {
  return [&files](const std::string& path) -> std::optional<std::string> {
    const auto at = files.find(path);
    return at == files.end() ? std::nullopt : std::optional(at->second);
  };
}

std::optional<std::uint64_t> limit(std::string_view membership, const Files& files) {
  return memory_limit(membership, reader_of(files));
}

TEST(MemoryLimit, of_a_service_is_that_of_its_own_group) {
  EXPECT_EQ(limit("0::/system.slice/cairn.service\n",
                  {{root + "/system.slice/cairn.service/memory.max", "2147483648\n"},
                   {root + "/system.slice/memory.max", "max\n"}}),
            2 * gib);
}

TEST(MemoryLimit, is_the_least_of_all_groups_above) {
  EXPECT_EQ(limit("0::/pods/a/b\n", {{root + "/pods/a/b/memory.max", "max\n"},
                                     {root + "/pods/a/memory.max", "3221225472\n"},
                                     {root + "/pods/memory.max", "8589934592\n"}}),
            3 * gib);
}

TEST(MemoryLimit, of_a_container_is_at_the_top_of_what_it_sees) {
  EXPECT_EQ(limit("0::/\n", {{root + "/memory.max", "1073741824\n"}}), gib);
  EXPECT_EQ(limit("0::/../../docker/4f\n", {{root + "/memory.max", "1073741824\n"}}), gib);
}

TEST(MemoryLimit, is_known_of_version_1) {
  const std::string membership = "12:cpu,cpuacct:/docker/4f\n5:memory:/docker/4f\n0::/docker/4f\n";
  const std::string file = root + "/memory/docker/4f/memory.limit_in_bytes";
  EXPECT_EQ(limit(membership, {{file, "1073741824\n"}}), gib);
  EXPECT_EQ(limit(membership, {{root + "/memory/memory.limit_in_bytes", "1073741824\n"}}), gib);
}

TEST(MemoryLimit, is_none_when_unset) {
  EXPECT_EQ(limit("0::/a\n", {{root + "/a/memory.max", "max\n"}}), std::nullopt);
  EXPECT_EQ(limit("", {}), std::nullopt);
  EXPECT_EQ(limit("nonsense\n1:2", {}), std::nullopt);
}

std::optional<std::uint64_t> processors(std::string_view membership, const Files& files) {
  return processor_limit(membership, reader_of(files));
}

TEST(ProcessorLimit, is_the_least_quota_on_the_way_up) {
  EXPECT_EQ(processors("0::/pods/a\n", {{root + "/pods/a/cpu.max", "max 100000\n"},
                                        {root + "/pods/cpu.max", "250000 100000\n"}}),
            2500);
  EXPECT_EQ(processors("0::/\n", {{root + "/cpu.max", "50000 100000\n"}}), 500);
}

TEST(ProcessorLimit, is_known_of_version_1) {
  const std::string group = root + "/cpu/docker/4f";
  const std::string membership = "12:cpu,cpuacct:/docker/4f\n";
  EXPECT_EQ(processors(membership, {{group + "/cpu.cfs_quota_us", "400000\n"},
                                    {group + "/cpu.cfs_period_us", "100000\n"}}),
            4000);
  EXPECT_EQ(processors(membership, {{group + "/cpu.cfs_quota_us", "-1\n"},
                                    {group + "/cpu.cfs_period_us", "100000\n"}}),
            std::nullopt);
}

TEST(ProcessorLimit, is_none_where_the_file_says_nothing) {
  EXPECT_EQ(processors("0::/\n", {{root + "/cpu.max", "max 100000\n"}}), std::nullopt);
  EXPECT_EQ(processors("0::/\n", {{root + "/cpu.max", "100000"}}), std::nullopt);
  EXPECT_EQ(processors("0::/\n", {}), std::nullopt);
}

}  // namespace
}  // namespace cairn::runtime::asio
