// SPDX-License-Identifier: Apache-2.0
// Fetch (key 1), versions 4-18. Sessions from 7 (KIP-227), leader epochs from 9 (KIP-320),
// followers serve consumers from 11 (KIP-392), divergence from 12 (KIP-595), topic ids from 13
// (KIP-516), the new leader's address from 16 (KIP-951). A request has one session, one min_bytes
// and one max_bytes on any number of shards; each shard's partitions are a FetchPart.
#include <algorithm>
#include <bit>
#include <chrono>
#include <unordered_map>

#include <cairn/base/clamp.hpp>
#include <cairn/base/mutant.hpp>
#include <cairn/partition/partition_table.hpp>
#include <cairn/partition/tiered_logs.hpp>
#include <cairn/replication/early_fetch.hpp>

#include "apis.hpp"
#include "authorization/access.hpp"
#include "fetch_part.hpp"
#include "fetch_partitions.hpp"
#include "handlers/on_controller.hpp"
#include "status/client_events.hpp"

namespace cairn::broker {
namespace {

using namespace protocol;

constexpr std::int16_t first_version_with_session = 7;
constexpr std::int16_t first_version_by_id = 13;

/// On the first data shard, after the cache has closed the session.
void drop_session_partitions(Broker& first, const FetchSessionCache::Session& closed) {
  if (closed == nullptr) return;
  for (Broker* each : first.shards) {
    runtime::post(each->shard, [each, key = closed->key] { each->session_partitions.erase(key); });
  }
}

class Fetch {
 public:
  Fetch(Broker& broker, const RequestContext& context, const FetchRequest& request)
      : broker_(broker),
        first_(*broker.shards.front()),
        context_(context),
        request_(request),
        is_follower_(PartitionReader::replica_of(context, request) >= 0),
        call_{.context = context,
              .request = request,
              .owners = {broker.share, broker.image()},
              .by_id = context.version >= first_version_by_id} {}

  runtime::Task<FetchResponse> run() {
    FetchPartitions requested =
        partitions_of(request_, call_.by_id ? TopicsBy::id : TopicsBy::name, broker_.partitions);
    if (is_follower_ && replication::is_flush_report(request_)) {
      co_await note_flush_report(std::move(requested.named));
      co_return FetchResponse{};
    }
    const auto begun = co_await begin_session(requested.named.size());
    if (!begun) co_return FetchResponse{.error_code = begun.error().code};
    call_.forgotten = std::move(requested.forgotten);
    distribute(std::move(requested.named));
    co_await wait_and_read();
    if (std::ranges::any_of(shards_, &ShardFetch::came_late)) co_await close_session();
    if (std::ranges::any_of(shards_, &ShardFetch::was_overtaken)) {
      co_return FetchResponse{.error_code = ErrorCode::invalid_fetch_session_epoch};
    }
    co_return response();
  }

 private:
  /// A part records the follower's progress when it is created. Its next fetch gets any error.
  runtime::Task<> note_flush_report(std::vector<replication::FetchPartition> named) {
    distribute(std::move(named));
    for (ShardFetch& one : shards_) {
      co_await runtime::call_on(broker_.shard, one.broker->shard,
                                [this, &one] { const FetchPart part(call_, one); });
    }
  }

  FetchSessionTerms terms() const {
    FetchSessionTerms terms{.is_follower = is_follower_, .uses_topic_ids = call_.by_id};
    // A follower's permission does not depend on the partitions, and is checked for each request.
    if (!broker_.config.authorizer.enabled || is_follower_) return terms;
    const Access access(broker_.config, broker_.image(), context_, DecidedBy::broker);
    if (access.is_limited()) {
      terms.permission = {context_.caller.principal, context_.caller.host, access.rules()};
    }
    return terms;
  }

