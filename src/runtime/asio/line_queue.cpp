// SPDX-License-Identifier: Apache-2.0
#include "line_queue.hpp"

#include <algorithm>
#include <cerrno>

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include "job.hpp"

namespace cairn::runtime::asio {
namespace {

constexpr Duration waits_per_second = std::chrono::milliseconds(20);

thread_local bool is_writer_of_lines = false;

/// Returns errno, and leaves in `text` what was not written.
int write_text(int descriptor, std::string_view& text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written > 0) {
      text.remove_prefix(static_cast<std::size_t>(written));
    } else if (written < 0 && errno == EAGAIN) {  // another process has made the pipe non-blocking
      pollfd writable{.fd = descriptor, .events = POLLOUT, .revents = 0};
      ::poll(&writable, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return written == 0 ? EIO : errno;
    }
  }
  return 0;
}

}  // namespace

LineQueue& LineQueue::start(Options options) {
  auto* const queue = new LineQueue(std::move(options));
  std::thread thread = start_required_thread([queue] { queue->run(); });
  ::pthread_setname_np(thread.native_handle(), queue->options_.thread_name);
  thread.detach();
  return *queue;
}

void LineQueue::push(std::string_view line) {
  std::unique_lock lock(mutex_);
  // The report of dropped lines must not be dropped.
  if (!queued_.empty() && queued_.size() + line.size() > options_.most_bytes &&
      !is_writer_of_lines) {
    ++dropped_;
    return;
  }
  queued_ += line;
  ++pushed_;
  has_lines_.notify_one();
  if (!is_writer_of_lines) wait_for_write(lock);
}

void LineQueue::wait_for_write(std::unique_lock<std::mutex>& lock) {
  const Time began = std::chrono::steady_clock::now();
  if (began >= period_end_) {
    period_end_ = began + std::chrono::seconds(1);
    wait_left_ = waits_per_second;
  }
  if (wait_left_ <= Duration::zero()) return;
  const std::uint64_t own = pushed_;
  has_written_.wait_for(lock, wait_left_, [&] { return finished_ >= own; });
  wait_left_ -= std::chrono::steady_clock::now() - began;
}

void LineQueue::drain(Duration timeout) const {
  const std::uint64_t last = pushed_;
  const Time deadline = std::chrono::steady_clock::now() + timeout;
  while (finished_ < last && std::chrono::steady_clock::now() < deadline) ::poll(nullptr, 0, 1);
}

void LineQueue::run() {
  is_writer_of_lines = true;
  std::uint64_t reported = 0;
  for (int last_error = 0;;) {
    std::unique_lock lock(mutex_);
    has_lines_.wait(lock, [this] { return !queued_.empty(); });
    const std::string lines = std::exchange(queued_, {});
    const std::uint64_t last = pushed_;
    lock.unlock();
    std::string_view left = lines;
    const int error = write(left);
    dropped_ += static_cast<std::uint64_t>(std::ranges::count(left, '\n'));
    if (std::exchange(last_error, error) == 0 && error != 0 && options_.on_failure)
      options_.on_failure(error);
    if (const std::uint64_t all = dropped_; error == 0 && all > reported && options_.on_dropped)
      options_.on_dropped(all - std::exchange(reported, all));
    lock.lock();
    finished_ = last;
    has_written_.notify_all();
  }
}

int LineQueue::write(std::string_view& text) {
  const int descriptor = options_.descriptor();
  std::string_view line_end = is_mid_line_ ? "\n" : "";
  if (const int error = write_text(descriptor, line_end); error != 0) return error;
  const std::string_view whole = text;
  const int error = write_text(descriptor, text);
  is_mid_line_ = text.size() < whole.size() && whole[whole.size() - text.size() - 1] != '\n';
  return error;
}

}  // namespace cairn::runtime::asio
