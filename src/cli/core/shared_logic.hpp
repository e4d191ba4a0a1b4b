// SPDX-License-Identifier: Apache-2.0
// The names that commands use from the diagnosis and survey modules, which they share with the web
// console.
#pragma once

#include <cairn/diagnosis/health.hpp>
#include <cairn/survey/group_reset.hpp>
#include <cairn/survey/surveyor.hpp>
#include <cairn/survey/transaction_search.hpp>

namespace cairn::cli {

using diagnosis::ClusterStatus, diagnosis::ExpiringCertificate, diagnosis::OpenTransaction,
    diagnosis::Problem, diagnosis::Silent;
using diagnosis::describe_lost_majority, diagnosis::meaning_of_no_vote, diagnosis::missing_replicas,
    diagnosis::name_all, diagnosis::under_min_isr, diagnosis::voteless_controllers;
using survey::by_leader, survey::find_open_transactions, survey::partitions_named,
    survey::reset_targets;
using survey::OpenTransactions, survey::PartitionsByLeader, survey::ResetGoal, survey::StartPoint;

}  // namespace cairn::cli
