// SPDX-License-Identifier: Apache-2.0
// One wait and one byte budget for a request that reads partitions on several data shards. Each
// shard has a ReadSource, which offers what it could read and then gets lists of reads. The source
// on the request's own shard is called directly; the others are served by one task each:
//
//   request's shard                       source's shard
//   add()   --------- open ---------->
//   wait()  <-------- offers ---------    at once, and after each change
//   read()  --------- reads --------->    in rounds (replication/read_budget.hpp); the source is
//           <-------- sizes ----------    finished and destroyed with the last one
//
// Owner: the request's handler. REQUIRES: wait() and then read() are awaited, even if cancelled.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <cairn/replication/fetch_gather.hpp>
#include <cairn/replication/read_budget.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/transport/request_memory.hpp>

namespace cairn::broker {

/// Wakes the one task that waits for it. A ring is lost if no task is waiting.
class Doorbell {
 public:
  void ring() {
    if (waiter_ != nullptr) waiter_->wake(runtime::Wake::woken);
  }
  /// Cancellation does not end this wait.
  runtime::Task<> wait();
  /// False: timed out or cancelled.
  runtime::Task<bool> wait_until(runtime::Clock& clock, Instant deadline);

 private:
  runtime::Waiter* waiter_ = nullptr;
};

/// Of the partitions that are read from remote storage.
struct RemoteProgress {
  std::uint64_t ready_bytes = 0;  // of the offers, within their limits
  bool is_ready = false, is_pending = false;
  bool is_downloading = false;  // a pending one is expected soon
  bool has_started = false;     // a download has just begun

  void add(const RemoteProgress& other);
};

struct Readable {
  std::vector<replication::ReadOffer> offers;
  std::size_t partitions = 0;  // with or without data
  bool is_urgent = false;      // something is to be reported without waiting for min_bytes
  RemoteProgress remote = {};
};

/// The partitions of a request that one shard owns. Created, used and destroyed on that shard.
class ReadSource {
 public:
  virtual ~ReadSource() = default;

  /// From now on `changed` rings whenever offer() may have changed.
  virtual void watch(Doorbell& changed) = 0;
  virtual Readable offer() = 0;
  /// Sets PlannedRead::bytes.
  virtual runtime::Task<> read(std::span<replication::PlannedRead> reads) = 0;
  /// Completes its part of the response. It may read `spare` bytes that it has not offered.
  virtual runtime::Task<> finish(std::size_t spare) = 0;
};

struct ReadWait {
  std::uint64_t min_bytes = 0;
  Duration max_wait{};
  replication::FetchGather* gather = nullptr;  // null: returns as soon as there are min_bytes
  Duration remote_wait{};                      // remote.fetch.max.wait.ms
};

struct ReadLimit {
  std::size_t max_bytes = 0;
  transport::AnswerMemory* memory = nullptr;     // charged before each round; may be null
  bool ignores_memory = false;                   // it is charged, but does not limit the response
  bool reads_nothing = false;                    // not even a first batch
  std::optional<std::int64_t> max_records = {};  // of a ShareFetch
};

class ScatteredRead {
 public:
  using Open = std::function<std::unique_ptr<ReadSource>()>;

  /// `sources` is the number of calls to add(), at least one.
  ScatteredRead(runtime::Shard& here, std::size_t sources, ReadWait wait);

  /// `open` is called on the shard `there`.
  void add(runtime::Shard& there, Open open);
  /// Returns how long it waited for data.
  runtime::Task<Duration> wait();
  runtime::Task<> read(ReadLimit limit);

  /// The number of partitions in all sources. Valid after wait().
  std::size_t partitions() const;

 private:
  struct Link {
    runtime::Shard* there = nullptr;
    Open open;
    // Used on the request's shard.
    std::unique_ptr<ReadSource> local;  // null: the source is on another shard
    Readable readable;
    // Belongs to the source's shard from the message that starts a round until the reply.
    replication::ReadRound round;
    // Used on the source's shard.
    Doorbell* doorbell = nullptr;
    bool has_round = false;
  };

  runtime::Task<> serve(Link& link);
  void note_reply();
  runtime::Task<> wait_for_replies();
  runtime::Task<> run_round(const replication::ReadRound& round);
  void refresh_local();
  std::optional<std::uint64_t> available() const;
  RemoteProgress remote() const;
  bool is_satisfied() const;
  Duration longest_wait() const;
  runtime::Task<> await_cached();
  runtime::Task<> gather(Duration waited);

  runtime::Shard& here_;
  const ReadWait wait_;
  Doorbell changed_;
  std::size_t replies_due_ = 0;
  std::vector<Link> links_;  // never reallocated
};

}  // namespace cairn::broker
