// SPDX-License-Identifier: Apache-2.0
// The oracle finds each kind of violation, and its excuses reach no further than they say.
#include "oracle.hpp"

#include <gmock/gmock.h>

namespace cairn::sweeps::oracle_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const TopicPartition partition{"topic", PartitionIndex(0)};

/// Records at offsets 0 to 2, and one of an aborted transaction at offset 3, are all served.
class Oracle : public ::testing::Test {
 protected:
  Oracle() {
    for (std::int64_t i = 0; i < 4; ++i) {
      const std::string name = std::to_string(i);
      const bool aborts = i == 3;
      ledger.records.push_back({partition, name, name,
                                aborts ? Visibility::hidden : Visibility::visible, true,
                                Offset(i)});
      readout.records.push_back(
          {partition, Offset(i), name, name, aborts ? Isolated::aborted : Isolated::committed});
    }
    excuses.records = ledger.records.size();
  }
  void lose(std::int64_t offset) {
    std::erase_if(readout.records,
                  [offset](const ServedRecord& one) { return one.offset == Offset(offset); });
  }
  Problems wrong() const { return judge(ledger, readout, excuses).wrong; }
  Problems missing() const { return judge(ledger, readout, excuses).missing; }

  Ledger ledger;
  Readout readout;
  Excuses excuses;
};

TEST_F(Oracle, accepts_what_was_acknowledged) {
  EXPECT_THAT(wrong(), IsEmpty());
  EXPECT_THAT(missing(), IsEmpty());
}

TEST_F(Oracle, finds_changed_moved_repeated_and_aborted_records) {
  readout.records.push_back(readout.records[2]);
  readout.records[0].value = "other";
  readout.records[1].offset = Offset(7);
  readout.records[3].state = Isolated::committed;
  EXPECT_THAT(wrong(), ElementsAre(HasSubstr("never sent"), HasSubstr("acknowledged at offset 1"),
                                   HasSubstr("as committed"), HasSubstr("duplicate")));
}

TEST_F(Oracle, finds_a_deleted_record_and_a_lost_group_offset) {
  ledger.log_starts[partition] = {Offset(1), Offset(1)};
  ledger.group_offset = {Offset(2), Offset(2)};
  readout.group_offset = Offset(1);
  EXPECT_THAT(wrong(), ElementsAre(HasSubstr("was deleted")));
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("group's offset")));
}

TEST_F(Oracle, a_report_excuses_no_record_that_has_a_copy) {
  lose(1);
  excuses.destroyed[partition] = {Offset(0)};
  excuses.reported = {partition};
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("is missing")));
}

TEST_F(Oracle, a_destroyed_record_must_be_reported_if_the_disk_shows_its_loss) {
  lose(1);
  excuses.destroyed[partition] = {Offset(1)};
  excuses.unknown_from[partition] = Offset(2);
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("no error reports it")));
  excuses.unknown_from[partition] = Offset(1);
  EXPECT_THAT(missing(), IsEmpty());
  excuses.unknown_from.clear();
  excuses.reported = {partition};
  EXPECT_THAT(missing(), IsEmpty());
}

TEST_F(Oracle, a_saved_file_suffices_only_behind_a_destroyed_batch) {
  lose(1);
  excuses.saved[partition] = {Offset(1)};
  excuses.reported = {partition};
  excuses.destroyed[partition] = {Offset(2)};
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("only in a saved file")));
  excuses.destroyed[partition] = {Offset(0)};
  EXPECT_THAT(missing(), IsEmpty());
}

TEST_F(Oracle, only_the_loss_of_its_own_marker_changes_the_outcome_of_a_transaction) {
  readout.records[0].state = Isolated::aborted;
  readout.records[3].state = Isolated::committed;
  excuses.reported = {partition};
  excuses.destroyed[partition] = {Offset(5)};
  EXPECT_THAT(wrong(), ElementsAre(HasSubstr("as committed")));
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("as aborted")));
  excuses.destroyed[partition] = {Offset(1), Offset(4)};
  EXPECT_THAT(wrong(), IsEmpty());
  EXPECT_THAT(missing(), IsEmpty());
}

TEST_F(Oracle, only_a_later_record_that_may_be_committed_replaces_a_key) {
  lose(0);
  ledger.records[3].key = readout.records[2].key = "0";
  EXPECT_THAT(missing(), ElementsAre(HasSubstr("is missing")));
  ledger.records[1].key = readout.records[0].key = "0";
  EXPECT_THAT(missing(), IsEmpty());
}

}  // namespace cairn::sweeps::oracle_test
