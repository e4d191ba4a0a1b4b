// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/tiering/ownership.hpp>

namespace cairn::tiering::ownership {
namespace {

/// A cluster of two brokers, whose first one has written the mark.
class StoreOwnership : public ::testing::Test {
 protected:
  StoreOwnership() {
    original.self = {.id = BrokerId(1), .site = Site{"birth", "inode", {"a:9092"}}};
    original.registered = {{BrokerId(1)}, {BrokerId(2), BrokerEpoch(1), {2, 2}}};
    original = restarted(original);
    take(original);
  }

  Claimant restarted(Claimant broker) {
    broker.self.incarnation = {1, ++starts};
    broker.registered[0].incarnation = broker.self.incarnation;
    broker.registered[0].epoch = BrokerEpoch(static_cast<std::int64_t>(starts));
    return broker;
  }
  Claimant restarted_at(Site site) {
    Claimant broker = restarted(original);
    broker.self.site = std::move(site);
    return broker;
  }
  void take(Claimant& broker) {
    ASSERT_TRUE(owns_store(mark, broker));
    broker.history = extended_history(broker);
    const Bytes written = encode_owner_mark(renewed_mark(mark.value_or(OwnerMark()), broker));
    mark = decode_owner_mark(written).value();
  }

  std::uint64_t starts = 0;
  std::optional<OwnerMark> mark;
  Claimant original;
};

TEST_F(StoreOwnership, survives_a_reboot_or_a_new_address) {
  EXPECT_TRUE(owns_store(mark, restarted_at({"birth", "other boot", {"b:1", "a:9092"}})));
  EXPECT_TRUE(owns_store(mark, restarted_at({"birth", "inode", {"b:9092"}})));
  EXPECT_TRUE(owns_store(mark, restarted_at({"", "", {"a:9092"}})));
}

TEST_F(StoreOwnership, of_an_unmarked_store_is_unknown_without_the_history_U32) {
  Claimant broker = restarted(original);
  broker.history = {};
  EXPECT_TRUE(check_unmarked_store(broker));
  broker.history_error = decode_owner_mark(Bytes(9)).error();
  EXPECT_FALSE(check_unmarked_store(broker));
}

TEST_F(StoreOwnership, is_unknown_after_a_restart_if_the_mark_has_vanished_REP1) {
  const auto after_restart = [this] {
    Claimant broker = restarted(original);
    broker.history = decode_owner_mark(encode_owner_mark(extended_history(original))).value();
    broker.marked_claim.reset();
    return broker;
  };
  EXPECT_FALSE(is_mark_lost(std::nullopt, after_restart()));  // the first write may have failed
  original.marked_claim = 0;
  Claimant broker = after_restart();
  EXPECT_TRUE(is_mark_lost(std::nullopt, broker));
  EXPECT_FALSE(is_mark_lost(mark, broker));
  broker.self.site = Site{.folder = "/another"};
  EXPECT_FALSE(is_mark_lost(std::nullopt, broker));
}

TEST_F(StoreOwnership, of_an_emptied_store_needs_a_claim_each_time) {
  original.marked_claim = 0;
  EXPECT_TRUE(is_mark_lost(std::nullopt, original));
  original.claim = 5;
  EXPECT_FALSE(is_mark_lost(std::nullopt, original));
  original.marked_claim = 5;
  EXPECT_TRUE(is_mark_lost(std::nullopt, original));
}

TEST_F(StoreOwnership, does_not_return_with_the_mark_of_a_new_broker_REP2) {
  const Claimant newcomer{.self = {.id = BrokerId(2), .site = Site()},
                          .registered = original.registered};
  const OwnerMark replacement = renewed_mark({}, newcomer);
  original.marked_claim = 0;
  EXPECT_FALSE(is_mark_lost(replacement, original));  // its write has raced with this broker's
  original.has_lost_mark = true;
  EXPECT_TRUE(is_mark_lost(replacement, original));
  EXPECT_FALSE(is_mark_lost(mark, original));
}

TEST_F(StoreOwnership, does_not_pass_to_copied_files_or_to_a_snapshot_elsewhere) {
  const std::array copies{restarted_at({"later", "inode", {"a:9092"}}),
                          restarted_at({"birth", "other device", {"b:9092"}})};
  for (const Claimant& copy : copies) {
    EXPECT_FALSE(owns_store(mark, copy));
    EXPECT_FALSE(owns_store(std::nullopt, copy));
  }
}

TEST_F(StoreOwnership, does_not_pass_to_a_snapshot_from_before_the_last_start) {
  const Claimant snapshot = restarted(original);
  original = restarted(original);
  take(original);
  EXPECT_FALSE(owns_store(mark, snapshot));
}

TEST_F(StoreOwnership, extends_to_the_brokers_that_an_owner_has_seen_register) {
  Claimant second{.self = {.id = BrokerId(2), .incarnation = {2, 2}, .site = Site()}};
  EXPECT_TRUE(owns_store(mark, second));
  second.self.incarnation = {2, 3};
  EXPECT_FALSE(owns_store(mark, second));
  original.registered[1] = {BrokerId(2), BrokerEpoch(9), {2, 3}};
  take(original);
  EXPECT_TRUE(owns_store(mark, second));
}

TEST_F(StoreOwnership, survives_a_restart_after_another_broker_has_replaced_the_mark) {
  Claimant second{.self = {.id = BrokerId(2), .incarnation = {2, 2}, .site = Site()},
                  .registered = original.registered};
  mark = renewed_mark({}, second);
  const Claimant snapshot = restarted(original);
  EXPECT_TRUE(owns_store(mark, snapshot));
  EXPECT_FALSE(owns_store(mark, restarted_at({"later", "inode", {"a:9092"}})));
  second.registered = restarted(original).registered;
  mark = renewed_mark(*mark, second);
  EXPECT_FALSE(owns_store(mark, snapshot));
}

TEST_F(StoreOwnership, moves_with_a_claim_and_not_to_a_copy_of_the_claimant) {
  Claimant copy = restarted_at({"later", "other", {"b:9092"}});
  copy.claim = 5;
  take(copy);
  EXPECT_FALSE(owns_store(mark, original));
  original.has_seen_other_owner = true;
  EXPECT_FALSE(owns_store(std::nullopt, original));
  copy = restarted(copy);
  EXPECT_TRUE(owns_store(mark, copy));
  copy.self.site = Site{"latest", "third", {"c:9092"}};
  EXPECT_FALSE(owns_store(mark, copy));
}

TEST_F(StoreOwnership, tells_a_missing_mount_from_an_emptied_or_another_folder) {
  original.self.site = Site{.addresses = {"a:9092"}, .folder = "/mnt/a/tiered", .mount = "/mnt/a"};
  take(original);
  const auto missing = [&](const char* folder, const char* mount) {
    const OwnerMark history = decode_owner_mark(encode_owner_mark(original.history)).value();
    return missing_mount(history, {.folder = folder, .mount = mount});
  };
  EXPECT_EQ(missing("/mnt/a/tiered", "/"), "/mnt/a");
  EXPECT_EQ(missing("/mnt/a/tiered", "/mnt/a"), std::nullopt);
  EXPECT_EQ(missing("/mnt/a/tiered", "/mnt/a/tiered"), std::nullopt);
  EXPECT_EQ(missing("/mnt/b", "/"), std::nullopt);
}

TEST_F(StoreOwnership, has_a_mark_in_which_every_flipped_bit_is_detected) {
  const Bytes intact = encode_owner_mark(mark.value_or(OwnerMark()));
  for (std::size_t i = 0; i < intact.size(); ++i) {
    Bytes corrupt = intact;
    corrupt[i] ^= std::byte{1};
    EXPECT_FALSE(decode_owner_mark(corrupt)) << i;
  }
}

}  // namespace
}  // namespace cairn::tiering::ownership
