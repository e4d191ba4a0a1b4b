// SPDX-License-Identifier: Apache-2.0
// The transaction coordinator of a FakeCluster, for one transactional ID. Tracks epochs, the open
// transaction and the committed records. Requests are logged as "produce/13" or "end commit/5".
// Owner: the test.
#pragma once

#include <cairn/protocol/messages/add_offsets_to_txn.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>
#include <cairn/protocol/messages/end_txn.hpp>
#include <cairn/protocol/messages/find_coordinator.hpp>
#include <cairn/protocol/messages/txn_offset_commit.hpp>

#include "fake_cluster.hpp"

namespace cairn::client::testing {

class FakeTransactions {
 public:
  /// `version`: the finalized transaction.version, 1 or 2.
  FakeTransactions(FakeCluster& cluster, std::int16_t version) : cluster_(cluster) {
    cluster.transaction_version = version;
    cluster.script = [this](const Asked& received) { return serve(received); };
  }

  /// Called with each request's note; returns an error to respond with instead of serving it.
  std::function<std::optional<ErrorCode>(const std::string&)> refuse;
  /// Requests that are served, but whose responses are dropped.
  std::set<std::string> lose;
  std::function<bool()> loses;  // whether to drop any given response
  std::vector<std::string> notes;
  std::map<std::string, std::int64_t> offsets;  // committed, by "group partition"
  std::int16_t epoch = -1;

  /// Aborts and bumps the epoch, as a coordinator does on a timeout or when it fences a producer.
  void bump() {
    finish(false);
    epoch++;
  }
  /// The values that a read_committed consumer would see.
  std::vector<std::string> committed(std::int32_t partition) {
    std::vector<std::string> out;
    const auto& values = cluster_.log(partition).values;
    for (std::size_t i = 0; i < values.size(); i++) {
      if (counts_.contains({partition, i})) out.push_back(values[i]);
    }
    return out;
  }
  int count(const std::string& note) const { return int(std::ranges::count(notes, note)); }

 private:
  using Place = std::pair<std::int32_t, std::size_t>;

  std::optional<Reply> serve(const Asked& received) {
    switch (received.key) {
      case protocol::ApiKey::find_coordinator: {
        protocol::FindCoordinatorResponse response;
        response.coordinators.push_back(
            {.key = "any", .node_id = 1, .host = "memory", .port = FakeCluster::port});
        return answer(response, received.version);
      }
      case protocol::ApiKey::init_producer_id:
        return serve(received, "init", &FakeTransactions::init);
      case protocol::ApiKey::add_partitions_to_txn:
        return serve(received, "add", &FakeTransactions::add);
      case protocol::ApiKey::add_offsets_to_txn:
        return serve(received, "add offsets", &FakeTransactions::add_offsets);
      case protocol::ApiKey::txn_offset_commit:
        return serve(received, "offsets", &FakeTransactions::commit_offsets);
      case protocol::ApiKey::end_txn: {
        const auto request =
            protocol::decode<protocol::EndTxnRequest>(received.body, received.version);
        return serve(received, request->committed ? "end commit" : "end abort",
                     &FakeTransactions::end);
      }
      case protocol::ApiKey::produce:
        return serve(received, "produce", &FakeTransactions::produce);
      default:
        return std::nullopt;
    }
  }

  Reply serve(const Asked& received, const std::string& what,
              Reply (FakeTransactions::*serving)(const Asked&, ErrorCode)) {
    notes.push_back(fmt::format("{}/{}", what, received.version));
    const auto refused = refuse ? refuse(notes.back()) : std::nullopt;
    auto reply = (this->*serving)(received, refused.value_or(ErrorCode::none));
    return lose.erase(notes.back()) > 0 || (loses && loses()) ? cut() : reply;
  }

  Reply init(const Asked& received, ErrorCode error) {
    protocol::InitProducerIdResponse response;
    response.error_code = error;
    if (error == ErrorCode::none) bump();
    response.producer_id = 7;
    response.producer_epoch = epoch;
    return answer(response, received.version);
  }

