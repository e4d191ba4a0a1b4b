// SPDX-License-Identifier: Apache-2.0
// A client's connections and its picture of the cluster. Metadata of the followed topics is fetched
// when it is old, when somebody says it is stale, and at most once a backoff. A broker has up to
// one connection a channel, so that no heartbeat waits behind a long fetch. Owner: Producer,
// Consumer or Admin; stop() it before it dies. One shard.
#pragma once

#include <functional>
#include <list>
#include <set>

#include <cairn/client/metadata_cache.hpp>
#include <cairn/client/options.hpp>
#include <cairn/runtime/shard.hpp>
#include <cairn/transport/peer.hpp>

namespace cairn::client {

/// Exponential, with jitter of a fifth either way, as Kafka's clients wait.
class Backoff {
 public:
  Backoff(Duration first, Duration limit) : first_(first), limit_(limit) {}
  explicit Backoff(const ClientOptions& options)
      : Backoff(options.retry_backoff, options.retry_backoff_max) {}

  Duration next(Random& random);
  void reset() { attempts_ = 0; }

 private:
  Duration first_;
  Duration limit_;
  int attempts_ = 0;
};

/// Tells what fails for a moment, as while a leader changes, from what lasts and is worth a word.
class Outage {
 public:
  /// Told of each failure, and when that attempt began. True once, when they have gone on for
  /// seconds.
  bool lasts(Instant began, Instant now);

 private:
  Instant since_{};
  Instant next_by_{};  // else it was over
  bool told_ = false;
};

/// Brokers learn of a new topic one after the other: one that does not know it is believed only
/// after this time.
inline constexpr Duration news_of_topics = seconds(1);

enum class Channel : std::uint8_t { data, control, group };
enum class CoordinatorKind : std::int8_t { group = 0, transaction = 1 };  // FindCoordinator's

class AwaitedAnswer;

class Cluster {
 public:
  Cluster(runtime::Shard& shard, runtime::Network& network, ClientOptions options);
  /// Ends all calls and background work.
  runtime::Task<> stop();

  runtime::Shard& shard() { return shard_; }
  const ClientOptions& options() const { return options_; }
  const MetadataCache& metadata() const { return cache_; }
  MetadataCache& metadata() { return cache_; }
  Instant now() { return shard_.clock().now(); }
  Instant call_deadline() { return now() + options_.request_timeout; }
  Instant api_deadline() { return now() + options_.api_timeout; }
  /// Waits before another attempt. False, at once, if that would begin at `deadline` or later;
  /// false, too, if the calling task is cancelled.
  runtime::Task<bool> pause(Backoff& backoff, Instant deadline = Instant::max());

  /// Topics whose metadata is kept. Following all is for patterns.
  void follow(const std::string& topic);
  void unfollow(const std::string& topic);
  void follow_all();
  /// Whether asking for a topic may create it (produce).
  void allow_creation(bool allow) { allow_creation_ = allow; }

  /// Asks for new metadata soon, without waiting.
  void mark_stale();
  /// The same for who waits for the leader of a partition that has none.
  void miss_leader(const TopicPartition& partition);
  /// Fetches metadata now (or joins the fetch under way), trying all brokers known until
  /// `deadline`.
  runtime::Task<Result<>> refresh(Instant deadline);
  /// Follows the topic and returns once it is known with its leaders, or fails with what the
  /// cluster said of it last.
  runtime::Task<Result<>> await_topic(std::string topic, Instant deadline);
  /// Set each time metadata was applied.
  runtime::Event& refreshed() { return refreshed_; }
  std::uint64_t version() const { return version_; }

  /// The connection to a broker; broker_not_available if metadata does not name it.
  Result<std::shared_ptr<transport::Peer>> peer(BrokerId broker, Channel channel);
  /// The same once it stands. A broker that stays out of reach is named in the log.
  runtime::Task<Result<std::shared_ptr<transport::Peer>>> reach(BrokerId broker, Channel channel,
                                                                Instant deadline);
  /// Some broker that answers: one known, or one of the bootstrap list.
  runtime::Task<Result<std::shared_ptr<transport::Peer>>> any_peer(Instant deadline);

