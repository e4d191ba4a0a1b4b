// SPDX-License-Identifier: Apache-2.0
#include "flusher.hpp"

#include <atomic>
#include <thread>

#include <linux/io_uring.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace cairn::bench {
namespace {

/// Waits for one descriptor as an event loop does.
class Readiness {
 public:
  explicit Readiness(const Descriptor& of) : epoll_(epoll_create1(EPOLL_CLOEXEC)) {
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {}};
    if (epoll_ctl(epoll_.number(), EPOLL_CTL_ADD, of.number(), &event) != 0) give_up("epoll_ctl");
  }

  /// May return early.
  void wait() const {
    epoll_event event{};
    epoll_wait(epoll_.number(), &event, 1, -1);
  }

 private:
  Descriptor epoll_;
};

class NoFlusher : public Flusher {
 public:
  void flush() override {}
};

class InPlaceFlusher : public Flusher {
 public:
  explicit InPlaceFlusher(AppendFile& file) : file_(file) {}

  void flush() override { file_.sync(); }

 private:
  AppendFile& file_;
};

class ThreadFlusher : public Flusher {
 public:
  explicit ThreadFlusher(AppendFile& file) : file_(file), thread_([this] { work(); }) {}
  ~ThreadFlusher() override {
    eventfd_write(asked_.number(), end);
    thread_.join();
  }

  void flush() override {
    flushing_ = true;
    eventfd_write(asked_.number(), once);
    while (flushing_) readiness_.wait();
  }

 private:
  static constexpr eventfd_t once = 1, end = 2;

  void work() {
    for (eventfd_t asked = 0; eventfd_read(asked_.number(), &asked) == 0 && asked == once;) {
      file_.sync();
      flushing_ = false;
      eventfd_write(done_.number(), 1);
    }
  }

  AppendFile& file_;
  Descriptor asked_{eventfd(0, EFD_CLOEXEC)};
  Descriptor done_{eventfd(0, EFD_CLOEXEC)};
  Readiness readiness_{done_};
  std::atomic<bool> flushing_ = false;
  std::thread thread_;
};

Descriptor open_ring(io_uring_params& params) {
  return Descriptor(static_cast<int>(syscall(SYS_io_uring_setup, 1, &params)));
}

/// A ring of one entry, which is the same flush each time.
class RingFlusher : public Flusher {
 public:
  explicit RingFlusher(const AppendFile& file) {
    entry_->opcode = IORING_OP_FSYNC;
    entry_->fd = file.number();
    entry_->fsync_flags = IORING_FSYNC_DATASYNC;
  }
  ~RingFlusher() override {
    munmap(queues_, page);
    munmap(entry_, page);
  }

  void flush() override {
    ++counter(params_.sq_off.tail);
    if (syscall(SYS_io_uring_enter, ring_.number(), 1, 0, 0, nullptr, 0) != 1) give_up("io_uring");
    const unsigned head = counter(params_.cq_off.head);
    while (counter(params_.cq_off.tail) == head) readiness_.wait();
    const auto* results = reinterpret_cast<const io_uring_cqe*>(queues_ + params_.cq_off.cqes);
    if (results[head % params_.cq_entries].res != 0) give_up("fdatasync by io_uring");
    ++counter(params_.cq_off.head);
  }

 private:
  static constexpr std::size_t page = 4096;  // holds both queues

  void* map(std::uint64_t part) const {
    void* const at = mmap(nullptr, page, PROT_READ | PROT_WRITE, MAP_SHARED, ring_.number(),
                          static_cast<off_t>(part));
    if (at == MAP_FAILED) give_up("mmap of io_uring");
    return at;
  }
  std::atomic_ref<unsigned> counter(std::uint32_t offset) const {
    return std::atomic_ref(*reinterpret_cast<unsigned*>(queues_ + offset));
  }

  io_uring_params params_{};
  Descriptor ring_ = open_ring(params_);
  Readiness readiness_{ring_};
  std::byte* queues_ = static_cast<std::byte*>(map(IORING_OFF_SQ_RING));
  io_uring_sqe* entry_ = static_cast<io_uring_sqe*>(map(IORING_OFF_SQES));
};

}  // namespace

std::unique_ptr<Flusher> make_flusher(Flush how, AppendFile& file) {
  switch (how) {
    case Flush::never:
      break;
    case Flush::in_place:
      return std::make_unique<InPlaceFlusher>(file);
    case Flush::by_thread:
      return std::make_unique<ThreadFlusher>(file);
    case Flush::by_io_uring:
      return std::make_unique<RingFlusher>(file);
  }
  return std::make_unique<NoFlusher>();
}

bool has_io_uring() {
  io_uring_params params{};
  return open_ring(params).number() >= 0;
}

}  // namespace cairn::bench
