// SPDX-License-Identifier: Apache-2.0
#include "text_file.hpp"

#include <algorithm>

#include <fmt/format.h>

#include <cairn/base/text_encoding.hpp>

namespace cairn::cli {

namespace {

/// A pipe has the size 0, and must not pass for an empty file.
runtime::Task<Result<Bytes>> read_regular_file(runtime::Disk& disk, std::string path) {
  CO_TRY(const auto file, co_await disk.open(std::move(path), runtime::OpenMode::read));
  CO_TRY(const std::uint64_t size, co_await file->size());
  Bytes content(std::max<std::uint64_t>(size, 1));
  const Result<std::size_t> read = co_await file->read_at(0, content);
  if (size == 0 && read != std::size_t{0}) {
    co_return fail(ErrorCode::invalid_config,
                   "it is a pipe or a device; save its content to a file, as in /dev/shm");
  }
  if (!read) co_return std::unexpected(read.error());
  content.resize(*read);
  co_return content;
}

}  // namespace

runtime::Task<Result<std::string>> read_text_file(Session& session, std::string path) {
  const auto bytes = co_await read_regular_file(session.disk, path);
  if (!bytes) {
    co_return invalid(fmt::format("cannot read {}: {}", path, bytes.error().why));
  }
  auto text = decode_text(as_text(*bytes));
  if (!text) co_return invalid(fmt::format("cannot read {}: {}", path, text.error().message()));
  const std::size_t at = find_not_utf8(*text);
  if (at == std::string::npos) co_return *std::move(text);
  const auto line =
      std::count(text->begin(), text->begin() + static_cast<std::ptrdiff_t>(at), '\n');
  co_return invalid(fmt::format("{}:{}: byte 0x{:02x} is not valid UTF-8: save the file as UTF-8",
                                path, line + 1, static_cast<std::uint8_t>((*text)[at])));
}

}  // namespace cairn::cli
