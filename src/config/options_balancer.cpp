// SPDX-License-Identifier: Apache-2.0
// Broker keys: the balancer (docs/BALANCING.md).
#include "option_tables.hpp"

namespace cairn::config::tables {

using enum UpdateMode;
using enum Visibility;
using enum Effect;

std::span<const Option> balancer() {
  static constexpr Option table[] = {
      {"cairn.balancer.drain",
       Type::list,
       "",
       {.rule = Rule::drains},
       cluster_wide,
       internal,
       honoured,
       "",
       "Brokers (ID) and log directories (ID:PATH) that are cordoned and emptied; set by `cairn "
       "cluster decommission`.",
       Subject::cluster_state},
      {"cairn.balancer.enable", Type::string, "auto", one_of("auto|true|false"), cluster_wide,
       internal, honoured, "",
       "Whether the balancer moves replicas and leaders; auto: only in a cluster that was created "
       "with it and has no other brokers."},
      {"cairn.balancer.excluded.topics", Type::list, "", list_of("", list_plain), cluster_wide,
       internal, honoured, "",
       "Topics that move only off a drained or lost broker; a final * matches any rest of a name."},
      {"cairn.balancer.max.bytes.per.second", Type::int64, "268435456", at_least(1), cluster_wide,
       internal, honoured, "",
       "Highest rate at which a broker sends replicas for the balancer, beyond what producers "
       "append."},
      {"cairn.balancer.max.disk.percent", Type::int32, "85", between(10, 100), cluster_wide,
       internal, honoured, "",
       "Disk usage above which replicas move to other disks; no disk is filled beyond five points "
       "less."},
      {"cairn.balancer.min.bytes.per.second", Type::int64, "5242880", at_least(1), cluster_wide,
       internal, honoured, "",
       "Rate to which a broker slows the balancer's moves when they delay producers."},
      {"cairn.balancer.repair.delay.ms", Type::int64, "900000", at_least(1000), cluster_wide,
       internal, honoured, "",
       "Time for which a broker or log directory must be unavailable before its replicas are "
       "rebuilt elsewhere."},
      {"cairn.balancer.requested", Type::string, "", any, cluster_wide, internal, honoured, "",
       "Each new value makes the balancer even out the cluster once; set by `cairn cluster balance "
       "--run`.",
       Subject::cluster_state},
      {"cairn.balancer.settle.ms", Type::int64, "20000", at_least(0), cluster_wide, internal,
       honoured, "",
       "Time for which a broker must have run before it receives leaders or its share of the "
       "replicas."},
  };
  return table;
}

}  // namespace cairn::config::tables
