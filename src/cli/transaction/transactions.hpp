// SPDX-License-Identifier: Apache-2.0
// Groups the records that a command sends into transactions of a fixed size, if --transactional-id
// is given. Owner: the command, beside its producer.
#pragma once

#include <cairn/client/producer.hpp>

#include "records/producer_arguments.hpp"

namespace cairn::cli {

class Transactions {
 public:
  Transactions(client::Producer& producer, const ProducerArguments& arguments)
      : producer_(producer),
        are_used_(arguments.transactional_id.has_value()),
        size_(arguments.records_per_transaction) {}

  /// Call before each record. Commits the open transaction if it is full, and begins one if needed.
  runtime::Task<Result<>> make_room();
  /// Commits the open transaction. Aborts it if the commit fails or `so_far` is an error.
  runtime::Task<Result<>> end(Result<> so_far);

  /// The number of records that were sent and are not known to be committed.
  std::uint64_t not_committed() const { return is_open_ ? records_ : aborted_; }
  /// The commit of those got no response.
  bool may_be_committed() const { return may_be_committed_; }

 private:
  runtime::Task<Result<>> commit();

  client::Producer& producer_;
  bool are_used_;
  std::uint64_t size_;  // 0: no limit
  std::uint64_t records_ = 0;
  bool is_open_ = false, may_be_committed_ = false;
  std::uint64_t aborted_ = 0;
};

}  // namespace cairn::cli
