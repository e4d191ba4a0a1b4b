// SPDX-License-Identifier: Apache-2.0
#include "share_exchange.hpp"

#include <cairn/base/clamp.hpp>
#include <cairn/base/required.hpp>

namespace cairn::broker {
namespace {

/// Longer than a failover of the share coordinator, and shorter than clients' request timeouts.
constexpr Duration acknowledge_timeout = std::chrono::seconds(15);

/// The partitions of one ShareFetch on one shard.
class ShareFetchPart final : public ReadSource {
 public:
  ShareFetchPart(Broker& broker, const share::SessionKey& key, std::span<ShareEntry* const> entries,
                 share::AcquireLimit limit)
      : member_(key.member), limit_(limit) {
    for (ShareEntry* entry : entries) {
      auto opened = broker.shares->open({key.group, entry->id.topic, entry->id.index});
      if (opened) {
        (*opened)->note_member(member_);
        wanted_.push_back({entry, *std::move(opened)});
      } else {
        entry->error = opened.error();
        has_error_ = true;
      }
    }
  }
  ShareFetchPart(const ShareFetchPart&) = delete;
  ShareFetchPart& operator=(const ShareFetchPart&) = delete;
  ~ShareFetchPart() override {
    for (const Wanted& one : wanted_) {
      if (one.watch) one.partition->unwatch(*one.watch);
    }
  }

  void watch(Doorbell& changed) override {
    for (Wanted& one : wanted_) one.watch = one.partition->watch(changed);
  }

  Readable offer() override {
    Readable readable{.offers = {}, .partitions = wanted_.size(), .is_urgent = has_error_};
    for (std::size_t index = 0; index < wanted_.size(); ++index) {
      if (!wanted_[index].partition->check()) readable.is_urgent = true;
      replication::ReadOffer offer = wanted_[index].partition->offer(member_, limit_.records);
      if (offer.records == 0) continue;
      offer.rank.position = required(wanted_[index].entry->rank);
      offer.index = index;
      // More bytes would not add to the response, so min_bytes is not waited for.
      readable.is_urgent |= offer.available > offer.limit;
      readable.offers.push_back(offer);
    }
    return readable;
  }

  runtime::Task<> read(std::span<replication::PlannedRead> reads) override {
    for (replication::PlannedRead& read : reads) {
      const Wanted& one = wanted_[read.index];
      auto acquired = co_await one.partition->fetch(member_, read, limit_);
      if (acquired) {
        one.entry->acquired = *std::move(acquired);
      } else {
        one.entry->error = acquired.error();
      }
      read.bytes = one.entry->acquired.records.size();
    }
  }

  runtime::Task<> finish(std::size_t) override {
    for (const Wanted& one : wanted_) {
      const auto active = one.partition->check();
      if (active) continue;
      one.entry->error = active.error();
      one.entry->acquired = {};
    }
    co_return;
  }

 private:
  struct Wanted {
    ShareEntry* entry = nullptr;
    std::shared_ptr<SharePartition> partition;
    std::optional<SharePartition::Watch> watch = {};
  };

