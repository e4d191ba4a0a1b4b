// SPDX-License-Identifier: Apache-2.0
// A bucket whose responses, endpoint or credentials are not as they should be.
#include "credential_chain.hpp"
#include "scripted_stores.hpp"

namespace cairn::remote::bucket_failures_test {
namespace {

using namespace std::chrono_literals;
using runtime::HttpReply;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Environment = std::map<std::string, std::string>;

class BucketFailures : public Stores {
 protected:
  /// Runs `call` once for each of the responses, with an outage that begins there.
  void expect_each_failure(const std::vector<HttpReply>& script,
                           const std::function<ErrorCode()>& call) {
    for (std::size_t step = 0; step <= script.size(); ++step) {
      server.replies.assign(script.begin(), script.begin() + static_cast<std::ptrdiff_t>(step));
      for (int attempt = 0; attempt < 8 && step < script.size(); ++attempt) server.add(503, "");
      EXPECT_EQ(call(), step < script.size() ? ErrorCode::network_exception : ErrorCode::none)
          << step;
    }
  }
  static HttpReply ok(std::string_view body = "") { return {200, {}, to_bytes(body)}; }
  void write(std::string name, std::string_view content) {
    ASSERT_TRUE(run(folder("/data")->put_bytes(std::move(name), to_bytes(content))));
  }
  /// The ID of the key, or the error.
  std::string key_from(CredentialChain& chain) {
    const Result<FoundCredentials> found = run(chain.current());
    return found ? found->credentials.access_key_id : found.error().message();
  }
  std::string key_with(Environment environment) {
    seams.environment = std::move(environment);
    CredentialChain chain(without_keys, seams);
    return key_from(chain);
  }