  runtime::Task<Result<>> begin_session(std::size_t partitions) {
    if (context_.version < first_version_with_session) co_return Result<>{};
    // Taken before any wait, so that these are the ACLs that authorized the request.
    const FetchSessionTerms requested = terms();
    const std::int32_t id = request_.session_id;
    const std::int32_t epoch = request_.session_epoch;
    ConnectionState* const connection = context_.resources.kept;
    if (epoch == NodeFetchSession::initial_epoch || epoch == NodeFetchSession::final_epoch) {
      if (id != 0) co_await close_session();
      if (epoch == NodeFetchSession::final_epoch) co_return Result<>{};
      call_.session = co_await runtime::call_on(broker_.shard, first_.shard, [&] {
        auto opened =
            first_.fetch_sessions.open(requested, partitions, first_.shard.random(), first_.now());
        drop_session_partitions(first_, opened.evicted);
        return std::move(opened.session);
      });
    } else {
      if (connection != nullptr) call_.session = connection->fetch_session;
      if (call_.session == nullptr || call_.session->id != id) {
        call_.session = co_await runtime::call_on(broker_.shard, first_.shard,
                                                  [&] { return first_.fetch_sessions.find(id); });
      }
      if (call_.session == nullptr) co_return fail(ErrorCode::fetch_session_id_not_found);
      CO_TRY(call_.number, call_.session->advance(epoch, requested, broker_.now()));
    }
    if (connection != nullptr) connection->fetch_session = call_.session;
    co_return Result<>{};
  }

  runtime::Task<> close_session() {
    return runtime::call_on(broker_.shard, first_.shard, [this] {
      drop_session_partitions(first_, first_.fetch_sessions.close(request_.session_id));
    });
  }

  ShardFetch& on_shard(int index) {
    Broker* const there = broker_.shards[static_cast<std::size_t>(index)];
    const auto found = std::ranges::find(shards_, there, &ShardFetch::broker);
    return found != shards_.end() ? *found : shards_.emplace_back(ShardFetch{.broker = there});
  }

  /// Gives each named partition to its owner, and adds the shards that the session has used before.
  void distribute(std::vector<replication::FetchPartition> named) {
    const coordinator::ShardOwners& owners = call_.owners;
    for (std::size_t position = 0; position < named.size(); ++position) {
      named[position].rank = {call_.number, position};
    }
    if (owners.count() == 1) {
      on_shard(0).named = std::move(named);
      return;
    }
    for (replication::FetchPartition& one : named) {
      const replication::FetchKey& key = one.key;
      if (call_.by_id && call_.session != nullptr && !owners.knows(key.topic_id) && !MUTANT("S3")) {
        for (int shard = 0; shard < owners.count(); ++shard) on_shard(shard).named.push_back(one);
        continue;
      }
      const int owner = call_.by_id ? owners.of(key.topic_id, key.partition)
                                    : owners.of(key.topic, key.partition);
      on_shard(owner).named.push_back(std::move(one));
    }
    if (call_.session != nullptr) {
      std::uint64_t bits = 0;
      for (const ShardFetch& one : shards_) bits |= std::uint64_t{1} << one.broker->share.index;
      for (bits = call_.session->add_shards(bits); bits != 0; bits &= bits - 1) {
        on_shard(std::countr_zero(bits));
      }
    }
    if (shards_.empty()) on_shard(owners.here());
    if (context_.resources.kept == nullptr) return;
    for (const ShardFetch& one : shards_) {
      context_.resources.kept->preference.note(one.broker->share.index);
    }
  }

  runtime::Task<> wait_and_read() {
    const int max_bytes = std::max(std::min(request_.max_bytes, broker_.config.fetch.max_bytes), 0);
    // min_bytes is capped, because a response cannot hold more than max_bytes.
    const int min_bytes = clamp_value(request_.min_bytes, 0, max_bytes);
    const partition::TieredLogs* const tiered = broker_.partitions.tiered_logs();
    ScatteredRead reads(
        broker_.shard, shards_.size(),
        {.min_bytes = static_cast<std::uint64_t>(min_bytes),
         .max_wait = std::chrono::milliseconds(request_.max_wait_ms),
         .gather = is_follower_ ? nullptr : context_.resources.gather,
         .remote_wait =
             is_follower_ || tiered == nullptr ? Duration() : tiered->limits().fetch_wait});
    for (ShardFetch& one : shards_) {
      reads.add(one.broker->shard,
                [this, &one] { return std::make_unique<FetchPart>(call_, one); });
    }
    const Duration waited = co_await reads.wait();
    context_.note_wait(waited);
    if (!is_follower_ && min_bytes > 1) record_long_wait(min_bytes, waited);
    if (call_.session != nullptr) call_.session->set_size(reads.partitions());
    co_await reads.read({.max_bytes = static_cast<std::size_t>(max_bytes),
                         .memory = context_.resources.answer,
                         .ignores_memory = is_follower_,
                         .reads_nothing = context_.resources.over_quota});
  }

