// SPDX-License-Identifier: Apache-2.0
// One ShareFetch or ShareAcknowledge request in progress: its partitions, grouped by the data shard
// that owns them, each with its acknowledgements and its results. Fetching uses the waiting and the
// byte budget of Fetch (sharding/scattered_read.hpp). Owner: the request's handler.
#pragma once

#include <cairn/coordinator/shard_owners.hpp>
#include <cairn/protocol/messages/share_fetch.hpp>

#include "authorization/access.hpp"
#include "share_partition.hpp"

namespace cairn::broker {

/// It belongs to the shard of its partition while a step runs there.
struct ShareEntry {
  share::SessionPartition id;
  std::optional<Error> error = {};  // of the partition, or of its fetch
  bool has_acknowledgements = false;
  std::vector<share::Acknowledgement> acknowledgements = {};
  std::optional<Error> acknowledge_error = {};
  std::optional<std::uint64_t> rank = {};  // nothing: it is not fetched
  AcquiredBatches acquired = {};
};

class ShareExchange {
 public:
  ShareExchange(Broker& broker, const RequestContext& context, share::SessionKey key);

  const share::SessionKey& key() const { return key_; }
  const std::map<share::SessionPartition, ShareEntry>& entries() const { return entries_; }
  /// A new entry has an error if the topic is unknown or the client may not read it.
  ShareEntry& entry(const share::SessionPartition& id);

  /// Applies the acknowledgements of all entries, and waits until they are stored.
  runtime::Task<> acknowledge();
  runtime::Task<> fetch(const protocol::ShareFetchRequest& request,
                        const std::vector<share::SessionPartition>& partitions, Instant deadline);
  /// The member no longer reads these partitions.
  void forget(const std::vector<share::SessionPartition>& partitions);

 private:
  struct ShardEntries {
    Broker* broker = nullptr;
    std::vector<ShareEntry*> entries = {};
  };

  std::optional<Error> check(const share::SessionPartition& id);
  Broker& owner_of(const share::SessionPartition& id) const;
  std::vector<ShardEntries> by_shard(bool (*is_wanted)(const ShareEntry&));
  runtime::Task<> acknowledge_on(const ShardEntries& shard) const;

  Broker& broker_;
  const RequestContext& context_;
  const share::SessionKey key_;
  const coordinator::ShardOwners owners_;
  Access access_;
  std::map<TopicId, bool> may_read_;
  std::map<share::SessionPartition, ShareEntry> entries_;
};

}  // namespace cairn::broker
