// SPDX-License-Identifier: Apache-2.0
// Reads and deletes the directories in Environment::strays. No log is open in them. Errors leave
// the log directory online, because nothing depends on a stray. Owner: the caller.
#pragma once

#include <cairn/log/stray_proof.hpp>
#include <cairn/storage/environment.hpp>

namespace cairn::storage {

struct Stray {
  TopicId topic;
  log::StrayLog log;
};

runtime::Task<Result<TopicId>> read_topic_id(runtime::Disk& disk, std::string path);
/// Reads the last segment that has records. Fails if the end of the log is in doubt.
runtime::Task<Result<Stray>> read_stray(Environment& environment, std::string path);
/// Reads all segments for the largest timestamp. Nothing if a batch has none.
runtime::Task<Result<std::optional<std::int64_t>>> read_stray_timestamp(Environment& environment,
                                                                        std::string path);
/// Whether a file of a partition holds bytes that a truncation or a rebuild has saved.
bool is_saved_segment(std::string_view name);
runtime::Task<> save_stray_high_watermark(runtime::Disk& disk, std::string path, Offset offset);
runtime::Task<Result<>> delete_stray(Environment& environment, std::string path,
                                     TopicPartition partition);

}  // namespace cairn::storage
