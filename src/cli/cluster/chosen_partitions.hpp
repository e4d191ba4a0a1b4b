// SPDX-License-Identifier: Apache-2.0
// What `cairn consume` reads without a group: the partitions its arguments name, and where it
// begins in each. Owner: the command.
#pragma once

#include <re2/re2.h>

#include <cairn/client/consumer.hpp>

#include "records/consume_arguments.hpp"

namespace cairn::cli {

class ChosenPartitions {
 public:
  /// They outlive it.
  ChosenPartitions(client::Consumer& consumer, const ConsumeArguments& arguments,
                   const ConsumePlan& plan)
      : consumer_(consumer), arguments_(arguments), plan_(plan), pattern_(plan.pattern) {}

  /// Those there are; none only where others may come.
  runtime::Task<Result<client::Partitions>> choose();
  /// Fails if a topic, or every match of the pattern, has not appeared.
  Result<> check_found();
  /// Seeks in these, which the consumer has been assigned.
  runtime::Task<Result<>> begin(client::Partitions partitions);
  /// Assigns those that metadata has come to know.
  void take_in_new();
  bool is_of_group() const { return !arguments_.group.empty(); }
  /// The first choice was the only one.
  bool is_fixed() const { return !is_of_group() && arguments_.exit_at_end; }
  /// Of a failure, where it takes more than a literal.
  const std::string& why() const { return why_; }

 private:
  client::Partitions known();
  runtime::Task<Result<>> begin_at_offset(client::Partitions partitions);

  client::Consumer& consumer_;
  const ConsumeArguments& arguments_;
  const ConsumePlan& plan_;
  re2::RE2 pattern_;
  std::uint64_t chosen_by_ = 0;  // the version of the metadata
  std::string why_;
};

}  // namespace cairn::cli
