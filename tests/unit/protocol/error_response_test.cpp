// SPDX-License-Identifier: Apache-2.0
// A client matches each result to its request by name or ID, also if the whole request has failed.
#include <gtest/gtest.h>

#include <cairn/protocol/error_response.hpp>

namespace cairn::protocol {
namespace error_response_test {

TEST(ErrorResponse, delete_topics_has_a_result_for_each_name_and_id) {
  const auto result_of = [](std::optional<std::string> name, const Uuid& id) {
    return DeleteTopicsResponse::DeletableTopicResult{.name = std::move(name),
                                                      .topic_id = id,
                                                      .error_code = ErrorCode::not_controller,
                                                      .error_message = "moved"};
  };
  DeleteTopicsRequest before_version_6;
  before_version_6.topic_names = {"a", "b"};
  EXPECT_EQ(error_response(before_version_6, ErrorCode::not_controller, "moved").responses,
            (std::vector{result_of("a", {}), result_of("b", {})}));
  DeleteTopicsRequest with_ids;
  with_ids.topics = {{.name = "a"}, {.name = std::nullopt, .topic_id = Uuid{1, 2}}};
  EXPECT_EQ(error_response(with_ids, ErrorCode::not_controller, "moved").responses,
            (std::vector{result_of("a", {}), result_of(std::nullopt, Uuid{1, 2})}));
}

}  // namespace error_response_test
}  // namespace cairn::protocol
