// SPDX-License-Identifier: Apache-2.0
#include <cairn/coordinator/group_coordinator.hpp>
#include <cairn/coordinator/share_coordinator.hpp>

namespace cairn::coordinator {
namespace {

ActorOptions share_actor_options(const config::ShareBrokerSettings& settings) {
  ActorOptions options;
  options.load_bytes = static_cast<std::size_t>(settings.load_buffer_size);
  options.commit_timeout = settings.write_timeout;
  options.codec = static_cast<record::Codec>(settings.topic_compression_codec);
  return options;
}

runtime::Task<> prune_share_log(std::shared_ptr<partition::Partition> partition, Offset below) {
  if (const auto deleted = co_await partition->delete_records(below); !deleted) {
    logging::warn("share state was not pruned partition={} error={}", partition->id(),
                  to_string(deleted.error().code));
  }
}

}  // namespace

ShareCoordinator::ShareCoordinator(runtime::Shard& shard,
                                   const config::ShareBrokerSettings& settings)
    : shard_(shard),
      machine_config_{.updates_per_snapshot = settings.updates_per_snapshot,
                      .cold_snapshot_interval = settings.cold_snapshot_interval,
                      .prune_interval = settings.prune_interval},
      write_latency_(
          shard.metrics().histogram("kafka_server_share_coordinator_metrics_write_latency",
                                    "Time until a write of share state is committed, in ms.")),
      actors_(shard, share_state_topic, share_actor_options(settings)),
      tasks_(shard.context()) {}

runtime::Task<> ShareCoordinator::stop() {
  co_await actors_.stop();
  tasks_.cancel();
  co_await tasks_.join();
}

void ShareCoordinator::on_leading(const std::shared_ptr<partition::Partition>& partition,
                                  Epoch epoch) {
  if (!actors_.is_of_topic(*partition)) return;
  const auto exists = [this](const share::ShareKey& key) {
    const metadata::Topic* topic = image_ ? image_->topic(key.topic) : nullptr;
    return topic != nullptr && key.partition < topic->partition_count();
  };
  actors_.lead(partition, epoch, share::ShareStateMachine(machine_config_, exists),
               [this, partition](std::optional<Offset> below) {
                 if (below) tasks_.spawn(prune_share_log(partition, *below));
               });
}

void ShareCoordinator::on_resigned(const std::shared_ptr<partition::Partition>& partition) {
  if (actors_.is_of_topic(*partition)) actors_.resign(*partition);
}

runtime::Task<Result<share::ShareState>> ShareCoordinator::perform(share::StateRequest request) {
  CO_TRY(const auto led, actors_.of(share::coordinator_key(request.key), image_.get()));
  const bool is_write = request.operation == share::StateOperation::write;
  const Instant began = shard_.clock().now();
  Actor<share::ShareStateMachine>::Input input =
      [request = std::move(request)](share::ShareStateMachine& machine, RequestId id, Now now,
                                     Random&) { return machine.decide(id, request, now); };
  auto reply = co_await led.actor->perform(std::move(input));
  if (!reply) co_return fail(coordinator_error(reply.error().code), reply.error());
  if (is_write) write_latency_.record(to_seconds(shard_.clock().now() - began));
  co_return *std::move(reply);
}

void ShareCoordinator::expose(Metrics& metrics) {
  actors_.expose_load_times(metrics, "kafka_server_share_coordinator_metrics");
}

}  // namespace cairn::coordinator
