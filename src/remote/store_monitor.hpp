// SPDX-License-Identifier: Apache-2.0
// Whether the store works. It writes, reads and deletes a small object at startup, and again after
// any request has failed, so that one message names the cause for all partitions. No upload starts
// while writes fail: each attempt would add records to __remote_log_metadata, which never shrinks.
// Owner: RemoteTier.
#pragma once

#include <cairn/remote/object_store.hpp>
#include <cairn/runtime/event.hpp>
#include <cairn/status/report.hpp>

namespace cairn::remote {

class StoreMonitor {
 public:
  using Listener = std::function<void(const status::RemoteStore&)>;

  StoreMonitor(runtime::Clock& clock, ObjectStore& store, const config::RemoteStorageConfig& config,
               BrokerId self, Listener listener);

  runtime::Task<> run();
  /// Call with every error of the store.
  void note(const Error& error);
  runtime::Task<Result<>> check_writable();

 private:
  runtime::Task<Result<>> probe();
  void publish(const Result<>& probed);

  runtime::Clock& clock_;
  ObjectStore& store_;
  std::string key_;
  Listener listener_;
  status::RemoteStore status_;
  Result<> written_;
  std::string suspicion_, last_suspicion_;
  runtime::Latch has_probed_;
  runtime::Event suspected_;
};

}  // namespace cairn::remote
