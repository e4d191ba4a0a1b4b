// SPDX-License-Identifier: Apache-2.0
#include "backends.hpp"

namespace cairn::runtime {
namespace replace_file_test {

template <class Backend>
class ReplaceFile : public ::testing::Test {};
TYPED_TEST_SUITE(ReplaceFile, testing::Backends, testing::BackendNames);

Task<> replace_beside_a_leftover(testing::Seams& s) {
  const std::string path = s.directory + "/f", temporary = path + ".tmp";
  EXPECT_TRUE(co_await write_file(s.disk, temporary, to_bytes("old"), Durability::synced));
  const auto leftover = co_await s.disk.open(temporary, OpenMode::read);
  EXPECT_TRUE(co_await replace_file(s.disk, path, to_bytes("new"), Durability::written));
  EXPECT_EQ(co_await read_file(s.disk, path), to_bytes("new"));
  Bytes content(3);
  EXPECT_TRUE(co_await (*leftover)->read_at(0, content));
  EXPECT_EQ(content, to_bytes("old")) << "a power loss could give the new name this file's content";
}
TYPED_TEST(ReplaceFile, an_unflushed_replacement_does_not_reuse_a_leftover_file) {
  TypeParam::run(replace_beside_a_leftover);
}

}  // namespace replace_file_test
}  // namespace cairn::runtime
