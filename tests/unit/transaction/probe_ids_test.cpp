// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/machine/placement.hpp>
#include <cairn/transaction/probe_ids.hpp>

namespace cairn::transaction::probe_ids_test {

TEST(ProbeIds, reach_every_partition_for_any_count) {
  for (const std::int32_t count : {0, 1, 31, 50, 961, 10'000}) {
    const std::vector<std::string> ids = probe_ids(count);
    ASSERT_EQ(std::ssize(ids), count);
    PartitionIndex expected(0);
    for (const std::string& id : ids) {
      ASSERT_EQ(machine::partition_for(id, count), expected) << count;
      expected = PartitionIndex(expected.value() + 1);
    }
  }
}

}  // namespace cairn::transaction::probe_ids_test
