// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <cairn/raft/formation.hpp>

namespace cairn::raft {
namespace {

DirectoryId directory(int id) { return Uuid{7, static_cast<std::uint64_t>(100 + id)}; }
ReplicaKey key(int id) { return {BrokerId(id), directory(id)}; }

/// An empty controller with this id, as it speaks of itself.
FormationReport empty(int id, std::vector<int> listed = {1, 2, 3}) {
  FormationReport report;
  for (const int each : listed) {
    report.voters.push_back({BrokerId(each), each == id ? directory(id) : DirectoryId{}});
  }
  return report;
}

FormationView view_of(int id) {
  FormationView view;
  view.self = key(id);
  view.controller = true;
  view.configured = {BrokerId(1), BrokerId(2), BrokerId(3)};
  for (int other = 1; other <= 3; ++other) {
    if (other != id) view.reports[BrokerId(other)] = empty(other);
  }
  return view;
}

TEST(Formation, the_lowest_id_forms_when_all_are_there_and_empty) {
  const FormationStep step = decide_formation(view_of(1));
  const auto* form = std::get_if<FormCluster>(&step);
  ASSERT_NE(form, nullptr);
  EXPECT_EQ(form->voters, (std::vector<ReplicaKey>{key(1), key(2), key(3)}));
}

TEST(Formation, the_others_wait_for_it) {
  EXPECT_TRUE(std::holds_alternative<WaitForOthers>(decide_formation(view_of(2))));
  EXPECT_TRUE(std::holds_alternative<WaitForOthers>(decide_formation(view_of(3))));
}

TEST(Formation, nobody_forms_while_one_cannot_be_reached) {
  FormationView view = view_of(1);
  view.reports[BrokerId(3)] = std::nullopt;
  const FormationStep step = decide_formation(view);
  ASSERT_TRUE(std::holds_alternative<WaitForOthers>(step));
  EXPECT_EQ(std::get<WaitForOthers>(step).why, "cannot reach controller 3");
}

TEST(Formation, nobody_forms_while_the_lists_differ) {
  FormationView view = view_of(1);
  view.reports[BrokerId(2)] = empty(2, {2, 3});
  EXPECT_TRUE(std::holds_alternative<WaitForOthers>(decide_formation(view)));
}

TEST(Formation, nobody_forms_with_one_that_does_not_answer_as_itself) {
  FormationView view = view_of(1);
  view.reports[BrokerId(2)] = empty(3);  // the address of 2 leads to 3
  const FormationStep step = decide_formation(view);
  ASSERT_TRUE(std::holds_alternative<WaitForOthers>(step));
  EXPECT_EQ(std::get<WaitForOthers>(step).why,
            "the node at the address of controller 2 has a different node.id");
}

TEST(Formation, where_somebody_is_formatted_an_empty_node_joins_even_with_the_lowest_id) {
  FormationView view = view_of(1);
  view.reports[BrokerId(2)] = FormationReport{"abc", {{BrokerId(1), directory(9)}, key(2), key(3)}};
  view.reports[BrokerId(3)] = std::nullopt;
  const FormationStep step = decide_formation(view);
  const auto* join = std::get_if<JoinCluster>(&step);
  ASSERT_NE(join, nullptr);
  EXPECT_EQ(join->cluster_id, "abc");
  EXPECT_EQ(join->voters[0].directory, directory(9)) << "its old disk's, and so it does not vote";
}

TEST(Formation, an_empty_voter_without_directory_ids_waits) {
  FormationView view = view_of(1);
  view.reports[BrokerId(2)] =
      FormationReport{"abc", {{BrokerId(1), {}}, {BrokerId(2), {}}, {BrokerId(3), {}}}};
  const FormationStep step = decide_formation(view);
  ASSERT_TRUE(std::holds_alternative<WaitForOthers>(step));
  EXPECT_NE(std::get<WaitForOthers>(step).why.find("cluster.id=abc"), std::string::npos)
      << "the way back";
  view.self = key(4);
  const FormationStep observer = decide_formation(view);
  EXPECT_TRUE(std::holds_alternative<JoinCluster>(observer));
}

TEST(Formation, a_cluster_that_just_starts_is_waited_for) {
  FormationView view = view_of(3);
  view.reports[BrokerId(1)] = FormationReport{"abc", {}};
  EXPECT_TRUE(std::holds_alternative<WaitForOthers>(decide_formation(view)));
}

TEST(Formation, two_clusters_are_refused) {
  FormationView view = view_of(3);
  view.reports[BrokerId(1)] = FormationReport{"abc", {key(1)}};
  view.reports[BrokerId(2)] = FormationReport{"def", {key(2)}};
  EXPECT_TRUE(std::holds_alternative<RefuseToStart>(decide_formation(view)));
}

TEST(Formation, an_empty_broker_needs_only_the_cluster_id) {
  FormationView view = view_of(1);
  view.controller = false;
  view.self = key(7);
  EXPECT_TRUE(std::holds_alternative<WaitForOthers>(decide_formation(view)));
  view.reports[BrokerId(3)] = FormationReport{"abc", {}};
  const FormationStep step = decide_formation(view);
  ASSERT_TRUE(std::holds_alternative<JoinCluster>(step));
  EXPECT_TRUE(std::get<JoinCluster>(step).voters.empty());
}

/// With controller.quorum.bootstrap.servers alone.
FormationView view_with_bootstrap(std::vector<std::optional<FormationReport>> answers) {
  FormationView view;
  view.self = key(1);
  view.controller = view.bootstraps_itself = true;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    view.reports[BrokerId(-2 - static_cast<std::int32_t>(i))] = std::move(answers[i]);
  }
  return view;
}

TEST(Formation, a_node_whose_bootstrap_servers_are_all_itself_is_a_quorum_of_one) {
  const FormationStep step = decide_formation(view_with_bootstrap({empty(1, {1}), empty(1, {1})}));
  const auto* form = std::get_if<FormCluster>(&step);
  ASSERT_NE(form, nullptr);
  EXPECT_EQ(form->voters, std::vector<ReplicaKey>{key(1)});
}

TEST(Formation, a_node_with_another_bootstrap_server_waits) {
  const auto waits = [](const FormationView& view) {
    return std::holds_alternative<WaitForOthers>(decide_formation(view));
  };
  EXPECT_TRUE(waits(view_with_bootstrap({empty(1, {1}), empty(2, {2})})));
  EXPECT_TRUE(waits(view_with_bootstrap({empty(1, {1}), std::nullopt})));
  EXPECT_TRUE(waits(view_with_bootstrap({std::nullopt})));
  EXPECT_TRUE(waits(view_with_bootstrap({FormationReport{"", {{BrokerId(1), directory(9)}}}})))
      << "the same id, another directory";
  FormationView broker = view_with_bootstrap({empty(1, {1})});
  broker.controller = false;
  EXPECT_TRUE(waits(broker));
  FormationView service = view_with_bootstrap({empty(1, {1})});
  service.bootstraps_itself = false;  // a name that leads to each of its nodes in turn
  EXPECT_TRUE(waits(service));
}

VoterSet voters_of(const std::vector<ReplicaKey>& keys) {
  std::vector<Voter> voters;
  for (const ReplicaKey& each : keys) voters.push_back({each, {}, 0, 1});
  return VoterSet(voters);
}

/// A node whose directory belongs to cluster "abc" and knows these voters.
ReturnView back_at(int id, const std::vector<ReplicaKey>& voters) {
  ReturnView view;
  view.self = key(id);
  view.cluster_id = "abc";
  view.directory = "/data";
  view.voters = voters_of(voters);
  view.configured = {BrokerId(1), BrokerId(2), BrokerId(3)};
  return view;
}

std::string refusal_of(const ReturnView& view) {
  const ReturnStep step = decide_return(view);
  const auto* refusal = std::get_if<RefuseToStart>(&step);
  return refusal == nullptr ? "" : refusal->why;
}
bool takes_part(const ReturnView& view) {
  return std::holds_alternative<TakePart>(decide_return(view));
}
bool waits(const ReturnView& view) {
  return std::holds_alternative<WaitForOthers>(decide_return(view));
}

TEST(Return, one_of_several_voters_or_the_only_one_listed_asks_nobody) {
  EXPECT_TRUE(takes_part(back_at(1, {key(1), key(2), key(3)})));
  ReturnView alone = back_at(1, {key(1)});
  alone.configured = {BrokerId(1)};
  EXPECT_TRUE(takes_part(alone));
  alone.configured.clear();
  EXPECT_TRUE(takes_part(alone));
}

TEST(Return, a_voter_alone_where_three_are_listed_hears_a_majority_first) {
  ReturnView view = back_at(1, {key(1)});
  EXPECT_TRUE(waits(view));
  view.reports[BrokerId(2)] = std::nullopt;
  EXPECT_TRUE(waits(view));
  view.reports[BrokerId(3)] = empty(3);
  EXPECT_TRUE(takes_part(view)) << "it will join this cluster";
  view.reports[BrokerId(3)] = FormationReport{"abc", {}};
  EXPECT_TRUE(takes_part(view)) << "it has joined";
}

TEST(Return, a_voter_alone_whose_neighbours_have_another_cluster_is_refused) {
  ReturnView view = back_at(1, {key(1)});
  view.reports[BrokerId(2)] = empty(2);
  view.reports[BrokerId(3)] = FormationReport{"def", {}};
  const std::string why = refusal_of(view);
  for (const char* part : {"abc", "def", "/data", "controller 3"}) {
    EXPECT_NE(why.find(part), std::string::npos) << part << " in: " << why;
  }
}

TEST(Return, two_voters_alone_of_one_cluster_both_refuse) {
  ReturnView view = back_at(1, {key(1)});
  view.reports[BrokerId(2)] = FormationReport{"abc", {key(2)}};
  EXPECT_NE(refusal_of(view).find("controller 2"), std::string::npos) << refusal_of(view);
  view.reports[BrokerId(2)] = FormationReport{"abc", {key(1), key(2), key(3)}};
  EXPECT_EQ(refusal_of(view), "") << "it knows this node";
}

TEST(Return, who_only_follows_wants_a_voter_that_it_knows) {
  ReturnView view = back_at(7, {key(1), key(2), key(3)});
  EXPECT_TRUE(waits(view));
  view.reports[BrokerId(1)] = FormationReport{"abc", {}};
  EXPECT_TRUE(waits(view)) << "it starts";
  view.reports[BrokerId(2)] = FormationReport{"abc", {key(3), key(4), key(5)}};
  EXPECT_TRUE(takes_part(view)) << "the voters were changed";
}

TEST(Return, who_only_follows_refuses_a_quorum_that_began_anew) {
  ReturnView view = back_at(7, {key(1)});
  view.reports[BrokerId(1)] = FormationReport{"abc", {{BrokerId(1), directory(9)}}};
  const std::string why = refusal_of(view);
  EXPECT_NE(why.find(directory(1).text()), std::string::npos) << why;
  EXPECT_NE(why.find(directory(9).text()), std::string::npos) << why;
  view.reports[BrokerId(1)] = FormationReport{"def", {{BrokerId(1), directory(9)}}};
  EXPECT_NE(refusal_of(view).find("def"), std::string::npos);
}

TEST(Return, who_only_follows_waits_for_the_others_where_one_serves_another_cluster) {
  ReturnView view = back_at(7, {key(1), key(2), key(3)});
  view.reports[BrokerId(1)] = std::nullopt;
  view.reports[BrokerId(2)] = std::nullopt;
  view.reports[BrokerId(3)] = FormationReport{"def", {key(3)}};
  EXPECT_TRUE(waits(view));
  view.reports[BrokerId(2)] = FormationReport{"def", {key(3)}};
  EXPECT_NE(refusal_of(view).find("def"), std::string::npos);
}

/// A wrong volume, say, beside one bootstrap server.
TEST(Return, who_waits_for_its_own_cluster_names_another_that_it_met) {
  ReturnView view = back_at(7, {key(1), key(2), key(3)});
  for (const int id : {1, 2, 3}) view.reports[BrokerId(id)] = std::nullopt;
  view.reports[BrokerId(-2)] = FormationReport{"def", {key(3)}};
  const ReturnStep step = decide_return(view);
  const auto* waits = std::get_if<WaitForOthers>(&step);
  ASSERT_NE(waits, nullptr);
  EXPECT_NE(waits->why.find("a bootstrap server belongs to cluster def"), std::string::npos)
      << waits->why;
}

TEST(Return, without_directory_ids_nothing_can_be_told) {
  EXPECT_TRUE(takes_part(back_at(7, {{BrokerId(1), {}}})));
  ReturnView view = back_at(7, {key(1)});
  view.reports[BrokerId(1)] = FormationReport{"abc", {{BrokerId(1), {}}}};
  EXPECT_TRUE(takes_part(view));
}

}  // namespace
}  // namespace cairn::raft
