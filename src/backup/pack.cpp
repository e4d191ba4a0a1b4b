// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <cairn/backup/pack.hpp>
#include <cairn/base/assert.hpp>
#include <cairn/base/text.hpp>

#include "encoding.hpp"

namespace cairn::backup {
namespace {

constexpr std::string_view pack_magic = "CAIRNPCK";

/// Keeps the buffer's memory, unless `bytes` do not fit or would leave nearly all of it unused.
void clear_for(Bytes& buffer, std::size_t bytes) {
  if (bytes > buffer.capacity() || bytes < buffer.capacity() / 16) buffer = Bytes();
  buffer.clear();
  if (buffer.capacity() == 0) buffer.reserve(bytes + (bytes / 4));
}

}  // namespace

std::string PackName::text() const {
  return fmt::format("{:012}-{:016x}-{}-{}{}", number, session, generation, contents_bytes,
                     merged == 0 ? "" : fmt::format("-{}", merged));
}

std::optional<PackName> PackName::parse(std::string_view text) {
  std::vector<std::string_view> parts = text::split(text, '-');
  parts.resize(5);
  const PackName name{.number = text::number<std::uint64_t>(parts[0]).value_or(0),
                      .session = text::number<std::uint64_t>(parts[1], 16).value_or(0),
                      .generation = text::number<std::uint32_t>(parts[2]).value_or(0),
                      .contents_bytes = text::number<std::uint32_t>(parts[3]).value_or(0),
                      .merged = text::number<std::uint64_t>(parts[4]).value_or(0)};
  return name.text() == text && name.merged <= name.number ? std::optional(name) : std::nullopt;
}

std::optional<std::uint64_t> session_at(const Rows<std::uint64_t, std::uint64_t>& sessions,
                                        std::uint64_t pack) {
  const auto after = sessions.upper_bound(pack);
  if (after == sessions.begin()) return std::nullopt;
  return std::prev(after)->second;
}

bool belongs_to(const Rows<std::uint64_t, std::uint64_t>& sessions, const PackName& name) {
  return session_at(sessions, name.number) == name.session;
}

Result<std::vector<Extent>> decode_contents(const ListedPack& pack, BytesView bytes) {
  TRY(const Frame frame, unseal(pack_magic, bytes));
  PackName own{.contents_bytes = static_cast<std::uint32_t>(bytes.size())};
  std::vector<Extent> extents;
  Decoder decoder(frame);
  decoder.read(own.number, own.session, own.generation);
  if (frame.format != Format::one) decoder.read(own.merged);
  decoder.read(extents);
  if (!decoder.is_complete()) return malformed();
  if (own != pack.name)
    return fail(ErrorCode::corrupt_message, "it was written under another name");
  std::uint64_t position = bytes.size();
  for (Extent& extent : extents) {
    if (extent.from < Offset(0) || extent.to <= extent.from) return malformed();
    extent.position = std::exchange(position, position + extent.bytes);
  }
  if (position != pack.bytes) return fail(ErrorCode::corrupt_message, "it has the wrong size");
  return extents;
}

Result<> check_extent(const Extent& extent, BytesView bytes) {
  if (bytes.size() == extent.bytes && crc32c(bytes) == extent.checksum) return {};
  return fail(ErrorCode::corrupt_message, "the checksum of its records does not match");
}

std::vector<std::span<const Extent>> download_ranges(std::span<const Extent> extents) {
  std::vector<std::span<const Extent>> ranges;
  std::uint64_t end = 0;
  for (const Extent& extent : extents) {
    // A small gap costs less than another request.
    const bool is_near = !ranges.empty() && extent.position - end <= extent.bytes;
    if (!is_near) ranges.emplace_back(&extent, 0);
    ranges.back() = {ranges.back().data(), ranges.back().size() + 1};
    end = extent.position + extent.bytes;
  }
  return ranges;
}

bool is_read_whole(const ListedPack& pack, std::uint64_t wanted_bytes) {
  constexpr std::uint64_t negligible_bytes = 4'096;
  return pack.bytes <=
         pack.name.contents_bytes + wanted_bytes + (wanted_bytes / 4) + negligible_bytes;
}

void PackBuilder::add(Extent extent, BytesView batches) {
  const auto [found, is_new] = parts_.try_emplace(extent.copy);
  Extent& whole = found->second.extent;
  if (is_new) whole = {.copy = extent.copy, .from = extent.from};
  ASSERT(is_new || whole.to == extent.from, "the extents of a copy have no gap");
  whole.to = extent.to;
  whole.bytes += static_cast<std::uint32_t>(batches.size());
  whole.checksum = crc32c(batches, whole.checksum);
  if (whole.oldest < 0 || (extent.oldest >= 0 && extent.oldest < whole.oldest))
    whole.oldest = extent.oldest;
  whole.aborted.insert(whole.aborted.end(), extent.aborted.begin(), extent.aborted.end());
  found->second.pieces.push_back({batches_.size(), batches.size()});
  append(batches_, batches);
}

BuiltPack PackBuilder::finish(PackName name, Bytes spare) {
  // `prune` also rewrites packs beside a writer that reads only format 1.
  const Format format = name.merged == 0 ? Format::one : Format::two;
  Encoder body(format);
  body.write(name.number, name.session, name.generation);
  if (format != Format::one) body.write(name.merged);
  body.write(parts_.size());
  for (const auto& [copy, part] : parts_) body.write(part.extent);
  const Bytes contents = seal(pack_magic, {format, body.bytes()});
  name.contents_bytes = static_cast<std::uint32_t>(contents.size());
  BuiltPack pack{.name = name, .bytes = std::move(spare)};
  clear_for(pack.bytes, contents.size() + batches_.size());
  append(pack.bytes, contents);
  for (const auto& [copy, part] : parts_) {
    for (const Piece& piece : part.pieces)
      append(pack.bytes, BytesView(batches_).subspan(piece.position, piece.size));
  }
  parts_.clear();
  clear_for(batches_, batches_.size());
  return pack;
}

}  // namespace cairn::backup
