// SPDX-License-Identifier: Apache-2.0
// The fixture of the stores' tests: a folder on a simulated disk, and a bucket with scripted HTTP
// responses. No request leaves the process. Owner: a test.
#pragma once

#include <deque>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <cairn/remote/object_store.hpp>

#include "run_task.hpp"

namespace cairn::remote {

class ScriptedServer final : public runtime::HttpClient {
 public:
  runtime::Task<Result<runtime::HttpReply>> send(const runtime::HttpCall& call) override {
    urls.push_back(call.url);
    ca_files.push_back(call.ca_file);
    headers.push_back(call.headers);
    if (replies.empty()) co_return invalid("the script has ended");
    Result<runtime::HttpReply> reply = std::move(replies.front());
    replies.pop_front();
    co_return reply;
  }
  void add(int status, std::string_view body) {
    replies.emplace_back(runtime::HttpReply{.status = status, .body = to_bytes(body)});
  }

  std::deque<Result<runtime::HttpReply>> replies;
  std::vector<std::string> urls, ca_files;
  std::vector<runtime::HttpHeaders> headers;
};

class Stores : public ::testing::Test {
 protected:
  Stores() { EXPECT_TRUE(run(process.disk().create_directory("/data"))); }

  template <class T>
  Result<T> run(runtime::Task<Result<T>> task) {
    return run_task(simulation, process, std::move(task));
  }
  std::unique_ptr<ObjectStore> bucket() const { return open_store({.location = s3}, seams); }
  std::unique_ptr<ObjectStore> folder(std::string root) const {
    return open_store({.location = config::FolderLocation{std::move(root)}}, seams);
  }
  /// "key:size" of each object, or the error.
  std::vector<std::string> listed(ObjectStore& store, std::string name, std::string after = "") {
    return texts_of(run(store.list_after(std::move(name), std::move(after))));
  }
  static std::vector<std::string> texts_of(const Result<std::vector<ListedObject>>& objects) {
    if (!objects) return {objects.error().message()};
    std::vector<std::string> texts;
    for (const ListedObject& one : *objects)
      texts.push_back(fmt::format("{}:{}", one.key, one.size));
    return texts;
  }
  Error failure_to_get(std::string key) {
    const Result<Bytes> content = run(bucket()->get(std::move(key), std::nullopt));
    return content ? Error() : content.error();
  }
  void add_page(std::string_view key, std::string_view token) {
    server.add(200, fmt::format("<ListBucketResult><Contents><Key>{}</Key><Size>7</Size></Contents>"
                                "<IsTruncated>{}</IsTruncated><NextContinuationToken>{}"
                                "</NextContinuationToken></ListBucketResult>",
                                key, !token.empty(), token));
  }

  world::World simulation{1};
  world::Process& process = simulation.start("node");
  ScriptedServer server;
  RemoteSeams seams{process.shard(), process.disk(), server};
  config::S3Location s3{.bucket = "bucket",
                        .endpoint = "https://store.invalid",
                        .access_key_id = "id",
                        .secret_access_key = "secret"};
};

}  // namespace cairn::remote
