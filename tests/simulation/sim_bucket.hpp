// SPDX-License-Identifier: Apache-2.0
// An S3 bucket behind runtime::HttpClient, so that the nodes' own signing, retries and parsing run.
// It verifies signatures and checksums. While it is faulty, it drops requests, loses responses,
// stalls, corrupts downloads, reports errors with status 200, and has outages. Invariant: it loses
// an object only by lose(). Owner: the run; it outlives the nodes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <cairn/runtime/http_client.hpp>
#include <cairn/security/aws_signature.hpp>

#include "world/world.hpp"

namespace cairn::simulation {

/// Faults of a bucket that last until they are reset.
struct BucketConditions {
  Duration delay{0};           // before any request takes effect
  Duration deletion_delay{0};  // the same, in addition, for a DELETE
  /// These objects count as missing until they are written again.
  std::set<std::string> hidden = {};
  /// As without s3:ListBucket: a listing and a missing object both give status 403.
  bool denies_listing = false;
  /// Entries per page of a listing. It is small, so that most listings have several pages.
  std::size_t page_size = 5;
};

class SimBucket {
 public:
  explicit SimBucket(world::World& world) : world_(world) {}

  /// What a node needs to use it.
  static std::map<std::string, std::string> settings();
  std::unique_ptr<runtime::HttpClient> client(runtime::Clock& clock);
  /// The chance that a request meets a fault; 0 also ends an outage.
  void set_fault_rate(double rate);

  BucketConditions& conditions() { return conditions_; }
  /// Removes an object as a lifecycle rule or another program would.
  void lose(const std::string& key) { objects_.erase(key); }

  /// Called after each PUT and DELETE of a whole object.
  void on_change(std::function<void(const std::string& key)> look) { on_change_ = std::move(look); }

  /// Whether the object names the cluster that owns the store, and so belongs to no segment.
  static bool is_owner_mark(std::string_view key) { return key.starts_with("cairn-owner-"); }
  const std::map<std::string, Bytes>& objects() const { return objects_; }
  std::size_t open_uploads() const { return uploads_.size(); }
  /// Requests with a wrong signature or checksum, which no fault explains.
  std::size_t invalid_requests() const { return invalid_requests_; }
  std::size_t requests() const { return requests_; }
  std::size_t downloads() const { return downloads_; }
  /// Whether a request other than a DELETE is being delayed, or meets a fault.
  bool is_slow() const { return world_.now() < slow_until_; }
  /// The PUT, POST and DELETE requests that were sent.
  std::size_t writes() const { return writes_; }

 private:
  class Client;
  struct Multipart {
    std::string key;
    std::map<int, Bytes> parts = {};
  };

  runtime::Task<Result<runtime::HttpReply>> transfer(runtime::Clock& clock,
                                                     const runtime::HttpCall& call);
  runtime::HttpReply respond(const runtime::HttpCall& call);
  runtime::HttpReply respond_for_multipart(const security::AwsRequest& request,
                                           const std::string& key, BytesView body);
  runtime::HttpReply list(const security::AwsRequest& request) const;
  std::string last_modified(const std::string& key) const;
  runtime::HttpReply download(const security::AwsRequest& request, const std::string& key);

  world::World& world_;
  double fault_rate_ = 0;
  Instant outage_end_{}, slow_until_{};
  BucketConditions conditions_;
  std::map<std::string, Bytes> objects_;
  std::map<std::string, Instant> created_;  // of those written with If-None-Match
  std::function<void(const std::string& key)> on_change_;
  std::map<std::string, Multipart> uploads_;  // by ID
  std::size_t started_uploads_ = 0, invalid_requests_ = 0, downloads_ = 0, writes_ = 0;
  std::size_t requests_ = 0;
};

}  // namespace cairn::simulation
