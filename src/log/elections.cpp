// SPDX-License-Identifier: Apache-2.0
#include <cairn/base/mutant.hpp>
#include <cairn/log/elections.hpp>

namespace cairn::log {

TruncatedRecords classify_truncation(Offset first, Offset high_watermark, Elections elections) {
  if (first < high_watermark) return TruncatedRecords::committed;
  if (elections == Elections::clean || MUTANT("STRAY4")) return TruncatedRecords::uncommitted;
  return elections == Elections::unclean ? TruncatedRecords::possibly_committed
                                         : TruncatedRecords::unknown;
}

}  // namespace cairn::log
