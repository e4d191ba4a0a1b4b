// SPDX-License-Identifier: Apache-2.0
// The requests of streams groups (KIP-1071). This class holds only soft state: deadlines, the
// configured topology, and what members report without it being stored. Owned by GroupMachine;
// `found` is its group with the requested ID, or null.
#pragma once

#include <map>
#include <memory>

#include <cairn/group/deadlines.hpp>
#include <cairn/group/group.hpp>
#include <cairn/group/streams/topology.hpp>

namespace cairn::group {

template <class G>
class RecordedDraft;

class StreamsProtocol {
 public:
  using Request = protocol::StreamsGroupHeartbeatRequest;

  StreamsProtocol(std::shared_ptr<const ClusterView> cluster, const GroupConfig& config)
      : cluster_(std::move(cluster)), fast_rebalance_(config.consumer.fast_rebalance) {}

  // heartbeat.cpp
  /// INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY.
  static Result<> check(const Request& request);
  /// Responds with StreamsHeartbeat. REQUIRES: check() succeeded.
  Decision heartbeat(RequestId id, const Caller& caller, const Request& request, const Group* found,
                     Now now);

  // protocol.cpp
  Decision describe(RequestId id, const std::string& group, const Group* found) const;
  void start_timers(const std::string& id, const StreamsGroup& group, Now now);
  void forget_member(const std::string& id, const std::string& member_id);
  void forget_group(const std::string& id) { soft_.erase(id); }
  std::optional<Instant> next_deadline() const { return deadlines_.earliest(); }
  std::optional<DeadlineKey> take_due(Now now) { return deadlines_.take_due(now.instant); }
  std::vector<machine::Record> expire(const DeadlineKey& due, const Group* found, Now now);

 private:
  using StreamsDraft = RecordedDraft<StreamsGroup>;
  struct Heartbeat;
  struct ReportedOffsets {
    std::vector<Request::TaskOffset> positions, ends;
  };
  struct SoftState {
    std::shared_ptr<const ConfiguredTopology> configured;
    std::int64_t topics_offset = 0;  // of the view, when `configured` was computed
    Instant delayed_until{};         // by the initial rebalance delay
    std::int32_t endpoint_epoch = 0;
    bool is_large = false;
    std::optional<std::string> shutdown_requester;
    std::map<std::string, ReportedOffsets, std::less<>> offsets;  // by member ID
  };

  // heartbeat.cpp
  Result<StreamsHeartbeat> decide(Heartbeat& beat);
  Result<StreamsHeartbeat> leave(Heartbeat& beat);
  Result<> configure(Heartbeat& beat) const;
  void note_report(Heartbeat& beat);
  StreamsHeartbeat respond(Heartbeat& beat);
  Milliseconds heartbeat_interval(const Heartbeat& beat);

  // protocol.cpp
  void remove_member(StreamsDraft& draft, const std::string& member_id, RebalanceReason reason);
  void assign(StreamsDraft& draft, const config::StreamsGroupSettings& settings);

  std::shared_ptr<const ClusterView> cluster_;
  bool fast_rebalance_;
  Deadlines deadlines_;
  std::map<std::string, SoftState, std::less<>> soft_;
};

}  // namespace cairn::group