  const std::string& member_;
  share::AcquireLimit limit_;
  std::vector<Wanted> wanted_;
  bool has_error_ = false;
};

/// A share partition that is not loaded has no locks.
Error why_not_loaded(const Broker& broker, const share::SessionPartition& id) {
  const PartitionIndex index(id.index);
  const auto partition = broker.partitions.find(id.topic, index);
  if (!partition) return {broker.partitions.why_missing(id.topic, index), ""};
  if (const auto leads = partition->check_leader(); !leads) return leads.error();
  return {ErrorCode::invalid_record_state, "No record of the partition is acquired."};
}

}  // namespace

ShareExchange::ShareExchange(Broker& broker, const RequestContext& context, share::SessionKey key)
    : broker_(broker),
      context_(context),
      key_(std::move(key)),
      owners_(broker.share, broker.image()),
      access_(broker.config, broker.image(), context, DecidedBy::broker) {
  access_.count_denials_in(broker.refusals, broker.now());
}

ShareEntry& ShareExchange::entry(const share::SessionPartition& id) {
  const auto [found, is_new] = entries_.try_emplace(id, ShareEntry{.id = id});
  if (is_new) found->second.error = check(id);
  return found->second;
}

/// The ACLs are checked for each request, because a session outlives changes to them.
std::optional<Error> ShareExchange::check(const share::SessionPartition& id) {
  const metadata::Topic* topic = access_.image().topic(id.topic);
  if (topic == nullptr) return Error{ErrorCode::unknown_topic_id, ""};
  if (broker_.config.authorizer.enabled) {
    const auto [known, is_new] = may_read_.try_emplace(id.topic);
    if (is_new) known->second = access_.may(AclOperation::read, AclResource::topic, topic->name);
    if (!known->second) return Error{ErrorCode::topic_authorization_failed, ""};
  }
  if (id.index >= 0 && id.index < topic->partition_count()) return std::nullopt;
  return Error{ErrorCode::unknown_topic_or_partition, ""};
}

Broker& ShareExchange::owner_of(const share::SessionPartition& id) const {
  return *broker_.shards[static_cast<std::size_t>(owners_.of(id.topic, PartitionIndex(id.index)))];
}

std::vector<ShareExchange::ShardEntries> ShareExchange::by_shard(
    bool (*is_wanted)(const ShareEntry&)) {
  std::vector<ShardEntries> shards;
  for (auto& [id, entry] : entries_) {
    if (entry.error || !is_wanted(entry)) continue;
    Broker* const owner = &owner_of(id);
    const auto found = std::ranges::find(shards, owner, &ShardEntries::broker);
    (found != shards.end() ? *found : shards.emplace_back(ShardEntries{owner}))
        .entries.push_back(&entry);
  }
  return shards;
}

runtime::Task<> ShareExchange::acknowledge() {
  const std::vector<ShardEntries> shards = by_shard([](const ShareEntry& entry) {
    return !entry.acknowledgements.empty() && !entry.acknowledge_error;
  });
  if (shards.empty()) co_return;
  const Instant began = broker_.now();
  std::vector<runtime::Task<>> parts;
  for (const ShardEntries& shard : shards) {
    parts.push_back(runtime::call_on(broker_.shard, shard.broker->shard,
                                     [this, &shard] { return acknowledge_on(shard); }));
  }
  co_await runtime::do_all(broker_.shard.context(), std::move(parts));
  context_.note_wait(broker_.now() - began);
}

/// On that shard.
runtime::Task<> ShareExchange::acknowledge_on(const ShardEntries& shard) const {
  std::vector<std::pair<ShareEntry*, std::shared_ptr<SharePartition>>> applied;
  for (ShareEntry* entry : shard.entries) {
    auto partition = shard.broker->shares->find({key_.group, entry->id.topic, entry->id.index});
    if (!partition) {
      entry->acknowledge_error = why_not_loaded(*shard.broker, entry->id);
    } else if (const auto done = partition->acknowledge(key_.member, entry->acknowledgements);
               !done) {
      entry->acknowledge_error = done.error();
    } else {
      applied.emplace_back(entry, std::move(partition));
    }
  }
  const Instant deadline = shard.broker->now() + acknowledge_timeout;
  for (const auto& [entry, partition] : applied) {
    const auto stored = co_await partition->wait_stored(deadline);
    if (!stored) entry->acknowledge_error = stored.error();
  }
}

runtime::Task<> ShareExchange::fetch(const protocol::ShareFetchRequest& request,
                                     const std::vector<share::SessionPartition>& partitions,
                                     Instant deadline) {
  constexpr std::int8_t record_limit_mode = 1;
  // The first partition changes with each request, so that all get a turn.
  auto turn = static_cast<std::uint64_t>(request.share_session_epoch);
  for (const share::SessionPartition& id : partitions) entry(id).rank = turn++ % partitions.size();
  const std::vector<ShardEntries> shards =
      by_shard([](const ShareEntry& entry) { return entry.rank.has_value(); });
  if (shards.empty() || request.max_records <= 0) co_return;
  for (const ShardEntries& shard : shards) {
    if (context_.resources.kept)
      context_.resources.kept->preference.note(shard.broker->share.index);
  }
  const share::AcquireLimit limit{.records = request.max_records,
                                  .is_strict = request.share_acquire_mode == record_limit_mode,
                                  .range_size = request.batch_size};
  const int max_bytes = std::max(std::min(request.max_bytes, broker_.config.fetch.max_bytes), 0);
  const auto has_result = [](const ShardEntries& shard) {
    return std::ranges::any_of(shard.entries, [](const ShareEntry* entry) {
      return entry->error || !entry->acquired.ranges.empty();
    });
  };
  // Other members may acquire the records that ended the wait. The request then waits again.
  while (true) {
    ScatteredRead reads(
        broker_.shard, shards.size(),
        {.min_bytes = static_cast<std::uint64_t>(clamp_value(request.min_bytes, 0, max_bytes)),
         .max_wait = deadline - broker_.now()});
    for (const ShardEntries& shard : shards) {
      reads.add(shard.broker->shard, [this, &shard, limit] {
        return std::make_unique<ShareFetchPart>(*shard.broker, key_, shard.entries, limit);
      });
    }
    context_.note_wait(co_await reads.wait());
    const ReadLimit read_limit{.max_bytes = static_cast<std::size_t>(max_bytes),
                               .memory = context_.resources.answer,
                               .reads_nothing = context_.resources.over_quota,
                               .max_records = request.max_records};
    co_await reads.read(read_limit);
    const bool may_wait = request.min_bytes > 0 && max_bytes > 0 && broker_.now() < deadline;
    if (!may_wait || std::ranges::any_of(shards, has_result)) co_return;
    co_await runtime::let_others();
    if (co_await runtime::cancelled()) co_return;
  }
}

void ShareExchange::forget(const std::vector<share::SessionPartition>& partitions) {
  for (const share::SessionPartition& id : partitions) {
    if (!owners_.knows(id.topic) || id.index < 0) continue;
    Broker& owner = owner_of(id);
    runtime::post(owner.shard, [&owner, key = key_, id] {
      const auto partition = owner.shares->find({key.group, id.topic, id.index});
      if (partition) partition->forget_member(key.member);
    });
  }
}

}  // namespace cairn::broker
