// SPDX-License-Identifier: Apache-2.0
#include "saved_start.hpp"

#include "segment.hpp"

namespace cairn::storage {

runtime::Task<Result<>> save_start(const PartitionLog& log) {
  const std::shared_ptr<Segment> first = log.files().segments().front();
  const Offset start = log.log_start();
  if (start <= first->base_offset || start == first->saved_start ||
      log.partition().topic == log::metadata_topic_name) {
    co_return Result<>();
  }
  Bytes content(sizeof(std::int64_t));
  store_big_endian(content.data(), start.value());
  std::string name = log.files().path(saved_start_name);
  const Result<> saved =
      co_await runtime::replace_file(log.environment().disk, std::move(name), std::move(content));
  if (saved) first->saved_start = start;
  co_return saved || runtime::is_no_space(saved.error()) ? Result<>() : saved;
}

runtime::Task<Result<Offset>> read_saved_start(runtime::Disk& disk, const LogFiles& files) {
  std::string name = files.path(saved_start_name);
  const Result<Bytes> content = co_await runtime::read_file(disk, std::move(name));
  if (!content && !runtime::is_not_found(content.error())) {
    co_return std::unexpected(content.error());
  }
  if (!content || content->size() != sizeof(std::int64_t)) co_return no_offset;
  co_return Offset(load_big_endian<std::int64_t>(content->data()));
}

}  // namespace cairn::storage