  config::S3Location without_keys;
  const std::string issued = R"({"AccessKeyId":"issued","SecretAccessKey":"s",)"
                             R"("Expiration":"2099-01-01T00:00:00Z"})";
  const std::pair<std::string, std::string> container{"AWS_CONTAINER_CREDENTIALS_FULL_URI",
                                                      "https://credentials.invalid/"};
};

TEST_F(BucketFailures, fail_a_multipart_upload_at_each_request) {
  seams.part_bytes = 2;
  const HttpReply first_byte{206, {{"content-range", "bytes 0-0/3"}}, Bytes(1)};
  expect_each_failure({ok("<R><UploadId>1</UploadId></R>"), ok(), ok(), ok("<R/>"), first_byte},
                      [this] { return code_of(run(bucket()->put_bytes("k", Bytes(3)))); });
  server.replies = {ok("<R/>")};
  EXPECT_THAT(run(bucket()->put_bytes("k", Bytes(3))).error().message(), HasSubstr("multipart"));
}

TEST_F(BucketFailures, fail_a_deletion_at_each_request_unless_only_the_listing_is_denied) {
  const auto remove = [this] { return code_of(run(bucket()->remove("k", 1 << 30))); };
  expect_each_failure(
      {ok("<R><Upload><Key>k</Key><UploadId>1</UploadId></Upload></R>"), ok(), ok()}, remove);
  for (const int status : {403, 404}) {
    server.replies = {HttpReply{status}, HttpReply{404}};
    EXPECT_EQ(remove(), ErrorCode::none);
    EXPECT_THAT(server.replies, IsEmpty());
  }
}

TEST_F(BucketFailures, are_not_taken_for_an_empty_listing) {
  for (const HttpReply& reply : {HttpReply{404}, HttpReply{403}, ok("<html/>"), ok("no XML")}) {
    server.replies = {reply, reply};
    EXPECT_FALSE(run(bucket()->list("a/")));
    EXPECT_FALSE(run(bucket()->list_as_of("a/", {})));
  }
}

TEST_F(BucketFailures, tell_an_object_that_is_too_short_from_a_failing_store) {
  server.add(416, "");
  EXPECT_EQ(code_of(run(bucket()->get("k", ObjectRange{{8, 1}, 9}))), ErrorCode::corrupt_message);
}

TEST_F(BucketFailures, do_not_include_an_expired_token_that_can_be_renewed) {
  server.add(400, "<Error><Code>ExpiredToken</Code></Error>");
  server.add(200, "content");
  EXPECT_EQ(run(bucket()->get("k", std::nullopt)), to_bytes("content"));
}

TEST_F(BucketFailures, name_an_invalid_endpoint_before_any_request) {
  for (const char* endpoint : {"file:///data", "store"}) {
    s3.endpoint = endpoint;
    EXPECT_THAT(failure_to_get("k").message(), HasSubstr("the endpoint is not valid"));
  }
  EXPECT_THAT(server.urls, IsEmpty());
  s3.endpoint.clear();
  s3.path_style = false;
  seams.environment = {{"AWS_ENDPOINT_URL", "https://store.invalid/"}};
  (void)failure_to_get("k");
  EXPECT_THAT(server.urls, ElementsAre("https://bucket.store.invalid/k"));
}

TEST_F(BucketFailures, name_the_first_configured_source_of_credentials) {
  write("keys", "[default]\naws_access_key_id=a\naws_secret_access_key=s\n");
  write("role", "[default]\nrole_arn=r\n");
  write("token", "line\nbreak");
  const std::vector<std::pair<Environment, std::string>> cases{
      {{{"AWS_ACCESS_KEY_ID", "a\nb"}}, "control character"},
      {{{"AWS_WEB_IDENTITY_TOKEN_FILE", "/data/token"}}, "AWS_ROLE_ARN is not set"},
      {{{"AWS_WEB_IDENTITY_TOKEN_FILE", "/data/absent"}, {"AWS_ROLE_ARN", "r"}}, "/data/absent"},
      {{{"AWS_WEB_IDENTITY_TOKEN_FILE", "/data/token"},
        {"AWS_ROLE_ARN", "r"},
        {"AWS_ENDPOINT_URL", "file:///data"}},
       "its URL is not valid"},
      {{{"AWS_CONFIG_FILE", "/data/role"}, container}, "role_arn"},
      {{{"AWS_CONFIG_FILE", "/data/keys"}, {"AWS_PROFILE", "other"}, container}, "profile other"},
      {{{"AWS_CONFIG_FILE", "/data/absent"}}, "there are no credentials"},
      {{{container.first, "http://credentials.invalid/"}}, "must use https"},
      {{{container.first, "credentials"}}, "must use https"},
      {{container, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/data/absent"}}, "/data/absent"},
      {{container, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/data/token"}}, "control"}};
  for (const auto& [environment, error] : cases)
    EXPECT_THAT(key_with(environment), HasSubstr(error));
  simulation.machine("node").faults().opens = false;
  EXPECT_THAT(key_with({{"AWS_CONFIG_FILE", "/data/keys"}, container}), HasSubstr("/data/keys"));
  EXPECT_THAT(server.urls, IsEmpty());
}

TEST_F(BucketFailures, of_a_credential_service_are_reported_at_each_request) {
  without_keys.uses_instance_metadata = true;
  const Environment service{{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://credentials.invalid/"}};
  const std::vector script{ok("token"), ok("role\n"), ok(issued)};
  for (auto end = script.begin(); end != script.end(); ++end) {
    server.replies.assign(script.begin(), end);
    server.add(403, "<Error><Code>Denied</Code></Error>");
    EXPECT_THAT(key_with(service), HasSubstr("status 403 Denied"));
  }
  server.replies.assign(script.begin(), script.end());
  EXPECT_EQ(key_with(service), "issued");
}

TEST_F(BucketFailures, of_a_credential_service_do_not_discard_valid_credentials) {
  write("token", "secret\n");
  seams.environment = {container, {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/data/token"}};
  CredentialChain chain(without_keys, seams);
  server.add(200, issued);
  EXPECT_EQ(key_from(chain), "issued");
  EXPECT_EQ(server.headers.at(0).at("authorization"), "secret");
  simulation.run_for(13h);
  server.add(500, "");
  EXPECT_EQ(key_from(chain), "issued");
  EXPECT_THAT(server.replies, IsEmpty());
}

}  // namespace
}  // namespace cairn::remote::bucket_failures_test
