// SPDX-License-Identifier: Apache-2.0
// Puts the records that a command sends into transactions of so many, if it is told to use any.
// Owner: the command, beside its producer.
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

  /// To call before each record: begins a transaction if need be, once the last one is full and
  /// committed.
  runtime::Task<Result<>> make_room();
  /// Commits what is open, or aborts it: where that fails, or if `so_far` something has failed.
  runtime::Task<Result<>> end(Result<> so_far);

  /// How many records were sent in vain, as far as is known.
  std::uint64_t not_committed() const { return is_open_ ? records_ : aborted_; }

 private:
  runtime::Task<Result<>> commit();

  client::Producer& producer_;
  bool are_used_;
  std::uint64_t size_;  // 0: no limit
  std::uint64_t records_ = 0;
  bool is_open_ = false;
  std::uint64_t aborted_ = 0;
};

}  // namespace cairn::cli
