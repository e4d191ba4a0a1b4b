// SPDX-License-Identifier: Apache-2.0
// Small appends of tasks that are ready at the same time share a write.
#include "stage.hpp"

namespace cairn::storage::testing {
namespace {

class Gathering : public ::testing::Test {
 protected:
  Gathering() {
    EXPECT_TRUE(stage_.open());
    stage_.machine().faults().fails = [this](std::string_view operation, const std::string& path) {
      writes_ += operation == "write" && path.ends_with(".log") ? 1 : 0;
      return false;
    };
  }

  /// How many writes it took.
  int append_at_once(std::size_t batches, std::size_t value_size) {
    writes_ = 0;
    std::vector<std::shared_ptr<std::optional<Result<Appended>>>> results;
    results.reserve(batches);
    for (std::size_t i = 0; i < batches; ++i) {
      results.push_back(stage_.start(Stage::append_owned(
          stage_.log(), make_batch({.value_size = value_size}), Epoch(0), record::Origin::client)));
    }
    for (const auto& result : results) {
      EXPECT_TRUE(stage_.world().run_until([&] { return result->has_value(); }));
      EXPECT_EQ((**result)->first_offset, Offset(appended_++));
    }
    return writes_;
  }

  Stage stage_;
  int writes_ = 0;
  std::int64_t appended_ = 0;
};

TEST_F(Gathering, begins_once_appends_have_come_together_and_ends_when_they_come_alone) {
  EXPECT_EQ(append_at_once(7, 20), 7);
  for (int i = 0; i < 40; ++i) append_at_once(7, 20);
  EXPECT_EQ(append_at_once(7, 20), 1);
  EXPECT_EQ(append_at_once(1, 20), 1);
  EXPECT_EQ(append_at_once(7, 20), 7);
}

TEST_F(Gathering, a_large_batch_waits_for_no_other) {
  for (int i = 0; i < 40; ++i) EXPECT_EQ(append_at_once(2, 10'000), 2);
}

}  // namespace
}  // namespace cairn::storage::testing
