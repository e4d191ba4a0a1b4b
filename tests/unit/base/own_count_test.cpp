// SPDX-License-Identifier: Apache-2.0
#include <vector>

#include <gtest/gtest.h>

#include <cairn/base/own_count.hpp>

namespace cairn {

TEST(OwnCount, copies_leave_the_shared_count_alone) {
  const auto shared = std::make_shared<const int>(7);
  const std::vector copies(10, with_own_count(shared));
  EXPECT_EQ(copies.back(), shared);
  EXPECT_EQ(shared.use_count(), 2);
}

TEST(OwnCount, keeps_the_object_until_its_last_copy_ends) {
  auto shared = std::make_shared<const int>(7);
  const std::weak_ptr<const int> object = shared;
  auto own = with_own_count(std::move(shared));
  EXPECT_FALSE(object.expired());
  own.reset();
  EXPECT_TRUE(object.expired());
}

}  // namespace cairn
