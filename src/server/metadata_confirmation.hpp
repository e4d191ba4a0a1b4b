// SPDX-License-Identifier: Apache-2.0
// Confirms that a data shard has applied all committed metadata, before it deletes records by a
// topic's settings. Invariant: a result is reused for at most five seconds. Owner: DataSide.
#pragma once

#include <cairn/controller/controller.hpp>

namespace cairn::server {

class MetadataConfirmation {
 public:
  MetadataConfirmation(runtime::Shard& shard, controller::Controller& controller)
      : shard_(shard), controller_(controller) {}

  /// False if no active controller has responded in time.
  runtime::Task<bool> confirm();

 private:
  runtime::Shard& shard_;
  controller::Controller& controller_;
  Instant valid_until_ = Instant::min();
  bool is_current_ = true;
};

}  // namespace cairn::server
