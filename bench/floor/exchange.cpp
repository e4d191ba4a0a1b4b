// SPDX-License-Identifier: Apache-2.0
#include "exchange.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <thread>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/measure.hpp"
#include "common/socket.hpp"

namespace cairn::bench {
namespace {

constexpr std::size_t page_bytes = 4096;
constexpr std::size_t response_bytes = 64;
constexpr off_t journal_bytes = off_t{64} << 20;
constexpr off_t allocation_step = off_t{32} << 20;

std::size_t whole_pages(std::size_t bytes) {
  return (bytes + page_bytes - 1) / page_bytes * page_bytes;
}

/// Zeroed memory whose address suits direct I/O.
class Pages {
 public:
  explicit Pages(std::size_t bytes) : memory_(whole_pages(bytes) + page_bytes) {}

  MutableBytes bytes() {
    void* begin = memory_.data();
    std::size_t size = memory_.size();
    std::align(page_bytes, size - page_bytes, begin, size);
    return {static_cast<std::byte*>(begin), memory_.size() - page_bytes};
  }

 private:
  Bytes memory_;
};

void write_at(const Descriptor& file, off_t offset, MutableBytes bytes, int flags) {
  const iovec part{bytes.data(), bytes.size()};
  if (pwritev2(file.number(), &part, 1, offset, flags) != std::ssize(bytes)) give_up("write");
}

Descriptor create_journal(const std::string& directory) {
  Descriptor file = create_unnamed_file(directory);
  if (fcntl(file.number(), F_SETFL, O_DIRECT) != 0) give_up("O_DIRECT in " + directory);
  Pages zeros(journal_bytes);
  write_at(file, 0, zeros.bytes(), RWF_DSYNC);
  return file;
}

/// A file that grows, and a thread that keeps its unwritten part small.
class Segment {
 public:
  explicit Segment(const std::string& directory)
      : file_(create_unnamed_file(directory)),
        writer_([this](const std::stop_token& stop) { write_back(stop); }) {}

  void append(MutableBytes bytes) {
    for (; size_ + std::ssize(bytes) > allocated_; allocated_ += allocation_step) {
      if (fallocate(file_.number(), FALLOC_FL_KEEP_SIZE, allocated_, allocation_step) != 0) {
        give_up("fallocate");
      }
    }
    write_at(file_, size_, bytes, 0);
    size_ += std::ssize(bytes);
  }

 private:
  void write_back(const std::stop_token& stop) const {
    for (off_t flushed = 0; !stop.stop_requested();) {
      if (size_ - flushed < journal_bytes / 2) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
        continue;
      }
      flushed = size_;
      if (fdatasync(file_.number()) != 0) give_up("fdatasync");
    }
  }

  Descriptor file_;
  std::atomic<off_t> size_ = 0;
  off_t allocated_ = 0;
  std::jthread writer_;
};

/// Keeps the window full until the time is over.
void send_requests(std::uint16_t port, const ExchangeOptions& options) {
  const Descriptor server = connect_to("127.0.0.1", port);
  const Bytes request(options.batch_bytes, std::byte{'r'});
  Bytes response(response_bytes);
  const std::int64_t until = now_ns() + static_cast<std::int64_t>(options.seconds * 1e9);
  for (std::size_t i = 0; i < options.in_flight; ++i) send_all(server.number(), request);
  for (std::size_t left = options.in_flight; left > 0 && receive_all(server.number(), response);) {
    if (now_ns() < until) {
      send_all(server.number(), request);
    } else {
      --left;
    }
  }
}

/// Sums over all journal writes. Times are in nanoseconds.
struct Timeline {
  std::int64_t writes = 0, requests = 0;
  std::int64_t receiving = 0, appending = 0, journaling = 0, responding = 0;
};

Timeline serve(const Descriptor& client, const Descriptor& journal,
               const ExchangeOptions& options) {
  Segment segment(options.directory);
  Pages memory(options.batch_bytes * options.in_flight);
  const MutableBytes buffer = memory.bytes();
  const Bytes responses(response_bytes * options.in_flight);
  Timeline timeline;
  off_t position = 0;
  std::int64_t last = now_ns();
  const auto lap = [&last] {
    const std::int64_t before = std::exchange(last, now_ns());
    return last - before;
  };
  for (;;) {
    const ssize_t arrived = recv(client.number(), buffer.data(), buffer.size(), 0);
    if (arrived <= 0) return timeline;
    const auto begun = static_cast<std::size_t>(arrived);
    const std::size_t count = (begun + options.batch_bytes - 1) / options.batch_bytes;
    const MutableBytes requests = buffer.first(count * options.batch_bytes);
    receive_all(client.number(), requests.subspan(begun));
    timeline.receiving += lap();
    segment.append(requests);
    timeline.appending += lap();
    const MutableBytes record = buffer.first(whole_pages(requests.size()));
    if (position + std::ssize(record) > journal_bytes) position = 0;
    write_at(journal, std::exchange(position, position + std::ssize(record)), record, RWF_DSYNC);
    timeline.journaling += lap();
    send_all(client.number(), BytesView(responses).first(count * response_bytes));
    timeline.responding += lap();
    timeline.requests += static_cast<std::int64_t>(count);
    ++timeline.writes;
  }
}

void report(const Timeline& timeline, std::size_t batch_bytes, double seconds, double cpu) {
  const auto writes = static_cast<double>(timeline.writes);
  const auto requests = static_cast<double>(timeline.requests);
  const double gigabytes = requests * static_cast<double>(batch_bytes) / 1e9;
  const auto mean_us = [writes](std::int64_t sum) {
    return static_cast<double>(sum) / writes / 1e3;
  };
  Row("exchange")
      .number("mb_per_s", gigabytes * 1000 / seconds)
      .number("server_cpu_s_per_gb", cpu / gigabytes)
      .number("requests_per_write", requests / writes)
      .number("receive_us", mean_us(timeline.receiving))
      .number("append_us", mean_us(timeline.appending))
      .number("journal_us", mean_us(timeline.journaling))
      .number("respond_us", mean_us(timeline.responding))
      .print();
}

}  // namespace

Descriptor create_unnamed_file(const std::string& directory) {
  std::string path = directory + "/.cairn-floor-XXXXXX";
  Descriptor file(mkstemp(path.data()));
  if (!file.is_open()) give_up("create a file in " + directory);
  unlink(path.c_str());
  return file;
}

void measure_exchange(const ExchangeOptions& options) {
  const Descriptor journal = create_journal(options.directory);
  const Listener listener = listen_on_loopback();
  const pid_t producer = fork();
  if (producer < 0) give_up("fork");
  if (producer == 0) {
    send_requests(listener.port, options);
    _exit(0);
  }
  const Descriptor client = accept_from(listener);
  const std::int64_t began = now_ns();
  const double cpu_before = own_cpu();
  const Timeline timeline = serve(client, journal, options);
  const double seconds = static_cast<double>(now_ns() - began) / 1e9;
  waitpid(producer, nullptr, 0);
  report(timeline, options.batch_bytes, seconds, own_cpu() - cpu_before);
}

}  // namespace cairn::bench
