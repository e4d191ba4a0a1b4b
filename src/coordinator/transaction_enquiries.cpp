// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include <cairn/coordinator/transaction_enquiries.hpp>
#include <cairn/protocol/messages/add_partitions_to_txn.hpp>

namespace cairn::coordinator {

using runtime::Task;

namespace {

constexpr protocol::VersionRange between_brokers{4, 5};
constexpr Duration verification_timeout = std::chrono::seconds(2);
constexpr Duration pause_between_enquiries = std::chrono::milliseconds(5);

std::vector<ErrorCode> errors_of(const transaction::Added& response,
                                 const std::vector<TopicPartition>& partitions) {
  std::vector<ErrorCode> errors(partitions.size(), response.error);
  const transaction::Partitions missing(response.missing.begin(), response.missing.end());
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (missing.contains(partitions[i])) errors[i] = ErrorCode::transaction_abortable;
  }
  return errors;
}

protocol::AddPartitionsToTxnRequest request_of(const PartitionVerification& enquiry) {
  protocol::AddPartitionsToTxnRequest request;
  auto& one = request.transactions.emplace_back();
  one.transactional_id = enquiry.transactional_id;
  one.producer_id = enquiry.producer.id.value();
  one.producer_epoch = enquiry.producer.epoch.value();
  one.verify_only = enquiry.rule == record::EpochRule::kept;
  for (const TopicPartition& partition : enquiry.partitions) {
    const auto named =
        std::ranges::find(one.topics, partition.topic, [](const auto& t) { return t.name; });
    auto& topic = named == one.topics.end() ? one.topics.emplace_back() : *named;
    topic.name = partition.topic;
    topic.partitions.push_back(partition.partition.value());
  }
  return request;
}

}  // namespace

TransactionEnquiries::TransactionEnquiries(runtime::Shard& shard, runtime::Network& network,
                                           const config::ServerConfig& config,
                                           TransactionCoordinator& here)
    : shard_(shard),
      config_(config),
      here_(here),
      brokers_(shard, network, config.node_id, "transactions"),
      times_(shard.metrics().histogram(
          "kafka_server_addpartitionstotxnmanager_verificationtimems",
          "Time to verify with the coordinator that partitions belong to a transaction.")),
      failures_(shard.metrics().counter(
          "kafka_server_addpartitionstotxnmanager_verificationfailurerate_count",
          "Partitions that failed transaction verification. Their batches were rejected.")) {}

Task<std::vector<ErrorCode>> TransactionEnquiries::verify_partitions(
    std::shared_ptr<const metadata::Image> image, PartitionVerification enquiry) {
  const Instant began = shard_.clock().now();
  std::vector<ErrorCode> errors = co_await query_coordinator(std::move(image), enquiry);
  times_.record(to_seconds(shard_.clock().now() - began));
  const auto confirmed = std::ranges::count(errors, ErrorCode::none);
  failures_.add(static_cast<double>(std::ssize(errors) - confirmed));
  co_return errors;
}

Task<std::vector<ErrorCode>> TransactionEnquiries::query_coordinator(
    std::shared_ptr<const metadata::Image> image, const PartitionVerification& enquiry) {
  const metadata::Topic* topic = image->topic(transactions_topic);
  if (!topic || topic->partition_count() == 0) {
    co_return enquiry.all(ErrorCode::coordinator_not_available);
  }
  const auto* partition =
      topic->partition(machine::partition_for(enquiry.transactional_id, topic->partition_count()));
  const metadata::Broker* leader = partition ? image->broker(partition->leader) : nullptr;
  if (!leader) co_return enquiry.all(ErrorCode::coordinator_not_available);
  if (leader->id == config_.node_id) co_return co_await verify_locally(enquiry);
  const Instant deadline = shard_.clock().now() + verification_timeout;
  const Instant markers_written = shard_.clock().now() + marker_wait;
  for (;;) {
    std::vector<ErrorCode> errors = co_await verify_remotely(*leader, enquiry, deadline);
    // The previous transaction's markers are in flight, which usually takes milliseconds.
    const bool early =
        std::ranges::find(errors, ErrorCode::concurrent_transactions) != errors.end();
    if (!early || shard_.clock().now() >= markers_written) co_return errors;
    if (!co_await shard_.clock().sleep_for(pause_between_enquiries)) co_return errors;
  }
}

Task<std::vector<ErrorCode>> TransactionEnquiries::verify_locally(
    const PartitionVerification& enquiry) {
  TransactionCoordinator& owner = here_.owner_of(enquiry.transactional_id);
  auto query = [&owner, &enquiry] {
    const std::string& id = enquiry.transactional_id;
    return enquiry.rule == record::EpochRule::kept
               ? owner.verify(id, {enquiry.producer, enquiry.partitions})
               : owner.add(id, {enquiry.producer, enquiry.partitions, enquiry.rule});
  };
  const transaction::Added response = co_await runtime::call_on(shard_, owner.shard(), query);
  co_return errors_of(response, enquiry.partitions);
}

Task<std::vector<ErrorCode>> TransactionEnquiries::verify_remotely(
    const metadata::Broker& coordinator, const PartitionVerification& enquiry, Instant deadline) {
  std::vector<ErrorCode> errors = enquiry.all(ErrorCode::network_exception);
  const auto* at = coordinator.endpoint(config_.inter_broker_listener_name);
  if (!at) co_return errors;
  const auto peer = brokers_.to(coordinator.id, {at->host, at->port});
  if (const Result<> ready = co_await peer->ready(deadline); !ready) co_return errors;
  const auto version =
      peer->common_version(protocol::AddPartitionsToTxnRequest::api_key, between_brokers);
  if (!version) co_return enquiry.all(ErrorCode::none);
  const auto response = co_await peer->call_by(request_of(enquiry), *version, deadline);
  if (!response) co_return errors;
  if (response->error_code != ErrorCode::none) co_return enquiry.all(response->error_code);
  std::map<TopicPartition, ErrorCode> partition_errors;
  for (const auto& one : response->results_by_transaction) {
    for (const auto& topic : one.topic_results) {
      for (const auto& partition : topic.results_by_partition) {
        partition_errors[{topic.name, PartitionIndex(partition.partition_index)}] =
            partition.partition_error_code;
      }
    }
  }
  for (std::size_t i = 0; i < errors.size(); ++i) {
    if (const auto found = partition_errors.find(enquiry.partitions[i]);
        found != partition_errors.end()) {
      // The coordinator does not know another of the partitions yet, so a retry will succeed.
      const bool was_skipped = found->second == ErrorCode::operation_not_attempted;
      errors[i] = was_skipped ? ErrorCode::coordinator_not_available : found->second;
    }
  }
  co_return errors;
}

}  // namespace cairn::coordinator
