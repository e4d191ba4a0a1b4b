// SPDX-License-Identifier: Apache-2.0
// The two kinds of ObjectStore, and the errors that they share. Private to this module.
// Owner: none.
#pragma once

#include <cairn/remote/object_store.hpp>

namespace cairn::remote {

std::unique_ptr<ObjectStore> open_s3_store(const config::S3Location& location,
                                           const RemoteSeams& seams);
std::unique_ptr<ObjectStore> open_folder_store(std::string root, const RemoteSeams& seams);

/// The limit of a get() without a range.
inline constexpr std::size_t small_object_bytes = std::size_t{1} << 20;

inline std::unexpected<Error> store_failure(std::string_view message) {
  return fail(ErrorCode::network_exception, "remote storage has failed", message);
}
inline std::unexpected<Error> missing_object() {
  return std::unexpected(
      Error{ErrorCode::unknown_server_error, "the object does not exist", Cause::not_found});
}
inline std::unexpected<Error> existing_object() {
  return fail(ErrorCode::unknown_server_error, Cause::exists);
}
inline std::unexpected<Error> wrong_object_size() {
  return fail(ErrorCode::corrupt_message, "the object has the wrong size");
}
/// Whether the error concerns one object, so that another upload of the same records may work.
inline bool is_object_defect(const Error& error) {
  if (error.code == ErrorCode::network_exception) return error.cause == Cause::refused;
  return error.code != ErrorCode::request_timed_out;
}
inline std::unexpected<Error> unreadable_segment(std::string_view key,
                                                 const tiering::RemoteSegment& segment,
                                                 const Error& error) {
  return fail(ErrorCode::corrupt_message, "a remote segment cannot be read",
              fmt::format("the remote segment {} with the offsets {} to {} cannot be read: {}", key,
                          segment.start, segment.next - 1, error.message()));
}
inline std::unexpected<Error> was_cancelled() {
  return fail(ErrorCode::request_timed_out, "cancelled");
}

}  // namespace cairn::remote
