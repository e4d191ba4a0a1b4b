// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <cairn/tiering/resumption.hpp>

namespace cairn::tiering {
namespace {

const RemoteSegment* latest_segment(const Catalog& catalog) {
  const RemoteSegment* latest = nullptr;
  for (const RemoteSegment& one : catalog.segments()) {
    if (!one.is_readable() || one.next <= catalog.deleted_end()) continue;
    if (latest == nullptr || ends_later(one, *latest)) latest = &one;
  }
  return latest;
}

log::EpochCache uploaded_epochs(const Catalog& catalog) {
  std::map<Epoch, Offset> starts;
  for (const RemoteSegment& one : catalog.segments()) {
    if (!one.is_readable()) continue;
    for (const log::EpochEntry& entry : one.epochs()) {
      Offset& start = starts.try_emplace(entry.epoch, entry.start_offset).first->second;
      start = std::min(start, entry.start_offset);
    }
  }
  log::EpochCache epochs;
  for (const auto& [epoch, start] : starts) epochs.assign(epoch, start);
  return epochs;
}

}  // namespace

Resumption resumption(const Catalog& catalog) {
  const Offset start = catalog.deleted_end();
  const RemoteSegment* const last = latest_segment(catalog);
  if (last == nullptr) return {.log_start = start, .log_end = start};
  return {
      .log_start = start, .log_end = last->next, .epochs = uploaded_epochs(catalog), .last = *last};
}

}  // namespace cairn::tiering
