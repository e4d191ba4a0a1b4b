// SPDX-License-Identifier: Apache-2.0
// The order in which consumers that share a quota may fetch again.
#include "src/broker/quota/client_quotas.hpp"

#include "data_stage.hpp"

namespace cairn::broker {

class SharedFetchQuota : public testing::DataStage {
 protected:
  runtime::Task<bool> look_up(ClientQuotas& account) {
    co_await account.look_up(required(broker), context.caller);
    co_return true;
  }
};

TEST_F(SharedFetchQuota, lets_the_consumer_go_first_that_has_had_no_records_for_longest) {
  start();
  Broker& node_broker = required(broker);
  metadata::Image image = node.metadata().image;
  image.quotas.set({{"client-id", "shared"}}, {{"consumer_byte_rate", 1000}});
  node_broker.publish(std::make_shared<const metadata::Image>(image),
                      node_broker.effective_config());
  context.caller.client_id = "shared";
  ClientQuotas served, waiting, starving;
  for (ClientQuotas* account : {&served, &waiting, &starving}) node.stage().run(look_up(*account));

  const ClientQuotas::Usage withheld{.fetched = 100, .withheld = true};
  const Duration of_served = served.charge(node_broker, {.fetched = 100'000});
  const Duration of_waiting = waiting.charge(node_broker, withheld);
  starving.charge(node_broker, withheld);
  const Duration of_starving = starving.charge(node_broker, withheld);

  EXPECT_GT(of_starving, Duration::zero());
  EXPECT_LT(of_starving, of_waiting);
  EXPECT_LT(of_waiting, of_served);
  EXPECT_GT(starving.charge(node_broker, {.fetched = 1}), of_served);  // it has had its turn
}

}  // namespace cairn::broker
