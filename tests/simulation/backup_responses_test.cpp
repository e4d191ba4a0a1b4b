// SPDX-License-Identifier: Apache-2.0
// A broker reports an error in a response to a backup command, or omits a part of it. The command
// says so, or its result is complete.
#include <cairn/protocol/messages/alter_client_quotas.hpp>
#include <cairn/protocol/messages/alter_user_scram_credentials.hpp>
#include <cairn/protocol/messages/create_acls.hpp>
#include <cairn/protocol/messages/create_topics.hpp>
#include <cairn/protocol/messages/delete_records.hpp>
#include <cairn/protocol/messages/describe_configs.hpp>
#include <cairn/protocol/messages/describe_log_dirs.hpp>
#include <cairn/protocol/messages/fetch.hpp>
#include <cairn/protocol/messages/incremental_alter_configs.hpp>
#include <cairn/protocol/messages/list_offsets.hpp>
#include <cairn/protocol/messages/metadata.hpp>
#include <cairn/protocol/messages/offset_commit.hpp>
#include <cairn/protocol/messages/offset_fetch.hpp>
#include <cairn/protocol/messages/produce.hpp>

#include "backup_sweep.hpp"

namespace cairn::simulation::backup_sweep {
namespace {

using namespace protocol;

template <class Response, class Change>
RequestFaults changing(Change change) {
  return {.rewrite_response = [change](ApiKey key, std::int16_t version, Bytes& body) {
    if (key != Response::api_key) return;
    Response response = decode<Response>(body, version).value();
    change(response);
    body = encode(response, version);
  }};
}

/// The results in a response, or in one of its topics.
template <class Part>
auto* results_of(Part& part) {
  if constexpr (requires { part.groups; }) {
    return &part.groups;
  } else if constexpr (requires { part.responses; }) {
    return &part.responses;
  } else if constexpr (requires { part.results; }) {
    return &part.results;
  } else if constexpr (requires { part.entries; }) {
    return &part.entries;
  } else if constexpr (requires { part.partitions; }) {
    return &part.partitions;
  } else if constexpr (requires { part.partition_responses; }) {
    return &part.partition_responses;
  } else {
    return &part.topics;
  }
}

/// Gives each result that code, or removes the results if the code is none.
template <class Part>
void spoil(Part& part, ErrorCode code) {
  auto& results = *results_of(part);
  if (code == ErrorCode::none) results.clear();
  for (auto& result : results) {
    if constexpr (requires { result.error_code; }) {
      result.error_code = code;
    } else {
      spoil(result, code);
    }
  }
}

template <class Response>
RequestFaults failing(ErrorCode code) {
  return changing<Response>([code](Response& response) { spoil(response, code); });
}

/// Spoils each response of that type in turn, alone and with all later ones.
template <class Response>
void for_each_spoiled(const std::function<void(const RequestFaults&)>& attempt) {
  for (const ErrorCode code : {ErrorCode::none, ErrorCode::unknown_server_error}) {
    for (const int count : {1, 1'000'000}) {
      for (int first = 0, seen = 1; first < seen && !::testing::Test::HasFailure(); ++first) {
        SCOPED_TRACE(fmt::format("API {}, error {} in {} responses from number {}",
                                 std::to_underlying(Response::api_key), to_string(code), count,
                                 first));
        seen = 0;
        attempt(changing<Response>([&](Response& response) {
          if (const int number = seen++; number >= first && number < first + count)
            spoil(response, code);
        }));
      }
    }
  }
}

struct SourceSite : BackupSite {
  SourceSite() {
    start_node();
    write_history();
  }
  /// The flaws and omissions of a single run, or its error.
  std::vector<std::string> complaints(const RequestFaults& faults) {
    const Result<backup::Point> point = back_up(faults);
    if (!point) return {std::string(point.error().message())};
    std::vector<std::string> all = point->header.flaws;
    all.insert(all.end(), point->header.omissions.begin(), point->header.omissions.end());
    return all;
  }
};

/// The error of a restore into a new cluster, what it has left out, and its notes.
std::vector<std::string> restore_report(const RequestFaults& faults) {
  BackupSite target(whole_backup().objects);
  target.start_node();
  const Result<> restored = target.restore({}, faults);
  const backup::RestorePlan& plan = target.restoration().plan;
  std::vector<std::string> all = plan.unrestored;
  all.insert(all.end(), plan.notes.begin(), plan.notes.end());
  if (!restored) all.emplace_back(restored.error().message());
  return all;
}

TEST(BackupResponses, a_single_run_stores_all_or_says_what_it_lacks) {
  SourceSite source;
  const BackupObjects before = source.bucket().objects();
  const std::string content = point_content(source.back_up().value());
  const auto attempt = [&](const RequestFaults& faults) {
    source.replace_objects(before);
    const Result<backup::Point> point = source.back_up(faults);
    if (!point || !claims_all(*point)) return;
    EXPECT_EQ(point_content(*point), content);
  };
  for_each_spoiled<FetchResponse>(attempt);
  for_each_spoiled<ListOffsetsResponse>(attempt);
  for_each_spoiled<DescribeConfigsResponse>(attempt);
  for_each_spoiled<OffsetFetchResponse>(attempt);
  for_each_spoiled<OffsetCommitResponse>(attempt);
}

TEST(BackupResponses, a_single_run_names_the_reason_for_a_partition_that_it_cannot_fetch) {
  const auto without_records = [](FetchResponse& response) {
    for (auto& topic : response.responses) {
      for (auto& partition : topic.partitions) partition.records.reset();
    }
  };
  const auto rejected = [](FetchResponse& response) {
    response.error_code = ErrorCode::unknown_server_error;
  };
  const auto without_offsets = [](ListOffsetsResponse& response) {
    for (auto& topic : response.topics) topic.partitions.at(0).offset = -1;
  };
  const std::vector<std::pair<RequestFaults, const char*>> cases{
      {failing<FetchResponse>(ErrorCode::corrupt_message), "a batch is corrupt on the broker"},
      {changing<FetchResponse>(without_records), "the leader returns no records"},
      {changing<FetchResponse>(rejected), "the leader failed with UNKNOWN_SERVER_ERROR"},
      {changing<ListOffsetsResponse>(without_offsets), "the leader does not respond"}};
  for (const auto& [faults, reason] : cases)
    EXPECT_THAT(SourceSite().complaints(faults), Contains(HasSubstr(reason)));
}

TEST(BackupResponses, a_single_run_names_a_setting_whose_value_is_hidden) {
  const auto hide = [](DescribeConfigsResponse& response) {
    for (auto& result : response.results) {
      for (auto& entry : result.configs) {
        if (entry.name == "message.max.bytes") entry.value.reset();
      }
    }
  };
  EXPECT_THAT(SourceSite().complaints(changing<DescribeConfigsResponse>(hide)),
              Contains(HasSubstr("values of message.max.bytes")));
}

TEST(BackupResponses, a_continuous_run_says_once_that_its_heartbeats_fail_and_goes_on) {
  for (const ErrorCode code :
       {ErrorCode::group_authorization_failed, ErrorCode::offset_metadata_too_large}) {
    SourceSite source;
    std::vector<std::string> problems;
    backup_client::WriterOptions options{.interval = 1s};
    options.on_problem = [&problems](const std::string& text) { problems.push_back(text); };
    EXPECT_TRUE(source.run([&options](BackupCommand& one) { return write_for(one, 30s, options); },
                           failing<OffsetCommitResponse>(code)));
    EXPECT_THAT(problems, ::testing::ElementsAre(HasSubstr("does not show this backup's age")));
  }
}

TEST(BackupResponses, a_restore_is_complete_or_says_what_it_lacks) {
  const auto attempt = [](const RequestFaults& faults) {
    BackupSite target(whole_backup().objects);
    target.start_node();
    if (!target.restore({}, faults) || !target.restoration().plan.unrestored.empty()) return;
    EXPECT_EQ(target.cluster_content(), whole_backup().content);
  };
  for_each_spoiled<ProduceResponse>(attempt);
  for_each_spoiled<CreateTopicsResponse>(attempt);
  for_each_spoiled<DeleteRecordsResponse>(attempt);
  for_each_spoiled<DescribeConfigsResponse>(attempt);
  for_each_spoiled<IncrementalAlterConfigsResponse>(attempt);
}

/// The node has applied these requests, so only the report shows that an error was noticed.
TEST(BackupResponses, a_restore_names_each_rejection_and_its_remedy) {
  using enum ErrorCode;
  const auto untagged = [](ProduceResponse& response) {
    for (auto& topic : response.responses) {
      for (auto& partition : topic.partition_responses) partition.unknown_tags = {};
    }
  };
  const auto without_sizes = [](DescribeLogDirsResponse& response) {
    response.results.at(0).total_bytes = -1;
  };
  const std::vector<std::pair<RequestFaults, const char*>> cases{
      {failing<ProduceResponse>(none), "the leader ignored the import"},
      {changing<ProduceResponse>(untagged), "the leader ignored the import"},
      {failing<ProduceResponse>(invalid_record), "every broker needs Cairn 0.4.0"},
      {failing<ProduceResponse>(offset_out_of_range), "no other restore writes the topic"},
      {failing<ProduceResponse>(policy_violation), "no other restore writes the topic"},
      {failing<ProduceResponse>(kafka_storage_error), "free or add disk space"},
      {failing<ProduceResponse>(broker_not_available), "run `cairn doctor`"},
      {failing<OffsetCommitResponse>(unknown_member_id), "billing has members now"},
      {failing<OffsetCommitResponse>(non_empty_group), "billing has members now"},
      {failing<OffsetCommitResponse>(rebalance_in_progress), "billing has members now"},
      {failing<OffsetCommitResponse>(broker_not_available), "failed to store the offsets"},
      {failing<OffsetCommitResponse>(none), "the offsets of the group billing"},
      {failing<AlterUserScramCredentialsResponse>(invalid_request), "the SCRAM user ann"},
      {failing<AlterUserScramCredentialsResponse>(none), "the SCRAM user ann"},
      {failing<AlterClientQuotasResponse>(invalid_request), "the quotas of user=ann"},
      {failing<CreateAclsResponse>(invalid_request), "ACL"},
      {failing<DescribeLogDirsResponse>(kafka_storage_error), "DescribeLogDirs does not report"},
      {changing<DescribeLogDirsResponse>(without_sizes), "DescribeLogDirs does not report"}};
  for (const auto& [faults, text] : cases)
    EXPECT_THAT(restore_report(faults), Contains(HasSubstr(text)));
}

TEST(BackupResponses, a_restore_takes_its_own_topic_for_created_if_the_request_was_repeated) {
  int responses = 0;
  const auto repeated = [&responses](CreateTopicsResponse& response) {
    if (responses++ > 0) spoil(response, ErrorCode::topic_already_exists);  // after the validation
  };
  BackupSite target(whole_backup().objects);
  target.start_node();
  ASSERT_TRUE(target.restore({}, changing<CreateTopicsResponse>(repeated)));
  EXPECT_EQ(target.cluster_content(), whole_backup().content);
}

TEST(BackupResponses, a_restore_writes_no_topic_that_has_the_mark_of_another_restore) {
  const auto another_mark = [](DescribeConfigsResponse& response) {
    for (auto& result : response.results) {
      for (auto& entry : result.configs) {
        if (entry.name == "cairn.import") entry.value = "another";
      }
    }
  };
  EXPECT_THAT(restore_report(changing<DescribeConfigsResponse>(another_mark)),
              Contains(HasSubstr("another client has created or deleted the topic")));
}

TEST(BackupResponses, a_single_run_stores_no_point_if_the_cluster_is_replaced_meanwhile) {
  SourceSite source;
  const std::size_t objects = source.bucket().objects().size();
  bool has_begun = false;
  RequestFaults faults = changing<MetadataResponse>([&has_begun](MetadataResponse& response) {
    if (has_begun) response.cluster_id = "another";
  });
  faults.at_step = [&has_begun] { has_begun = true; };
  EXPECT_FALSE(source.back_up(faults));
  EXPECT_EQ(source.bucket().objects().size(), objects);
}

Task<Result<>> create_many_topics(BackupCommand& command) {
  std::vector<client::NewTopic> topics{{"wide", 900, 1, {}, {}}};
  for (int number = 0; number < 210; ++number)
    topics.push_back({fmt::format("t{}", number), 1, 1, {}, {{"segment.ms", "90000000"}}});
  CO_TRY(co_await command.clients().admin.create_topics(std::move(topics)));
  co_return Result<>();
}

TEST(LargeCluster, is_copied_and_restored_in_several_requests) {
  BackupSite source;
  source.start_node();
  ASSERT_TRUE(source.run(create_many_topics));
  source.world().run_for(10s);
  ASSERT_TRUE(source.run([](BackupCommand& one) { return write_for(one, 3s, {.interval = 1s}); }));
  const backup::Point point = source.back_up().value();
  ASSERT_TRUE(claims_all(point));
  BackupSite target(source.bucket().objects());
  target.start_node();
  ASSERT_TRUE(target.restore());
  target.replace_objects({});
  const backup::Point again = target.back_up().value();
  EXPECT_EQ(again.state.topics.size(), 211U);
  EXPECT_EQ(again.state.topics.at("wide").partitions, 900);
  EXPECT_EQ(again.state.topics.at("t99").overrides.at("segment.ms"), "90000000");
}

}  // namespace
}  // namespace cairn::simulation::backup_sweep
