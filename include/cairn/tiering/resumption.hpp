// SPDX-License-Identifier: Apache-2.0
// Where a partition continues if its leader has an empty log, although segments were uploaded.
// Invariant: no offset of a readable segment in the latest history is used again. Pure.
#pragma once

#include <optional>

#include <cairn/tiering/catalog.hpp>

namespace cairn::tiering {

struct Resumption {
  Offset log_start{0}, log_end{0};  // both 0: nothing was uploaded
  log::EpochCache epochs = {};
  /// The segment that ends at log_end. None if all records are deleted.
  std::optional<RemoteSegment> last = {};
};

Resumption resumption(const Catalog& catalog);

}  // namespace cairn::tiering
