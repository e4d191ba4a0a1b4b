// SPDX-License-Identifier: Apache-2.0
// A pack: a table of contents, and then the new batches of many partitions, as the source stores
// them. Invariant: the extents of a copy cover its offsets without a gap, pack after pack. Pure.
#pragma once

#include <memory>
#include <span>

#include <cairn/backup/state.hpp>
#include <cairn/base/result.hpp>

namespace cairn::backup {

struct AbortedTransaction {
  ProducerId producer = {};
  Offset first = {}, marker = {};

  auto fields(this auto& self) { return std::tie(self.producer, self.first, self.marker); }
};

/// The batches that a partition had between two offsets. The first may begin below `from`.
struct Extent {
  CopyId copy = 0;
  Offset from = {}, to = {};
  std::uint32_t bytes = 0, checksum = 0;
  std::int64_t oldest = no_timestamp;            // the lowest maximum timestamp of a batch
  std::vector<AbortedTransaction> aborted = {};  // those whose marker it has
  std::uint64_t position = 0;                    // in the pack; not stored

  auto fields(this auto& self) {
    return std::tie(self.copy, self.from, self.to, self.bytes, self.checksum, self.oldest,
                    self.aborted);
  }
};

/// The parts of a pack's object name.
struct PackName {
  std::uint64_t number = 0;
  std::uint64_t session = 0;     // random for each run of a writer, so names never collide
  std::uint32_t generation = 0;  // rises with each rewrite by `prune`
  std::uint32_t contents_bytes = 0;
  std::uint64_t merged = 0;  // it also replaces this many packs before `number`

  std::uint64_t first() const { return number - merged; }
  std::string text() const;
  static std::optional<PackName> parse(std::string_view text);
  bool operator==(const PackName&) const = default;
};

struct ListedPack {
  PackName name = {};
  std::uint64_t bytes = 0;
};

/// In a table of sessions, it marks the packs of points that a writer could not read and skipped.
inline constexpr std::uint64_t skipped_session = 0;

/// The session whose pack with that number a point uses; nothing before the first session.
std::optional<std::uint64_t> session_at(const Rows<std::uint64_t, std::uint64_t>& sessions,
                                        std::uint64_t pack);
/// Whether a point with these sessions uses the pack. Others are from an interrupted writer.
bool belongs_to(const Rows<std::uint64_t, std::uint64_t>& sessions, const PackName& name);

/// Parses the first name.contents_bytes of a pack, which may be any bytes.
Result<std::vector<Extent>> decode_contents(const ListedPack& pack, BytesView bytes);
/// Fails unless `bytes` are the extent's.
Result<> check_extent(const Extent& extent, BytesView bytes);

/// Extents of one pack with their verified batches.
struct PackPart {
  std::vector<std::pair<Extent, BytesView>> extents = {};
  std::vector<std::unique_ptr<Bytes>> buffers = {};  // that the views point into
};

/// Divides extents of one pack, in their order, into those that one request downloads.
std::vector<std::span<const Extent>> download_ranges(std::span<const Extent> extents);
/// Whether one request for the whole pack costs less than those for its contents and a part.
bool is_read_whole(const ListedPack& pack, std::uint64_t wanted_bytes);

struct BuiltPack {
  PackName name = {};
  Bytes bytes = {};
};

class PackBuilder {
 public:
  /// REQUIRES: it follows the copy's previous extent. Its size and checksum are computed here.
  void add(Extent extent, BytesView batches);
  bool is_empty() const { return parts_.empty(); }
  std::size_t bytes() const { return batches_.size(); }
  /// Leaves the builder empty. The pack reuses the memory of `spare`: page faults on fresh memory
  /// would cost a long copy more than all its other work.
  BuiltPack finish(PackName name, Bytes spare = {});

 private:
  struct Piece {
    std::size_t position = 0, size = 0;  // in batches_
  };
  struct Part {
    Extent extent;
    std::vector<Piece> pieces;
  };

  std::map<CopyId, Part> parts_;
  Bytes batches_;  // in the order of their arrival
};

}  // namespace cairn::backup
