// SPDX-License-Identifier: Apache-2.0
// The stores on a simulated disk and with scripted HTTP responses.
#include "scripted_stores.hpp"

namespace cairn::remote::object_store_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

TEST_F(Stores, a_folder_lists_only_its_complete_objects) {
  const auto store = folder("/data");
  for (const char* key : {"a/b", "a/c.partial", "a/d/e", "f/g"})
    ASSERT_TRUE(run(store->put_bytes(key, Bytes(3))));
  EXPECT_THAT(listed(*store, "a/"), ElementsAre("a/b:3"));
  EXPECT_THAT(listed(*store, "absent/"), IsEmpty());
  EXPECT_THAT(listed(*folder("/unmounted"), "a/"), ElementsAre(HasSubstr("does not exist")));
}

TEST_F(Stores, the_writers_of_a_shared_object_share_no_partial_file) {
  const auto store = folder("/data");
  std::array<std::optional<Result<>>, 3> results;
  for (std::size_t i = 0; i < results.size(); ++i) {
    auto writing = store->put_shared("mark", Bytes(i + 1), BrokerId(static_cast<std::int32_t>(i)),
                                     IfMissing::create);
    process.shard().tasks().spawn(keep_result(std::move(writing), results.at(i)));
  }
  ASSERT_TRUE(simulation.run_until([&] { return results[0] && results[1] && results[2]; }));
  for (const auto& result : results) EXPECT_TRUE(result && *result);
  EXPECT_TRUE(run(store->get("mark", std::nullopt)));
}

TEST_F(Stores, a_bucket_is_listed_page_by_page) {
  add_page("a/b", "t+");
  add_page("a/c", "");
  EXPECT_THAT(listed(*bucket(), "a/"), ElementsAre("a/b:7", "a/c:7"));
  EXPECT_THAT(server.urls.back(), HasSubstr("continuation-token=t%2B&"));
}

TEST_F(Stores, a_listing_begins_after_a_key_even_if_the_store_ignores_that) {
  const auto store = folder("/data");
  for (const char* key : {"a/b", "a/c", "a/d"}) ASSERT_TRUE(run(store->put_bytes(key, Bytes(3))));
  EXPECT_THAT(listed(*store, "a/", "a/c"), ElementsAre("a/d:3"));
  add_page("a/d", "t");
  add_page("a/c", "");
  EXPECT_THAT(listed(*bucket(), "a/", "a/c"), ElementsAre("a/d:7"));
  EXPECT_THAT(server.urls.back(), HasSubstr("start-after=a%2Fc"));
}

TEST_F(Stores, versions_are_chosen_by_their_time_across_pages_in_any_order) {
  const auto entry = [](std::string_view kind, std::string_view key, int second) {
    return fmt::format(
        "<{0}><Key>{1}</Key><VersionId>{2}</VersionId><Size>{2}</Size>"
        "<LastModified>1970-01-01T00:00:0{2}.000Z</LastModified></{0}>",
        kind, key, second);
  };
  server.add(200,
             "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a/b"
             "</NextKeyMarker><NextVersionIdMarker>1</NextVersionIdMarker>" +
                 entry("Version", "a/c", 1) + entry("DeleteMarker", "a/b", 6) +
                 entry("Version", "a/b", 1) + "</ListVersionsResult>");
  server.add(200, "<ListVersionsResult>" + entry("Version", "a/b", 3) + entry("Version", "a/b", 2) +
                      entry("DeleteMarker", "a/c", 4) + "</ListVersionsResult>");
  EXPECT_THAT(texts_of(run(bucket()->list_as_of("a/", from_timestamp(5'000)))),
              ElementsAre("a/b:3"));
  EXPECT_THAT(server.urls.back(), HasSubstr("key-marker=a%2Fb&"));
}

TEST_F(Stores, a_listing_that_repeats_its_token_fails) {
  add_page("a/b", "t");
  add_page("a/b", "t");
  EXPECT_THAT(listed(*bucket(), "a/"), ElementsAre(HasSubstr("ListObjectsV2 is not valid")));
}

TEST_F(Stores, a_denied_object_is_named_and_does_not_count_as_missing) {
  for (const char* code : {"AccessDenied", "InvalidObjectState", "KMS.AccessDeniedException"}) {
    server.add(403, fmt::format("<Error><Code>{}</Code></Error>", code));
    const Error error = failure_to_get("a/b.log");
    EXPECT_EQ(error.code, ErrorCode::network_exception);
    EXPECT_EQ(error.cause, Cause::refused);
    EXPECT_THAT(error.message(), HasSubstr("a/b.log"));
  }
  server.add(403, "");
  EXPECT_THAT(failure_to_get("cairn-probe-1").message(), Not(HasSubstr("probe")));
}

TEST_F(Stores, sts_may_have_a_public_ca_while_the_store_has_a_private_one) {
  ASSERT_TRUE(run(folder("/data")->put_bytes("token", to_bytes("t"))));
  seams.environment = {{"AWS_WEB_IDENTITY_TOKEN_FILE", "/data/token"},
                       {"AWS_ROLE_ARN", "role"},
                       {"AWS_ENDPOINT_URL_STS", "https://sts.invalid"}};
  s3.access_key_id.clear();
  s3.ca_file = "private.pem";
  server.replies.emplace_back(invalid("the server's certificate is not trusted"));
  server.add(200,
             "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>a</AccessKeyId>"
             "<SecretAccessKey>s</SecretAccessKey></Credentials>"
             "</AssumeRoleWithWebIdentityResult></R>");
  server.add(200, "content");
  EXPECT_TRUE(run(bucket()->get("k", std::nullopt)));
  EXPECT_THAT(server.ca_files, ElementsAre("private.pem", "", "private.pem"));
}

}  // namespace
}  // namespace cairn::remote::object_store_test