  /// Clients wait 500 ms by default, which nobody takes for a fault.
  void record_long_wait(int min_bytes, Duration waited) const {
    if (waited < std::chrono::seconds(2)) return;
    record_for(context_.caller, broker_.shard,
               {.kind = EventKind::reading,
                .code = event_code::fetch_waited,
                .detail = fmt::format("{} {}", min_bytes, request_.max_wait_ms)});
  }

  FetchResponse response() {
    FetchResponse response;
    if (call_.session != nullptr) response.session_id = call_.session->id;
    std::vector<FetchEntry*> entries;
    for (ShardFetch& one : shards_) {
      for (FetchEntry& entry : one.entries) entries.push_back(&entry);
      for (auto& node : one.node_endpoints) {
        const auto is_same = [&node](const auto& other) { return other.node_id == node.node_id; };
        if (std::ranges::any_of(response.node_endpoints, is_same)) continue;
        response.node_endpoints.push_back(std::move(node));
      }
    }
    if (call_.by_id && call_.session != nullptr && shards_.size() > 1) drop_copies(entries);
    if (!std::ranges::is_sorted(entries, {}, &FetchEntry::rank))
      std::ranges::sort(entries, {}, &FetchEntry::rank);
    auto& topics = response.responses;
    for (FetchEntry* entry : entries) {
      if (topics.empty() || (call_.by_id ? topics.back().topic_id != entry->key.topic_id
                                         : topics.back().topic != entry->key.topic)) {
        auto& topic = topics.emplace_back();
        topic.topic = entry->key.topic;
        topic.topic_id = entry->key.topic_id;
      }
      topics.back().partitions.push_back(std::move(entry->data));
    }
    return response;
  }

  /// Every shard reports a partition of an unknown topic ID. The better informed entry is kept: its
  /// shard has already learned of the topic, or remembers the name that it had.
  void drop_copies(std::vector<FetchEntry*>& entries) const {
    std::unordered_map<replication::FetchKey, FetchEntry*, replication::FetchKeyHash> first;
    std::erase_if(entries, [&](FetchEntry* entry) {
      if (call_.owners.knows(entry->key.topic_id)) return false;
      const auto [kept, is_new] = first.try_emplace(entry->key, entry);
      const auto knowledge = [](const FetchEntry& of) {
        return std::pair(of.data.error_code == ErrorCode::none,
                         of.data.error_code != ErrorCode::unknown_topic_id);
      };
      FetchEntry& counted = *kept->second;
      if (knowledge(*entry) > knowledge(counted)) counted.data = std::move(entry->data);
      counted.rank = std::min(counted.rank, entry->rank);
      return !is_new;
    });
  }

  Broker& broker_;
  Broker& first_;  // has the node's session cache
  const RequestContext& context_;
  const FetchRequest& request_;
  bool is_follower_;
  FetchCall call_;
  std::vector<ShardFetch> shards_;
};

}  // namespace

runtime::Task<FetchResponse> handle(Broker& broker, const RequestContext& context,
                                    FetchRequest request) {
  if (context.caller
          .on_controller_listener) {  // the metadata log, for the quorum and its observers
    auto requested =
        ask_controller(broker, &controller::Controller::fetch, std::move(request), context.version);
    co_return co_await std::move(requested);
  }
  broker.traffic.fetch_requests.add();
  Fetch fetch(broker, context, request);
  co_return co_await fetch.run();
}

}  // namespace cairn::broker
