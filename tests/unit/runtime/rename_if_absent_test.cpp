// SPDX-License-Identifier: Apache-2.0
#include <cerrno>
#include <thread>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "backends.hpp"

namespace cairn::runtime::rename_if_absent_test {

template <class Backend>
class ExclusiveRename : public ::testing::Test {};
TYPED_TEST_SUITE(ExclusiveRename, testing::Backends, testing::BackendNames);

Task<> rename_files(testing::Seams& s) {
  const std::string first = s.directory + "/first", second = s.directory + "/second";
  const std::string target = s.directory + "/target", lock = s.directory + "/lock";
  EXPECT_TRUE(co_await write_file(s.disk, first, Bytes(1), Durability::written));
  EXPECT_TRUE(co_await write_file(s.disk, second, Bytes(2), Durability::written));
  auto held = co_await s.disk.lock(lock);
  Result<> renamed = co_await s.disk.rename_if_absent(first, target, lock);
  EXPECT_TRUE(!renamed && is_locked(renamed.error()));
  held->reset();
  EXPECT_TRUE(co_await s.disk.rename_if_absent(first, target, lock));
  renamed = co_await s.disk.rename_if_absent(second, target, lock);
  EXPECT_TRUE(!renamed && is_already_there(renamed.error()));
  const Result<Bytes> content = co_await read_file(s.disk, target);
  EXPECT_EQ(content.value(), Bytes(1));
  renamed = co_await s.disk.rename_if_absent(first, s.directory + "/other", lock);
  EXPECT_TRUE(!renamed && is_not_found(renamed.error()));
}
TYPED_TEST(ExclusiveRename, replaces_no_file_and_respects_the_lock) {
  TypeParam::run(rename_files);
}

/// The system call fails in this thread and in those that it starts.
void reject(std::uint32_t call, std::uint32_t error) {
  sock_filter steps[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                         BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error),
                         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  const sock_fprog program{std::size(steps), steps};
  ASSERT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
  ASSERT_EQ(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program), 0);
}

TEST(ExclusiveRenameFallback, works_with_hard_links_as_on_nfs) {
  std::thread([] {
    reject(SYS_renameat2, EINVAL);
    testing::RealBackend::run(rename_files);
  }).join();
}

TEST(ExclusiveRenameFallback, works_without_hard_links) {
  std::thread([] {
    reject(SYS_renameat2, EINVAL);
    reject(SYS_linkat, EPERM);
    testing::RealBackend::run(rename_files);
  }).join();
}

}  // namespace cairn::runtime::rename_if_absent_test