  Reply add(const Asked& received, ErrorCode error) {
    const auto request =
        protocol::decode<protocol::AddPartitionsToTxnRequest>(received.body, received.version);
    protocol::AddPartitionsToTxnResponse response;
    for (const auto& topic : request->v3_and_below_topics) {
      auto& out = response.results_by_topic_v3_and_below.emplace_back();
      out.name = topic.name;
      for (const auto partition : topic.partitions) {
        out.results_by_partition.push_back({partition, error, {}});
      }
    }
    is_open_ = is_open_ || error == ErrorCode::none;
    return answer(response, received.version);
  }

  Reply add_offsets(const Asked& received, ErrorCode error) {
    protocol::AddOffsetsToTxnResponse response;
    response.error_code = error;
    is_open_ = is_open_ || error == ErrorCode::none;
    return answer(response, received.version);
  }

  Reply commit_offsets(const Asked& received, ErrorCode error) {
    const auto request =
        protocol::decode<protocol::TxnOffsetCommitRequest>(received.body, received.version);
    if (request->producer_epoch != epoch) error = ErrorCode::invalid_producer_epoch;
    protocol::TxnOffsetCommitResponse response;
    for (const auto& topic : request->topics) {
      auto& out = response.topics.emplace_back();
      out.name = topic.name;
      for (const auto& partition : topic.partitions) {
        out.partitions.push_back({partition.partition_index, error, {}});
        if (error != ErrorCode::none) continue;
        const auto name = fmt::format("{} {}", request->group_id, partition.partition_index);
        pending_offsets_[name] = partition.committed_offset;
        is_open_ = true;
      }
    }
    return answer(response, received.version);
  }

  Reply produce(const Asked& received, ErrorCode error) {
    const auto request =
        protocol::decode<protocol::ProduceRequest>(received.body, received.version);
    if (request->transactional_id != "id") error = ErrorCode::transactional_id_authorization_failed;
    protocol::ProduceResponse response;
    for (const auto& topic : request->topic_data) {
      auto& out = response.responses.emplace_back();
      out.name = topic.name;
      out.topic_id = topic.topic_id;
      for (const auto& data : topic.partition_data) {
        const auto batch = record::BatchView::parse(data.records->view());
        auto refused = error;
        if (!batch->is_transactional()) refused = ErrorCode::invalid_record;
        if (batch->producer_epoch().value() != epoch) refused = ErrorCode::invalid_producer_epoch;
        if (refused != ErrorCode::none) {
          out.partition_responses.push_back({.index = data.index, .error_code = refused});
          continue;
        }
        const auto before = cluster_.log(data.index).values.size();
        out.partition_responses.push_back(cluster_.append_batch(data.index, data.records->view()));
        for (auto i = before; i < cluster_.log(data.index).values.size(); i++) {
          pending_.insert({data.index, i});
        }
        is_open_ = true;
      }
    }
    return answer(response, received.version);
  }

  /// Version 5 recognizes a retry by its epoch, and returns the next epoch.
  Reply end(const Asked& received, ErrorCode error) {
    const auto request = protocol::decode<protocol::EndTxnRequest>(received.body, received.version);
    protocol::EndTxnResponse response;
    const bool is_v2 = received.version >= 5;
    const bool repeats = is_v2 ? request->producer_epoch + 1 == epoch : !is_open_;
    if (error != ErrorCode::none) {
      response.error_code = error;
    } else if (repeats) {
      if (request->committed != last_committed_) response.error_code = ErrorCode::invalid_txn_state;
    } else if (request->producer_epoch != epoch) {
      response.error_code = ErrorCode::producer_fenced;
    } else {
      finish(request->committed);
      if (is_v2) epoch++;
    }
    response.producer_id = 7;
    response.producer_epoch = epoch;
    return answer(response, received.version);
  }

  void finish(bool commits) {
    if (commits) {
      counts_.merge(pending_);
      for (const auto& [name, offset] : pending_offsets_) offsets[name] = offset;
    }
    pending_.clear();
    pending_offsets_.clear();
    is_open_ = false;
    last_committed_ = commits;
  }

  FakeCluster& cluster_;
  std::set<Place> counts_;
  std::set<Place> pending_;
  std::map<std::string, std::int64_t> pending_offsets_;
  bool is_open_ = false;
  bool last_committed_ = false;
};

}  // namespace cairn::client::testing
