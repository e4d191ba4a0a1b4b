// SPDX-License-Identifier: Apache-2.0
// Record batches inside a message: a view that a message carries without looking inside. The bytes
// belong to `owner`, or, if there is none, to someone who outlives the view: the frame a request
// was decoded from, or whoever built the response.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>

#include <cairn/base/assert.hpp>
#include <cairn/base/bytes.hpp>
#include <cairn/base/file_bytes.hpp>

namespace cairn::protocol {

class Records {
 public:
  Records() = default;
  explicit Records(BytesView bytes, std::shared_ptr<const void> owner = nullptr)
      : bytes_(bytes), owner_(std::move(owner)) {}

  /// Records that own a copy or a moved-in buffer.
  static Records owning(Bytes bytes) {
    auto shared = std::make_shared<const Bytes>(std::move(bytes));
    const BytesView view = *shared;
    return Records(view, std::move(shared));
  }

  /// Records of a fetch response that the server sends without reading them.
  static Records in_file(std::shared_ptr<const FileBytes> bytes) {
    Records records;
    records.file_ = bytes.get();
    records.owner_ = std::move(bytes);
    return records;
  }

  /// Null unless the records were made by in_file().
  const FileBytes* file() const { return file_; }
  BytesView view() const {
    ASSERT(file_ == nullptr, "records in a file have no view");
    return bytes_;
  }
  std::size_t size() const { return file_ != nullptr ? file_->size() : bytes_.size(); }
  bool empty() const { return size() == 0; }
  /// Null when the bytes are someone else's.
  const std::shared_ptr<const void>& owner() const { return owner_; }

  /// Equal bytes are equal records, whoever owns them.
  bool operator==(const Records& other) const {
    return file_ == other.file_ && std::ranges::equal(bytes_, other.bytes_);
  }

 private:
  BytesView bytes_;
  std::shared_ptr<const void> owner_;
  const FileBytes* file_ = nullptr;  // kept alive by owner_
};

}  // namespace cairn::protocol
