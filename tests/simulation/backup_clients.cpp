// SPDX-License-Identifier: Apache-2.0
#include "backup_clients.hpp"

#include <cairn/base/log.hpp>

namespace cairn::simulation {

using namespace std::chrono_literals;
using runtime::Task;

client::ClientOptions backup_client_options(std::vector<runtime::Endpoint> brokers) {
  client::ClientOptions options;
  options.bootstrap = std::move(brokers);
  options.request_timeout = 5s;
  options.api_timeout = 10s;
  options.retry_backoff = 20ms;
  return options;
}

config::RemoteStorageConfig backup_location() {
  auto settings = SimBucket::settings();
  config::RemoteStorageConfig location =
      backup_client::parse_location(settings["cairn.remote.storage.url"], "").value();
  auto& s3 = std::get<config::S3Location>(location.location);
  s3.access_key_id = settings["cairn.remote.storage.access.key.id"];
  s3.secret_access_key = settings["cairn.remote.storage.secret.access.key"];
  return location;
}

BackupProcess::BackupProcess(world::Process& process, SimBucket& bucket,
                             std::vector<runtime::Endpoint> brokers)
    : process_(process),
      began_(process.clock().now()),
      options_(backup_client_options(std::move(brokers))),
      http_(bucket.client(process.clock())),
      repository_(backup_location(), {process.shard(), process.disk(), *http_}),
      clients_(process.shard(), process.network(), options_) {}

Task<> BackupProcess::write(backup_client::WriterOptions options) {
  options.on_problem = [](const std::string& problem) { logging::debug("backup: {}", problem); };
  options.on_point = [](const backup::Point& point) {
    logging::debug("backup: point {} is {}", point.header.number, to_string(point.header.kind));
  };
  outcome_ =
      co_await backup_client::write_backup(repository_, clients_, std::move(options), never_);
}

Task<> BackupProcess::prune(backup_client::PruneOptions options) {
  Result<> result = co_await repository_.open_history("");
  if (result) {
    const auto pruned = co_await backup_client::prune(repository_, std::move(options));
    if (!pruned) result = std::unexpected(pruned.error());
  }
  logging::debug("prune: {}", result ? "done" : result.error().message());
  outcome_ = result;
}

Task<> BackupProcess::verify(backup_client::Verification& into) {
  Result<> result = co_await repository_.open_history("");
  if (result) {
    const auto found =
        co_await backup_client::verify(repository_, backup_client::VerifyDepth::contents);
    if (found) into = *found;
    if (!found) result = std::unexpected(found.error());
  }
  outcome_ = result;
}

Task<> BackupProcess::restore(backup::RestoreRequest request) {
  Result<> result = co_await repository_.open_history("");
  backup_client::RestoreOptions options{.request = std::move(request)};
  if (result)
    result =
        co_await backup_client::restore(repository_, clients_, std::move(options), restoration_);
  logging::debug("restore: {}", result ? "done" : result.error().message());
  outcome_ = result;
}

Task<> BackupProcess::produce_plainly(PlainLedger& ledger, TopicPlan trimmed) {
  const std::int16_t replicas = trimmed.replication_factor;
  std::vector<client::NewTopic> topics{{trimmed_input.topic, 1, replicas, {}, {}},
                                       {compacted_table.topic, 1, replicas, {}, {}}};
  topics[0].configs = {trimmed.configs.begin(), trimmed.configs.end()};
  topics[1].configs = {
      {"cleanup.policy", "compact"}, {"segment.ms", "500"}, {"min.cleanable.dirty.ratio", "0.1"}};
  const auto exists = [](const client::Answered& answer) {
    return answer.error == ErrorCode::none || answer.error == ErrorCode::topic_already_exists;
  };
  while (co_await process_.clock().sleep_for(100ms)) {
    const auto created = co_await clients_.admin.create_topics(topics);
    if (created && std::ranges::all_of(*created, exists)) break;
  }
  client::ProducerOptions sending;
  sending.linger = 0ms;
  sending.delivery_timeout = sending.max_block = 20s;
  producer_ =
      std::make_unique<client::Producer>(process_.shard(), process_.network(), options_, sending);
  for (int number = 0;; ++number) {
    (void)co_await send_plainly(ledger, number);
    const std::chrono::milliseconds pause(process_.shard().random().between(1, 100));
    if (!co_await process_.clock().sleep_for(pause)) co_return;
  }
}

Task<Result<>> BackupProcess::send_plainly(PlainLedger& ledger, int number) {
  const TopicPartition& to = number % 3 == 0 ? compacted_table : trimmed_input;
  const std::string value = fmt::format("{}/{}", process_.shard().random().below(5), number);
  const client::ProducerRecord record{
      to.topic, to.partition, as_bytes(value).first(1), as_bytes(value), {}};
  CO_TRY(const client::Delivery delivery, co_await producer_->send(record));
  CO_TRY(const client::Delivered delivered, co_await delivery.wait());
  if (delivered.offset == no_offset) co_return Result<>();
  ledger[to][delivered.offset] = value;
  if (to == compacted_table) co_return Result<>();
  // A commit that timed out could take effect after a later one, and after the deletion.
  client::CommittedOffsets offsets;
  offsets[to].offset = delivered.offset + 1;
  const Instant began = process_.clock().now();
  const auto committed =
      co_await clients_.admin.alter_group_offsets(plain_group, std::move(offsets));
  if (!committed || committed->at(to) != ErrorCode::none || process_.clock().now() - began > 1s)
    may_trim_ = false;
  if (!may_trim_ || number % 20 != 1) co_return Result<>();
  std::map<TopicPartition, Offset> before;
  before[to] = delivered.offset;
  CO_TRY(co_await clients_.admin.delete_records(std::move(before)));
  co_return Result<>();
}

Task<> BackupProcess::read_restored(std::string name, std::string source, RestoredState& into) {
  outcome_ = co_await read_topic(std::move(name), std::move(source), into);
}

Task<Result<>> BackupProcess::read_topic(std::string name, std::string source,
                                         RestoredState& into) {
  client::ConsumerOptions reading;
  reading.offset_reset = client::OffsetReset::earliest;
  consumer_ =
      std::make_unique<client::Consumer>(process_.shard(), process_.network(), options_, reading);
  CO_TRY(const client::Partitions partitions, co_await consumer_->partitions_of(name));
  CO_TRY(const auto starts, co_await consumer_->beginning_offsets(partitions));
  CO_TRY(const auto ends, co_await consumer_->end_offsets(partitions));
  CO_TRY(consumer_->assign(partitions));
  for (const TopicPartition& one : partitions) {
    into.bounds[{source, one.partition}] = {starts.at(one).offset, ends.at(one).offset};
    into.logs[{source, one.partition}];
  }
  const auto is_read = [&](const TopicPartition& one) {
    return consumer_->position(one) >= ends.at(one).offset;
  };
  while (!std::ranges::all_of(partitions, is_read)) {
    CO_TRY(const auto polled, co_await consumer_->poll(200ms));
    for (const client::PolledRecords& part : polled) {
      for (const record::RecordView& one : part.records)
        into.logs[{source, part.partition.partition}][one.offset] =
            as_text(one.value.value_or(BytesView()));
    }
  }
  for (auto& [group, offsets] : into.offsets) {
    CO_TRY(const auto committed, co_await clients_.admin.group_offsets(group));
    for (const auto& [partition, offset] : committed) {
      if (partition.topic == name) offsets[{source, partition.partition}] = offset.offset;
    }
  }
  co_return Result<>();
}

}  // namespace cairn::simulation
