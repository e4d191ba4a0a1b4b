// SPDX-License-Identifier: Apache-2.0
#include "cluster_status.hpp"

#include <algorithm>
#include <charconv>

#include <cairn/transport/shown_certificate.hpp>

namespace cairn::cli {

using client::Admin;
using runtime::Task;

Task<Result<std::map<TopicPartition, client::Reassignment>>> moves_under_way(Admin& admin) {
  auto moves = co_await admin.list_reassignments();
  if (!moves && moves.error().code == ErrorCode::unsupported_version) {
    co_return std::map<TopicPartition, client::Reassignment>{};
  }
  co_return moves;
}

Task<Result<std::map<std::string, std::int32_t>>> min_isr_of(Admin& admin,
                                                             std::vector<std::string> topics) {
  constexpr std::size_t at_once = 1000;
  std::map<std::string, std::int32_t> out;
  for (std::size_t first = 0; first < topics.size(); first += at_once) {
    const auto end = std::min(first + at_once, topics.size());
    std::vector<std::string> some(topics.begin() + static_cast<std::ptrdiff_t>(first),
                                  topics.begin() + static_cast<std::ptrdiff_t>(end));
    std::vector<std::string> keys = {"min.insync.replicas"};
    CO_TRY(const auto configs,
           co_await admin.describe_topic_configs(std::move(some), std::move(keys)));
    for (const auto& [topic, entries] : configs) {
      for (const auto& entry : entries) {
        const std::string text = entry.value.value_or("");
        std::int32_t value = 1;
        std::from_chars(text.data(), text.data() + text.size(), value);
        out[topic] = value;
      }
    }
  }
  co_return out;
}

namespace {

constexpr std::chrono::days expiry_warning_period(30);

Task<> look_at_certificate(Session& session, client::BrokerNode broker,
                           std::shared_ptr<const security::TlsContext> tls,
                           std::vector<ExpiringCertificate>& ending) {
  constexpr Duration handshake_timeout = std::chrono::seconds(2);
  auto shown = co_await transport::shown_certificate(
      session.shard, session.network, broker.endpoint, std::move(tls), handshake_timeout);
  if (shown && shown->expires - session.shard.clock().wall() < expiry_warning_period) {
    ending.push_back({broker.id, *std::move(shown)});
  }
}

Task<std::vector<ExpiringCertificate>> ending_certificates(
    Session& session, const client::ClientOptions& options,
    std::vector<client::BrokerNode> brokers) {
  std::vector<ExpiringCertificate> ending;
  if (options.security.tls == nullptr) co_return ending;
  std::vector<Task<>> queries;
  for (auto& broker : brokers) {
    queries.push_back(
        look_at_certificate(session, std::move(broker), options.security.tls, ending));
  }
  co_await runtime::do_all(session.shard.context(), std::move(queries));
  std::ranges::sort(ending, {}, &ExpiringCertificate::broker);
  co_return ending;
}

using Reassignments = std::map<TopicPartition, client::Reassignment>;

/// Uses separate connections: a leader that has lost its majority does not respond, which would
/// block later requests on the same connection.
Task<Result<Reassignments>> query_moves(Session& session, Globals globals) {
  globals.timeout_seconds = std::min(globals.timeout_seconds, 2.0);
  Admin admin(session.shard, session.network, globals.client_options());
  auto moves = co_await moves_under_way(admin);
  co_await admin.stop();
  co_return moves;
}

}  // namespace

Task<Result<ClusterStatus>> look_at(Session& session, Globals globals, Admin& admin) {
  ClusterStatus status;
  CO_TRY(status.cluster, co_await admin.describe_cluster());
  CO_TRY(status.topics, co_await admin.list_topics());
  std::vector<std::string> names;
  for (const auto& topic : status.topics) names.push_back(topic.name);
  CO_TRY(status.min_isr, co_await min_isr_of(admin, std::move(names)));
  // The remaining state comes from the controller. If there is none, that is the problem to report.
  status.quorum = co_await admin.describe_quorum_as_known();
  if (status.is_as_last_known()) co_return status;
  auto moves = co_await query_moves(session, globals);
  if (!moves && is_retriable(moves.error().code)) {  // the leader may have lost its majority
    status.quorum = co_await admin.describe_quorum_as_known();
    if (status.is_as_last_known()) co_return status;
    moves = co_await query_moves(session, std::move(globals));
  }
  CO_TRY(status.moves, std::move(moves));
  co_return status;
}

Task<> add_ending_certificates(Session& session, Admin& admin, ClusterStatus& status) {
  if (status.is_as_last_known()) co_return;
  status.ending =
      co_await ending_certificates(session, admin.cluster().options(), status.cluster.brokers);
}

Task<> add_open_transactions(Admin& admin, ClusterStatus& status) {
  if (status.is_as_last_known()) co_return;
  auto found = co_await find_open_transactions(admin, by_leader(status.topics));
  if (found) status.open = std::move(found->all);
}

}  // namespace cairn::cli
