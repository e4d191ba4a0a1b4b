// SPDX-License-Identifier: Apache-2.0
#include "line_source.hpp"

#include <algorithm>

#include <cairn/base/required.hpp>

namespace cairn::cli {

runtime::Task<Result<>> LineSource::open(std::string path) {
  if (path.empty() || path == "-") co_return Result<>{};
  CO_TRY(const auto status, co_await session_.disk.stat(path));
  if (!status.exists) co_return fail(ErrorCode::unknown_server_error, Cause::not_found);
  if (status.is_directory) co_return fail(ErrorCode::unknown_server_error, "it is a directory");
  if (status.size == 0) co_return session_.input.open(path);  // not a regular file, or empty
  CO_TRY(file_, co_await session_.disk.open(path, runtime::OpenMode::read));
  total_bytes_ = status.size;
  co_return Result<>{};
}

std::optional<std::string_view> LineSource::next() {
  if (!has_begun_) return std::nullopt;
  if (delimiter_.empty()) {
    searched_ = buffer_.size();
    if (!ended_ || std::exchange(has_found_any_, true)) return std::nullopt;
    return buffer_;
  }
  const auto found = buffer_.find(delimiter_, std::max(at_, searched_));
  if (found != std::string::npos) {
    const std::string_view line(buffer_.data() + at_, found - at_);
    at_ = found + delimiter_.size();
    has_found_any_ = true;
    return without_return(line);
  }
  searched_ = buffer_.size() - std::min(buffer_.size(), delimiter_.size() - 1);
  if (!ended_ || at_ == buffer_.size()) return std::nullopt;
  if (has_returns_alone()) {
    delimiter_ = "\r";
    drops_returns_ = false;
    searched_ = at_;
    return next();
  }
  const std::string_view line(buffer_.data() + at_, buffer_.size() - at_);
  at_ = buffer_.size();
  return without_return(line);
}

/// True if the whole input contains no line feed and uses carriage returns as line endings.
bool LineSource::has_returns_alone() const {
  return drops_returns_ && !has_found_any_ && !has_cut_any_ &&
         buffer_.find('\r', at_) != std::string::npos;
}

std::string_view LineSource::without_return(std::string_view line) const {
  if (drops_returns_ && line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

runtime::Task<Result<bool>> LineSource::fill() {
  constexpr std::size_t piece = 256 * 1024;
  if (ended_) co_return false;
  buffer_.erase(0, at_);
  searched_ -= std::min(searched_, at_);
  at_ = 0;
  const std::size_t kept = limit_ + 2;  // leaves room for a trailing carriage return
  if (searched_ > kept) {
    buffer_.erase(kept, searched_ - kept);
    searched_ = kept;
    has_cut_any_ = true;
  }
  const auto before = buffer_.size();
  buffer_.resize(before + piece);
  const MutableBytes room(reinterpret_cast<std::byte*>(buffer_.data()) + before, piece);
  auto read =
      file_ ? co_await file_->read_at(bytes_read_, room) : co_await session_.input.read_some(room);
  buffer_.resize(before + (read ? *read : 0));
  if (!read) co_return std::unexpected(read.error());
  bytes_read_ += *read;
  if (*read == 0 && bytes_read_ < total_bytes_)
    co_return fail(ErrorCode::unknown_server_error, "the file was truncated while it was read");
  ended_ = *read == 0;
  if (has_begun_) {
    if (decoder_) decode_from(before);
    co_return !ended_;
  }
  CO_TRY(begin());
  if (decoder_) decode_from(0);
  co_return !ended_;
}

void LineSource::decode_from(std::size_t at) {
  const std::string bytes = buffer_.substr(at);
  buffer_.resize(at);
  required(decoder_).append(bytes, buffer_);
  if (ended_) required(decoder_).finish(buffer_);
}

/// Detects the encoding once enough bytes have arrived.
Result<> LineSource::begin() {
  constexpr std::size_t longest_mark = 4;
  // Do not delay a short line that is typed interactively.
  const bool may_be_marked =
      !buffer_.empty() && (std::string_view("\xef\xfe\xff").contains(buffer_.front()) ||
                           buffer_.find('\0') != std::string::npos);
  if (buffer_.size() < longest_mark && may_be_marked && !ended_) return {};
  const TextStart start = text_start(buffer_);
  const bool is_utf8 = start.encoding == TextEncoding::utf8;
  if (!is_utf8 && (start.mark_size == 0 || start.encoding == TextEncoding::utf32)) {
    return fail(ErrorCode::unknown_server_error,
                "the input looks like UTF-32, or UTF-16 without a byte-order mark: save it as "
                "UTF-8, or read it as raw bytes");
  }
  if (!is_utf8) decoder_.emplace(start.encoding);
  buffer_.erase(0, start.mark_size);
  has_begun_ = true;
  return {};
}

}  // namespace cairn::cli
