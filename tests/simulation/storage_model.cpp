// SPDX-License-Identifier: Apache-2.0
#include "storage_model.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

namespace cairn::simulation {
namespace {

std::size_t place(Offset offset) { return static_cast<std::size_t>(offset.value()); }

const Found* batch_with(const Content& content, Offset offset) {
  const auto after = std::ranges::upper_bound(content.batches, offset, {}, &Found::base);
  if (after == content.batches.begin()) return nullptr;
  const Found& batch = *(after - 1);
  return offset <= batch.last ? &batch : nullptr;
}

}  // namespace

std::string LogModel::judge(const Asked& asked, Content content, Ending ending,
                            const RetentionBounds& retention) {
  name_emptied(content);
  std::string wrong = judge_shape(content);
  if (wrong.empty()) wrong = judge_start(asked, content, ending, retention);
  if (wrong.empty()) wrong = judge_appends(asked, content, ending);
  if (wrong.empty()) wrong = judge_batches(asked, content, ending);
  if (wrong.empty()) wrong = judge_cleaned(asked, content);
  if (!wrong.empty()) return wrong;
  believe(asked, content, ending);
  wrong = judge_producers(content);
  const auto decided = standings(ids_, attempts_, content.end);
  if (wrong.empty()) wrong = keys_.judge(ids_, decided, content, retention.now_ms);
  if (wrong.empty()) {
    const Offset forgotten = snapshot_lost_ ? keys_.cleaned_below() : Offset(0);
    wrong = judge_stable(ids_, attempts_, content, opened_end_, forgotten);
  }
  batches_ = std::move(content.batches);
  return wrong;
}

/// Batches of which only the header is left get the id of the one that stood there, if they are
/// like it.
void LogModel::name_emptied(Content& content) const {
  for (Found& batch : content.batches) {
    if (!batch.records.empty() || batch.last >= end()) continue;
    const std::uint64_t id = ids_[place(batch.base)];
    if (id == 0 || ids_[place(batch.last)] != id) continue;
    const Attempt& attempt = attempts_[id - 1];
    if (batch.last - batch.base + 1 == attempt.records && batch.producer == attempt.producer &&
        (batch.producer == no_producer ||
         batch.last_sequence == attempt.sequence + attempt.records - 1)) {
      batch.id = id;
    }
  }
}

/// The bounds of a log, and no hole in it but the cleaner's.
std::string LogModel::judge_shape(const Content& content) const {
  if (content.start > content.end || content.flushed > content.end) {
    return fmt::format("start {}, flushed {}, end {}", content.start, content.flushed, content.end);
  }
  Offset next = no_offset;
  const Offset cleaned = keys_.cleaned_below();
  for (const Found& batch : content.batches) {
    if (next != no_offset && batch.base != next && (batch.base < next || batch.base > cleaned)) {
      return fmt::format("I24: a hole between {} and {}", next, batch.base);
    }
    next = batch.last + 1;
  }
  const bool empty = content.start == content.end;
  if (!empty &&
      (content.batches.empty() || content.batches.front().base > std::max(content.start, cleaned) ||
       next != content.end)) {
    return fmt::format("I24: the log says {} to {}, and holds {} to {}", content.start, content.end,
                       content.batches.empty() ? no_offset : content.batches.front().base, next);
  }
  return "";
}

/// I27, L34: the log start moves for a reason, never above the high watermark, and what was
/// acknowledged and saved stays.
std::string LogModel::judge_start(const Asked& asked, const Content& content, Ending ending,
                                  const RetentionBounds& retention) const {
  const bool lived = ending == Ending::settled || ending == Ending::stopped;
  const Offset least =
      lived ? std::max(start_, asked.start_done) : std::max(start_saved_, asked.start_saved);
  const Offset floor = std::min(least, std::min(content.end, cut_of(asked)));
  if (content.start < floor && !start_lost_) {
    return fmt::format("I27: the log start fell to {}, and was {}", content.start, least);
  }
  if (content.start <= std::max(start_wanted_, asked.start_wanted) || content.start <= start_) {
    return "";
  }
  if (content.start > high_watermark_) {
    return fmt::format("L34: the log starts at {}, above the high watermark {}", content.start,
                       high_watermark_);
  }
  const bool by_size =
      retention.bytes >= 0 && content.bytes >= static_cast<std::uint64_t>(retention.bytes);
  const std::uint64_t last = ids_[place(content.start - 1)];
  const bool by_time = retention.age_ms >= 0 && last != 0 &&
                       retention.now_ms - attempts_[last - 1].timestamp > retention.age_ms;
  // What was cleaned was larger, or had other times; after a death the sizes are others than at the
  // deletion, and appends of the round may count.
  const bool limited = retention.bytes >= 0 || retention.age_ms >= 0;
  const bool cleaned = limited && keys_.cleaned_below() > Offset(0);
  if (by_size || by_time || cleaned || asked.cut != Asked::nowhere || !lived) return "";
  return fmt::format(
      "I27: retention took {} and no limit asked for it (start {} wanted {}, {} bytes of {}, age "
      "{} "
      "of {})",
      content.start - 1, start_, std::max(start_wanted_, asked.start_wanted), content.bytes,
      retention.bytes, last == 0 ? -1 : retention.now_ms - attempts_[last - 1].timestamp,
      retention.age_ms);
}

/// What was acknowledged in this round stands where it was said to stand.
std::string LogModel::judge_appends(const Asked& asked, const Content& content,
                                    Ending ending) const {
  const Offset cut = cut_of(asked);
  const Offset certain = ending == Ending::crashed ? std::min(asked.flushed, cut) : cut;
  for (const std::uint64_t id : asked.appends) {
    const Attempt& attempt = attempts_[id - 1];
    if (attempt.fate != Fate::done || attempt.first < content.start) continue;
    const Offset last = attempt.first + (attempt.records - 1);
    if (last >= certain) continue;
    const Found* batch = batch_with(content, attempt.first);
    if (batch == nullptr && attempt.duplicate && attempt.first < keys_.cleaned_below()) continue;
    if (batch == nullptr) {
      return fmt::format("I1: batch {} was acknowledged at {} and is gone", id, attempt.first);
    }
    const bool same = attempt.duplicate
                          ? batch->producer == attempt.producer &&
                                batch->last_sequence == attempt.sequence + attempt.records - 1
                          : batch->id == id;
    if (!same || batch->base != attempt.first) {
      return fmt::format("I3: batch {} was acknowledged at {}, where {} is", id, attempt.first,
                         batch->id);
    }
  }
  return "";
}

/// What was there before is there, up to where it may be gone; and nothing else is.
std::string LogModel::judge_batches(const Asked& asked, const Content& content,
                                    Ending ending) const {
  const Offset cut = cut_of(asked);
  const Offset known = std::min(end(), cut);
  const Offset certain =
      ending == Ending::crashed ? std::min(std::max(durable_, asked.flushed), known) : known;
  if (content.end < certain) {
    return fmt::format("I24: the log ends at {}; {} was certain", content.end, certain);
  }
  for (const Found& batch : content.batches) {
    const std::uint64_t before = batch.base < end() ? ids_[place(batch.base)] : 0;
    if (batch.base < certain) {
      if (before == batch.id || before == 0) continue;
      return fmt::format("I24: batch {} stands at {}, where {} was", batch.id, batch.base, before);
    }
    // Uncertain: what was there, what was asked for in this round, what was refused.
    const bool dead = ending == Ending::killed || ending == Ending::crashed;
    const bool kept = before == batch.id && !(asked.cut_done && batch.base >= cut);
    const bool arrived = was_asked(batch.id, asked) && attempts_[batch.id - 1].fate == Fate::done;
    if (kept || arrived || (dead && is_loose(batch.id, asked, ending))) continue;
    return fmt::format("I2: batch {} stands at {} and must not (refused, cut off, or another's)",
                       batch.id, batch.base);
  }
  return "";
}

/// I26: a batch that the cleaner removed does not return, for example by a journal replay.
std::string LogModel::judge_cleaned(const Asked& asked, const Content& content) const {
  const Offset known = std::min(end(), cut_of(asked));
  for (const Found& batch : content.batches) {
    if (batch.base < start_ || batch.base >= known || ids_[place(batch.base)] != batch.id) continue;
    if (std::ranges::binary_search(batches_, batch.base, {}, &Found::base)) continue;
    return fmt::format("I26: batch {} at {} was cleaned and has returned", batch.id, batch.base);
  }
  return "";
}

bool LogModel::was_asked(std::uint64_t id, const Asked& asked) const {
  return std::ranges::find(asked.appends, id) != asked.appends.end();
}

/// Refused or unanswered, and there all the same. Only power loss brings back what was cut off.
bool LogModel::is_loose(std::uint64_t id, const Asked& asked, Ending ending) const {
  if (id == 0 || (ending == Ending::killed && attempts_[id - 1].undone)) return false;
  return was_asked(id, asked) || std::ranges::find(loose_, id) != loose_.end();
}

/// L33: the newest batch of each producer stays, if only as an empty one: else nobody knows the
/// sequence after a restart.
std::string LogModel::judge_producers(const Content& content) const {
  std::map<ProducerId, Offset> newest;
  for (Offset at = content.start; at < content.end; ++at) {
    const std::uint64_t id = ids_[place(at)];
    if (id == 0 || attempts_[id - 1].marker) continue;
    if (attempts_[id - 1].producer != no_producer) newest[attempts_[id - 1].producer] = at;
  }
  for (const auto& [producer, last] : newest) {
    if (const Found* batch = batch_with(content, last); batch == nullptr || batch->last != last) {
      return fmt::format("L33: the last batch of producer {}, at {}, is gone", producer, last);
    }
  }
  return "";
}

/// Truncation cuts at the batch that holds the offset; that may be one of the same round.
Offset LogModel::cut_of(const Asked& asked) const {
  for (const Found& batch : batches_) {
    if (batch.base < asked.cut && asked.cut <= batch.last) return batch.base;
  }
  for (const std::uint64_t id : asked.appends) {
    const Attempt& attempt = attempts_[id - 1];
    if (attempt.fate == Fate::done && attempt.first < asked.cut &&
        asked.cut < attempt.first + attempt.records) {
      return attempt.first;
    }
  }
  return asked.cut;
}

void LogModel::believe(const Asked& asked, const Content& content, Ending ending) {
  const Offset cut = cut_of(asked);
  if (ending == Ending::killed) {  // in the midst of a cut: a power loss may yet undo it
    for (const Found& batch : batches_) {
      if (batch.base >= content.end) loose_.push_back(batch.id);
    }
  }
  ids_.resize(place(content.end));
  for (const Found& batch : content.batches) {
    for (Offset at = batch.base; at <= batch.last; ++at) ids_[place(at)] = batch.id;
  }
  keys_.cut(content.end);
  opened_end_ = ending == Ending::settled ? std::min(opened_end_, content.end) : content.end;
  // A flush makes the cutting of refused batches durable, if it began after it.
  if (asked.flushed > Offset(0) && asked.appends.empty()) loose_.clear();
  if (ending == Ending::stopped) loose_.clear();
  for (const std::uint64_t id : asked.appends) {
    if (attempts_[id - 1].fate != Fate::done) loose_.push_back(id);
  }
  // What a flush of the round made certain may have been cut since, and other batches lie there.
  durable_ = std::min({std::max(durable_, asked.flushed), cut, content.end});
  if (ending == Ending::stopped) durable_ = content.end;
  start_ = content.start;
  // A truncation takes it back to the batch that holds the offset.
  start_saved_ = ending == Ending::stopped
                     ? content.start
                     : std::min(std::max(start_saved_, asked.start_saved), content.start);
  // Where a lost one was nobody knows: retention may have moved it just before.
  start_wanted_ = start_lost_ ? content.end
                              : std::min(std::max(start_wanted_, asked.start_wanted), content.end);
  start_lost_ = false;
  high_watermark_ = std::clamp(high_watermark_, content.start, content.end);
}

}  // namespace cairn::simulation
