// SPDX-License-Identifier: Apache-2.0
#include "transactions.hpp"

namespace cairn::cli {

runtime::Task<Result<>> Transactions::make_room() {
  if (!are_used_) co_return Result<>{};
  if (is_open_ && size_ > 0 && records_ == size_) {
    CO_TRY(co_await commit());
  }
  if (!is_open_) {
    CO_TRY(co_await producer_.begin());
    is_open_ = true;
    records_ = 0;
  }
  records_++;
  co_return Result<>{};
}

runtime::Task<Result<>> Transactions::end(Result<> so_far) {
  if (!is_open_) co_return Result<>{};
  if (so_far) co_return co_await commit();
  is_open_ = false;
  aborted_ = records_;
  static_cast<void>(co_await producer_.abort());
  co_return so_far;
}

runtime::Task<Result<>> Transactions::commit() {
  const auto committed = co_await producer_.commit();
  is_open_ = false;
  if (committed) co_return committed;
  aborted_ = records_;
  may_be_committed_ = producer_.remedy() == client::Remedy::retry;
  // If the outcome is unknown, do not abort: closing the producer retries the commit once more.
  if (producer_.remedy() == client::Remedy::abort) static_cast<void>(co_await producer_.abort());
  co_return committed;
}

}  // namespace cairn::cli
