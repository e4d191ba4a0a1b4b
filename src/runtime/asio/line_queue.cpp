// SPDX-License-Identifier: Apache-2.0
#include "line_queue.hpp"

#include <algorithm>
#include <cerrno>
#include <climits>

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
    // Another stream may share the pipe, and only a write of up to PIPE_BUF bytes is atomic.
    const std::size_t last = std::min(text.substr(0, PIPE_BUF).rfind('\n'), text.size() - 1);
    const ssize_t written = ::write(descriptor, text.data(), last + 1);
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
    return drop(1);
  }
  queued_ += line;
  ++pushed_;
  has_lines_.notify_one();
  if (!is_writer_of_lines) wait_for_write(lock);
}

std::uint64_t LineQueue::take_unreported() { return unreported_.exchange(0); }

void LineQueue::drop(std::uint64_t lines) {
  dropped_ += lines;
  unreported_ += lines;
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
  for (int last_error = 0;;) {
    std::unique_lock lock(mutex_);
    has_lines_.wait(lock, [this] { return !queued_.empty(); });
    const std::string lines = std::exchange(queued_, {});
    const std::uint64_t last = pushed_;
    lock.unlock();
    std::string_view left = lines;
    const int error = write(left);
    drop(static_cast<std::uint64_t>(std::ranges::count(left, '\n')));
    if (std::exchange(last_error, error) == 0 && error != 0 && options_.on_failure)
      options_.on_failure(error);
    if (error == 0 && unreported_ > 0 && options_.on_dropped)
      options_.on_dropped(take_unreported());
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
