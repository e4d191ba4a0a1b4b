// SPDX-License-Identifier: Apache-2.0
// A program written against what release e091ead (0.2.0) added to the client library. Without
// arguments it runs the checks that need no cluster.
#include <cairn/base/shard_share.hpp>
#include <cairn/client/group_descriptions.hpp>
#include <cairn/client/share_admin.hpp>
#include <cairn/client/share_consumer.hpp>

#include "common.hpp"

namespace released {
namespace {

Task<> call_share_consumer(ShareConsumer& consumer) {
  is<Result<>>(consumer.subscribe({"topic"}));
  const Result<std::vector<SharedRecords>> polled = co_await consumer.poll(milliseconds(1));
  is<PolledRecords>(polled->front());
  is<std::int16_t>(polled->front().delivery_count);
  is<bool>(consumer.is_fetching());
  is<Result<>>(consumer.acknowledge(first, Offset{0}, Acknowledge::accept));
  is<Result<>>(co_await consumer.commit());
  consumer.wakeup();

  Cluster& cluster = consumer.cluster();
  is<Result<BrokerId>>(co_await cluster.find_group_coordinator("group", cluster.api_deadline()));
  const Names groups{"group"};
  is<Result<std::vector<GroupDescription>>>(
      co_await describe_groups_at(cluster, broker, "share", groups, cluster.api_deadline()));
  is<Result<>>(co_await consumer.close());
}

Task<> call_all(runtime::Shard& shard) {
  runtime::asio::Network network(shard.context());
  ShareConsumer consumer(shard, network, ClientOptions{}, ShareOptions{.group_id = "group"});
  co_await call_share_consumer(consumer);

  ShareAdmin admin(shard, network, ClientOptions{});
  const ByPartition<ShareOffset> offsets = co_await admin.offsets("group");
  is<std::optional<Offset>>(offsets->at(first).start);
  is<std::optional<std::int64_t>>(offsets->at(first).lag);
  const std::map<TopicPartition, Offset> starts{{first, Offset{0}}};
  is<Result<>>(co_await admin.alter_offsets("group", starts));
  co_await admin.stop();
}

Task<> check_all(runtime::Shard& shard) {
  const ShareOptions share;
  expect(share.max_poll_records == 500 && !share.limits_records && share.check_crcs);
  expect(share.fetch_max_wait == milliseconds(500) && share.fetch_max_bytes == 50 << 20);
  expect(share.rack.empty());
  expect(std::to_underlying(Acknowledge::release) == 2 &&
         std::to_underlying(Acknowledge::reject) == 3 &&
         std::to_underlying(Acknowledge::renew) == 4);

  ConsumerOptions consumer;
  expect(consumer.group_protocol == GroupProtocol::classic && !consumer.remote_assignor);
  consumer.group_protocol = GroupProtocol::consumer;

  const ShardShare slot{.index = 1, .shards = 2};
  expect(slot.index == 1);
  const int result = co_await runtime::call_on(shard, shard, [] { return 7; });
  expect(result == 7);
}

}  // namespace
}  // namespace released

int main(int argc, char**) {
  using namespace released;
  runtime::asio::run_until_done(argc > 1 ? call_all : check_all, runtime::asio::Loop::asio);
}
