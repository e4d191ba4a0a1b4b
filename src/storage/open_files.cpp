// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/storage/open_files.hpp>

namespace cairn::storage {

void FileSlot::close() {
  if (file_ == nullptr) return;
  unlink();
  --owner_->size_;
  --*owner_->total_;
  file_.reset();
}

void OpenFiles::share_with(runtime::Shard& shard, std::vector<OpenFiles*> all) {
  shard_ = &shard;
  all_ = std::move(all);
  total_ = all_.front()->total_;
}

std::shared_ptr<runtime::File> OpenFiles::find(FileSlot& slot) {
  if (slot.is_open()) used_.push_back(slot);
  return slot.file_;
}

runtime::Task<Result<std::shared_ptr<runtime::File>>> OpenFiles::open(FileSlot& slot,
                                                                      runtime::Disk& disk,
                                                                      std::string path,
                                                                      runtime::OpenMode mode) {
  if (slot.is_open()) co_return find(slot);
  CO_TRY(std::unique_ptr<runtime::File> opened, co_await disk.open(std::move(path), mode));
  if (*total_ >= capacity_) co_await make_room();
  if (slot.is_open()) co_return find(slot);  // another task was quicker
  std::shared_ptr<runtime::File> file = std::move(opened);
  keep(slot, file);
  co_return file;
}

void OpenFiles::keep(FileSlot& slot, std::shared_ptr<runtime::File> file) {
  slot.close();
  slot.file_ = std::move(file);
  slot.owner_ = this;
  used_.push_back(slot);
  ++size_;
  ++*total_;
  evict(capacity_);
}

void OpenFiles::set_capacity(std::size_t capacity) {
  capacity_ = capacity;
  evict(capacity_);
}

void OpenFiles::evict(std::size_t down_to) {
  while (*total_ > down_to && size_ > 1) used_.front().close();
}

/// Without this, a shard that filled the capacity first would leave the others one file each.
runtime::Task<> OpenFiles::make_room() {
  OpenFiles* fullest = *std::ranges::max_element(all_, {}, &OpenFiles::size);
  if (fullest == this || fullest->size() <= size() + 1) co_return;
  auto close_one = [fullest] { fullest->evict(fullest->capacity_ - 1); };
  co_await runtime::call_on(*shard_, *fullest->shard_, close_one);
}

}  // namespace cairn::storage
