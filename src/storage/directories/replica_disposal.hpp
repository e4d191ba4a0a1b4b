// SPDX-License-Identifier: Apache-2.0
// Takes partition directories of one log directory out of use: it renames them for deletion, or
// keeps them as strays. Invariant: the data of an unknown topic is deleted only if DeletedTopics
// proves its deletion. Owner: LogDirectory, and DirectoryRoot during a journal replay.
#pragma once

#include <chrono>
#include <string>

#include <cairn/log/names.hpp>
#include <cairn/storage/environment.hpp>

#include "deleted_topics.hpp"

namespace cairn::storage {

class ReplicaDisposal {
 public:
  ReplicaDisposal(Environment& environment, DirectoryHealth& health)
      : environment_(environment), health_(health) {}

  void set_delay(std::chrono::milliseconds file_delete_delay) { delay_ = file_delete_delay; }
  /// Removes a directory that was renamed for deletion after file.delete.delay.ms.
  void remove_later(std::string path) { environment_.deletes.add(std::move(path), delay_); }
  /// Renames a partition's directory and returns the new name. A `deleted` one is removed later; a
  /// `stray` one is kept until its records are verified elsewhere. An error takes the log directory
  /// offline.
  runtime::Task<Result<std::string>> set_aside(TopicPartition partition, std::string path,
                                               log::DirectoryState state);
  /// Deletes a replica, or keeps it as a stray if its removal is unproven, and logs the reason.
  runtime::Task<Result<std::string>> remove(TopicPartition partition, std::string path,
                                            Removal why);

  /// A partition directory that the metadata does not assign to this broker.
  struct Unknown {
    log::PartitionDirectory name;  // live, future or stray
    std::string path;
    Result<TopicId> id;
    bool was_flushed = false;  // then its partition.metadata was durable
    Offset high_watermark{0};  // as checkpointed
  };
  /// Returns false if the directory keeps a live partition's name, so that no log may take it.
  runtime::Task<bool> dispose_of(Unknown unknown, DeletedTopics& deleted);

  /// Frees the space of all that is deleted already: replicas, segments and topics. REQUIRES: no
  /// log of the directory is open.
  runtime::Task<> purge(DeletedTopics& deleted);

 private:
  runtime::Task<Result<std::string>> rename(TopicPartition partition, std::string path,
                                            log::DirectoryState state);
  runtime::Task<bool> dispose_of_unidentified(Unknown unknown, CommittedMetadata committed);
  runtime::Task<bool> keep_as_stray(Unknown unknown, const CommittedMetadata& committed);

  Environment& environment_;
  DirectoryHealth& health_;
  std::chrono::milliseconds delay_{0};
};

}  // namespace cairn::storage
