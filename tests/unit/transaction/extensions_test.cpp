// SPDX-License-Identifier: Apache-2.0
// Pins EXTENSIONS.md. Released nodes read and write these literals, so they must not change.
#include <cairn/transaction/transaction.hpp>

#include "tests/unit/protocol/frozen_bytes.hpp"

namespace cairn::transaction {
namespace {

TEST(Extensions, the_previous_producer_epoch_is_a_tag_of_the_transaction_log) {
  using protocol::frozen::bytes_of;
  constexpr std::string_view value =
      "0001 0000000000000005 0103 0000ea60 00 00 00000000000003e8 ffffffffffffffff"
      "01 904e 02 0102";  // tag 10000
  const Transaction transaction{.producer = {ProducerId(5), ProducerEpoch(259)},
                                .epoch_before = ProducerEpoch(258),
                                .timeout = Milliseconds(60'000),
                                .state = State::empty,
                                .updated = 1'000,
                                .started = never};
  protocol::frozen::expect_bytes(to_record("abc", transaction, 2).value.value(), value);

  const auto stored = parse_record(bytes_of("0000 0003 616263"), bytes_of(value));
  ASSERT_TRUE(stored && *stored && (*stored)->transaction);
  EXPECT_EQ((*stored)->transaction->epoch_before, ProducerEpoch(258));
}

}  // namespace
}  // namespace cairn::transaction
