// SPDX-License-Identifier: Apache-2.0
// An immutable list of logs for housekeeping. Iteration prefetches the next logs, because an idle
// log is not in the CPU cache. Invariant: the list never changes, so work that suspends between two
// logs can resume in place; logs that were removed meanwhile are still listed.
#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <vector>

#include <cairn/storage/partition_log.hpp>

namespace cairn::storage {

class LogRow {
 public:
  using Logs = std::vector<std::shared_ptr<PartitionLog>>;

  LogRow() = default;
  explicit LogRow(Logs logs) : logs_(std::make_shared<const Logs>(std::move(logs))) {}

  class Iterator {
   public:
    Iterator(const Logs& logs, std::size_t at) : logs_(&logs), at_(at) {}
    const std::shared_ptr<PartitionLog>& operator*() const { return (*logs_)[at_]; }
    Iterator& operator++() {
      constexpr std::size_t ahead = 8;
      ++at_;
      if (at_ + ahead < logs_->size()) (*logs_)[at_ + ahead]->prefetch();
      return *this;
    }
    bool operator==(const Iterator&) const = default;

   private:
    const Logs* logs_;
    std::size_t at_;
  };
  Iterator begin() const { return {*logs_, 0}; }
  Iterator end() const { return {*logs_, logs_->size()}; }
  std::size_t size() const { return logs_->size(); }
  const std::shared_ptr<PartitionLog>& operator[](std::size_t at) const { return (*logs_)[at]; }

 private:
  std::shared_ptr<const Logs> logs_ = std::make_shared<const Logs>();
};

}  // namespace cairn::storage
