// SPDX-License-Identifier: Apache-2.0
// The words for reasons and obstacles.
#include <fmt/format.h>

#include <cairn/balance/plan.hpp>
#include <cairn/base/display.hpp>

namespace cairn::balance {
namespace {

std::string describe_goal(const Obstacle& obstacle) {
  const std::string place =
      obstacle.directory.empty()
          ? fmt::format("broker {}", obstacle.broker)
          : fmt::format("{} on broker {}", obstacle.directory, obstacle.broker);
  switch (obstacle.goal) {
    case Reason::drain:
      return fmt::format("cannot leave {}", place);
    case Reason::loss:
      return fmt::format("cannot replace the replica lost on {}", place);
    case Reason::full_disk:
      return fmt::format("cannot leave the full disk {}", place);
    case Reason::factor:
      return "cannot get another replica";
    case Reason::racks:
      return "cannot have each replica in a rack of its own";
    default:
      return "cannot move yet";
  }
}

std::string describe_cause(const Obstacle& obstacle) {
  if (obstacle.down_broker != no_broker) {
    return fmt::format("broker {} could take the replica, but is down; start it, or add a broker",
                       obstacle.down_broker);
  }
  switch (obstacle.cause) {
    case Cause::too_few_brokers:
      return "every broker that accepts replicas has one already; add a broker, or lower the "
             "replication factor";
    case Cause::no_room:
      return "no other disk has room; add a broker or a disk, or shorten the retention";
    case Cause::too_few_racks:
      if (obstacle.goal == Reason::racks) return "there are fewer racks than replicas";
      return "the move would lower the number of racks; add a broker to this rack, or accept fewer "
             "racks with `cairn cluster reassign`";
    case Cause::no_leader:
      return "there is no leader to copy from; start a broker that has an in-sync replica";
    case Cause::tiered:
      return "the topic uses tiered storage, which not every broker has declared; move it with "
             "`cairn cluster reassign`";
    case Cause::excluded:
      return "the topic is in cairn.balancer.excluded.topics";
    case Cause::half_down:
      return "half of the brokers or more are down; start them, or decommission those that are "
             "lost";
    case Cause::corrupt:
      return "its only in-sync replica has corrupt records, which cannot be copied; `cairn doctor` "
             "has the remedy";
    case Cause::moving:
      return "a reassignment is in progress";
    default:
      return fmt::format("the replica on broker {} is out of sync", obstacle.broker);
  }
}

}  // namespace

std::string_view to_string(Reason reason) {
  constexpr std::string_view names[] = {"drain",    "loss",  "full_disk",
                                        "factor",   "racks", "topic_replicas",
                                        "replicas", "bytes", "leaders"};
  return names[static_cast<std::size_t>(reason)];
}

std::string_view to_string(Cause cause) {
  constexpr std::string_view names[] = {
      "too_few_brokers", "no_room",         "too_few_racks", "no_leader",      "tiered",
      "excluded",        "half_down",       "corrupt",       "moving",         "out_of_sync",
      "broker_down",     "broker_starting", "freeing_space", "unhealthy_disk", "no_report"};
  return names[static_cast<std::size_t>(cause)];
}

std::string describe(const Move& move) {
  if (move.transfers.empty()) return fmt::format("broker {} has too few leaders", move.to.front());
  const Transfer& first = move.transfers.front();
  switch (first.reason) {
    case Reason::drain:
      return fmt::format("broker {} is being drained", first.from);
    case Reason::loss:
      return fmt::format("the replica on broker {} is lost", first.from);
    case Reason::full_disk:
      return fmt::format("a disk of broker {} is nearly full", first.from);
    case Reason::factor:
      return "the replication factor changes";
    case Reason::racks:
      return fmt::format("broker {} is in the rack of another replica", first.from);
    case Reason::topic_replicas:
      return fmt::format("broker {} has too few replicas of the topic", first.to);
    case Reason::replicas:
      return fmt::format("broker {} has too few replicas", first.to);
    default:
      return fmt::format("it evens out the bytes of brokers {} and {}", first.from, first.to);
  }
}

std::string describe(const DirectoryMove& move) {
  if (move.reason == Reason::drain) return fmt::format("{} is being drained", move.from);
  if (move.reason == Reason::full_disk) return fmt::format("{} is nearly full", move.from);
  return fmt::format("{} holds too few bytes", move.to);
}

std::string describe(const Obstacle& obstacle) {
  if (obstacle.cause == Cause::freeing_space) {
    return fmt::format(
        "broker {} has room for more replicas once file.delete.delay.ms has passed for those that "
        "have left its file system",
        obstacle.broker);
  }
  if (obstacle.cause == Cause::unhealthy_disk) {
    return fmt::format(
        "broker {} receives its share once its log directory {} is healthy; repair the disk, or "
        "remove it with `cairn cluster decommission`",
        obstacle.broker, obstacle.directory);
  }
  if (obstacle.cause == Cause::no_report) {
    return fmt::format(
        "broker {} receives its share once the active controller has its report of the disk usage; "
        "check its log and its connection to the controller, or restart it",
        obstacle.broker);
  }
  if (obstacle.cause == Cause::broker_starting && obstacle.extended_settle > Duration::zero()) {
    return fmt::format(
        "replicas are evened out once broker {} has run for {}: its repeated restarts have "
        "extended "
        "cairn.balancer.settle.ms",
        obstacle.broker, human_duration(obstacle.extended_settle));
  }
  if (!obstacle.partition && obstacle.cause == Cause::no_room) {
    return fmt::format(
        "broker {} receives no share, because other files fill its disks; free some space, and "
        "run `cairn cluster balance --run`",
        obstacle.broker);
  }
  if (!obstacle.partition) {
    return fmt::format("replicas are evened out once broker {} {}", obstacle.broker,
                       obstacle.cause == Cause::broker_down
                           ? "is back, or counts as lost"
                           : "has run for cairn.balancer.settle.ms");
  }
  const std::string others =
      obstacle.partitions > 1 ? fmt::format(" and {} more", obstacle.partitions - 1) : "";
  return fmt::format("partition {}{} {}: {}", *obstacle.partition, others, describe_goal(obstacle),
                     describe_cause(obstacle));
}

}  // namespace cairn::balance
