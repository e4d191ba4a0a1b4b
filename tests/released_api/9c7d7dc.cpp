// SPDX-License-Identifier: Apache-2.0
// A program written against what release 9c7d7dc (0.4.0) added to the public headers. Without
// arguments it runs the checks that need no cluster.
#include <cairn/base/cluster_id.hpp>
#include <cairn/base/event_codes.hpp>
#include <cairn/base/required.hpp>
#include <cairn/base/similar_name.hpp>
#include <cairn/base/text.hpp>
#include <cairn/base/time_reader.hpp>
#include <cairn/base/utc.hpp>
#include <cairn/protocol/backup_tags.hpp>
#include <cairn/record/builder.hpp>
#include <cairn/runtime/file_fingerprint.hpp>
#include <cairn/runtime/processes.hpp>
#include <cairn/runtime/work.hpp>

#include "common.hpp"

namespace released {
namespace {

void call_client(const Delivery& delivery) {
  is<bool>(delivery.is_invalid());
  ConsumerOptions options;
  options.on_out_of_range = [](const TopicPartition&, Offset) {};
}

void call_processes(runtime::Processes& processes) {
  runtime::Processes::Launch launch;
  launch.pid_file = "pid";
  launch.working_directory = "/";
  const runtime::RunningProcess process = required(processes.look(*processes.launch(launch)));
  is<bool>(process.is_paused);
  using enum runtime::Signal;
  for (const runtime::Signal signal : {pause, resume, terminate, kill})
    is<Result<>>(processes.signal(process, signal));
}

Task<> call_all(runtime::Shard& shard) {
  runtime::asio::locate_bundled_libraries();
  call_client(Delivery(nullptr, 0, no_timestamp));
  runtime::asio::Processes processes;
  call_processes(processes);

  runtime::asio::Pool pool;
  runtime::asio::Disk disk(shard.context(), pool);
  const std::function<void()> nothing = [] {};
  using enum runtime::Work;
  const std::array kinds{records, request, transfer, blocking, background};
  for (const runtime::Work work : kinds) co_await disk.compute_for(work, nothing);

  const runtime::FileFingerprint file = runtime::asio::file_fingerprint("file");
  is<Names>({file.birth, file.place, file.mount});
  is<std::uint64_t>(runtime::asio::volume_of("file"));
}

void check_text_and_time() {
  expect(is_same_cluster_id("AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAR"));
  expect(text::percent_decoded("a%20b%") == "a b%");
  SimilarName name("ordres");
  name.consider("orders");
  expect(name.best() == "orders");

  TimeReader time("1970-01-02T00:01:00.5+01:00");
  expect(time.days() == 1 && time.skip("T") && time.seconds() == 60 && time.fraction(3) == 500);
  expect(time.zone_seconds() == 3600 && time.is_complete());
  time.require("Z");
  expect(!time.is_good());
  expect(in_utc(std::chrono::sys_seconds(std::chrono::hours(5))).tm_hour == 5);
}

void check_backup_tags() {
  protocol::UnknownTags hold, credential;
  protocol::set_commit_hold(hold, protocol::CommitHold::begin);
  expect(protocol::has_backup_tag(hold) && hold.begin()->tag == protocol::backup_tag);
  expect(protocol::commit_hold_of(hold) == protocol::CommitHold::begin);

  const protocol::StoredCredential stored{Bytes(4), Bytes(32), Bytes(32)};
  protocol::set_backup_tag(credential, protocol::encode_credential(stored));
  const auto decoded = protocol::decode_credential(1, *protocol::backup_tag_of(credential));
  expect(required(decoded).salt == stored.salt);
}

Task<> check_all(runtime::Shard&) {
  check_text_and_time();
  check_backup_tags();
  expect(!record::empty_batch(Offset(0), Offset(5), Epoch(0)).empty());
  const runtime::Space space;
  expect(space.free_inodes == runtime::unknown_space && space.volume == 0);
  is<std::string_view>(runtime::no_inodes_reason);
  is<Names>({event_code::producer_id_issued, event_code::resumed_from_remote});
  is<std::size_t>(runtime::kinds_of_work);
  co_return;
}

}  // namespace
}  // namespace released

int main(int argc, char**) {
  using namespace released;
  runtime::asio::run_until_done(argc > 1 ? call_all : check_all, runtime::asio::Loop::asio);
}