  // One call: it waits for request_timeout at most, whatever the deadline, so that a broker that
  // has gone without a word leaves time to ask another.
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call(BrokerId broker, Channel channel,
                                                         Request request, Instant deadline) {
    const Instant patience = std::min(deadline, call_deadline());
    CO_TRY(auto to, co_await reach(broker, channel, patience));
    co_return co_await to->call_by(std::move(request), std::nullopt, patience);
  }
  template <class Request>
  runtime::Task<Result<typename Request::Response>> call_any(Request request, Instant deadline) {
    CO_TRY(auto to, co_await any_peer(deadline));
    co_return co_await to->call_by(std::move(request), std::nullopt,
                                   std::min(deadline, call_deadline()));
  }

  /// The coordinator of a group or of a transactional id, asked anew, tried again while the cluster
  /// says it will be there.
  runtime::Task<Result<BrokerId>> find_coordinator(CoordinatorKind kind, std::string key,
                                                   Instant deadline);
  runtime::Task<Result<BrokerId>> find_group_coordinator(std::string group, Instant deadline) {
    return find_coordinator(CoordinatorKind::group, std::move(group), deadline);
  }

 private:
  friend class AwaitedAnswer;

  struct PeerKey {
    BrokerId broker;
    Channel channel;
    auto operator<=>(const PeerKey&) const = default;
  };

  runtime::Task<> keep_fresh();
  runtime::Task<> look_for_overdue();
  bool is_overdue(BrokerId broker);
  runtime::Task<Result<>> fetch_metadata(Instant deadline);
  protocol::MetadataRequest metadata_request() const;
  std::shared_ptr<transport::Peer> make_peer(const runtime::Endpoint& endpoint);
  void start();

  runtime::Shard& shard_;
  ClientOptions options_;
  transport::SecureNetwork network_;
  MetadataCache cache_;
  std::set<std::string> followed_;
  bool follow_all_ = false;
  bool allow_creation_ = false;
  bool started_ = false;
  bool stale_ = true;
  bool fetching_ = false;
  std::uint64_t version_ = 0;
  Instant fetched_at_{};
  Result<> last_fetch_;
  runtime::Event refreshed_;
  runtime::Event fetch_ended_;
  runtime::Event wanted_;
  std::map<PeerKey, std::shared_ptr<transport::Peer>> peers_;
  std::vector<std::shared_ptr<transport::Peer>> bootstrap_peers_;
  std::vector<std::shared_ptr<transport::Peer>> retired_;  // replaced; stopped at stop()
  std::size_t next_any_ = 0;
  std::map<BrokerId, Outage> out_of_reach_;
  // Shared: where a process ends amid requests, their frames may go after their client.
  std::shared_ptr<std::list<const AwaitedAnswer*>> awaited_ =
      std::make_shared<std::list<const AwaitedAnswer*>>();
  runtime::Event awaits_more_;
  Outage leaderless_;
  runtime::TaskGroup tasks_;
};

/// A request under way on a broker's data channel, which should be answered by `due`. While it is
/// not, the cluster is asked who leads, and once that broker is not `wanted` any more its
/// connection is closed and the request fails: a process that was stopped, or a network that is
/// silent, would keep it for request.timeout.ms.
class AwaitedAnswer {
 public:
  AwaitedAnswer(Cluster& cluster, BrokerId from, Instant due, std::function<bool()> wanted);
  AwaitedAnswer(const AwaitedAnswer&) = delete;
  AwaitedAnswer& operator=(const AwaitedAnswer&) = delete;
  ~AwaitedAnswer();

 private:
  friend class Cluster;

  std::shared_ptr<std::list<const AwaitedAnswer*>> all_;
  BrokerId from_;
  Instant due_;
  std::function<bool()> wanted_;
};

}  // namespace cairn::client
