// SPDX-License-Identifier: Apache-2.0
// What the balancer's planner says about the cluster: moves that must happen and cannot, shares
// that wait, and an uneven load that no event will correct.
#include <algorithm>

#include <cairn/diagnosis/balance_report.hpp>

#include "examination.hpp"

namespace cairn::diagnosis {
namespace {

/// Far above the planner's tolerance, so that an ordinary cluster has no finding. An empty broker
/// has one sooner.
bool changes_much(const balance::BrokerLoad& before, const balance::BrokerLoad& after) {
  const auto differs = [](std::int64_t now, std::int64_t then, std::int64_t least) {
    return std::abs(now - then) >= std::max(least, then / 4);
  };
  return differs(before.replicas, after.replicas, before.replicas == 0 ? 3 : 10) ||
         differs(before.bytes, after.bytes, std::int64_t{1} << 30);
}

void examine_evenness(Examination& exam, const BalanceReport& report) {
  const balance::Plan& plan = *report.plan;
  Finding finding{.code = Code::uneven_load,
                  .summary = "the brokers are unevenly loaded",
                  .next_command = "cairn cluster balance"};
  for (std::size_t i = 0; i < plan.before.size(); ++i) {
    const balance::BrokerLoad &before = plan.before[i], &after = plan.after[i];
    if (!changes_much(before, after)) continue;
    finding.related.push_back(broker_subject(before.id));
    finding.evidence.push_back(fmt::format(
        "broker {} has {} and {}, and would have {} and {}", before.id,
        counted(before.replicas, "replica"), human_bytes(static_cast<double>(before.bytes)),
        human_count(after.replicas), human_bytes(static_cast<double>(after.bytes))));
  }
  if (finding.evidence.empty()) return;
  finding.cause = report.facts.status.mode == balance::Mode::on
                      ? "the balancer evens out the load only when a broker joins, or on request"
                      : "the balancer is not on";
  exam.add(std::move(finding));
}

/// While a round makes progress, its obstacles come and go.
void examine_round(Examination& exam, const BalanceReport& report) {
  if (!report.copies.empty() || !report.plan->moves.empty()) return;
  for (const balance::Obstacle& obstacle : report.plan->obstacles) {
    if (!obstacle.is_temporary() || is_urgent(obstacle.goal)) continue;
    Finding finding{.code = Code::balancer_waiting,
                    .subject = broker_subject(obstacle.broker),
                    .summary = fmt::format("the balancer waits for broker {}", obstacle.broker),
                    .cause = describe(obstacle),
                    .next_command = "cairn cluster balance"};
    for (const BrokerId id : report.facts.status.state.receivers.ids)
      finding.related.push_back(broker_subject(id));
    if (obstacle.cause == balance::Cause::broker_starting) {
      finding.later = {{"end the wait (restore the key afterwards)",
                        "cairn config set broker default cairn.balancer.settle.ms=0"}};
    } else if (obstacle.cause == balance::Cause::broker_down ||
               obstacle.cause == balance::Cause::no_report) {
      finding.later = {{"end the wait, if the broker cannot be started or repaired",
                        fmt::format("cairn cluster decommission {}", obstacle.broker)}};
    }
    exam.add(std::move(finding));
  }
}

/// Returns whether a broker that was lost runs again, and waits for its share.
bool examine_returned(Examination& exam, const BalanceReport& report) {
  const balance::Status& status = report.facts.status;
  bool waits = false;
  for (const balance::BrokerLoad& load : report.plan->before) {
    const auto member = status.state.members.find(load.id);
    if (member == status.state.members.end() || member->second > 0) continue;
    const auto after = std::ranges::find(report.plan->after, load.id, &balance::BrokerLoad::id);
    if (report.state_of(load.id) != "live" || after->replicas <= load.replicas) continue;
    waits = true;
    exam.add({.code = Code::balancer_waiting,
              .subject = broker_subject(load.id),
              .summary = fmt::format("broker {} waits for its share of the replicas", load.id),
              .cause = fmt::format("it was lost, so it must first run for {} "
                                   "(cairn.balancer.repair.delay.ms)",
                                   human_duration(status.settings.repair_delay)),
              .next_command = "cairn cluster balance",
              .later = {{"end the wait", "cairn cluster balance --run"}}});
  }
  return waits;
}

}  // namespace

void examine_balance(Examination& exam) {
  const Subject::Kind kind = exam.question.subject.kind;
  if (!exam.facts.balance || (kind != Subject::Kind::cluster && kind != Subject::Kind::broker))
    return;
  const BalanceReport report(exam.facts);
  const balance::Status& status = report.facts.status;
  for (const balance::Obstacle& obstacle : report.plan->obstacles) {
    // A full disk has findings of its own.
    if (obstacle.goal > balance::Reason::loss || obstacle.is_temporary()) continue;
    exam.add({.code = Code::balancer_stalled,
              .subject = broker_subject(obstacle.broker),
              .summary = fmt::format("the replicas of broker {} cannot be {}", obstacle.broker,
                                     obstacle.goal == balance::Reason::drain ? "moved" : "rebuilt"),
              .cause = describe(obstacle),
              .next_command = "cairn cluster balance"});
  }
  const bool is_on = status.mode == balance::Mode::on;
  if (is_on && status.state.has_round()) return examine_round(exam, report);
  if (!status.settings.drains.empty() || !report.copies.empty()) return;
  if (!is_on || !examine_returned(exam, report)) examine_evenness(exam, report);
}

}  // namespace cairn::diagnosis
