// SPDX-License-Identifier: Apache-2.0
// Writes responses whose records are still in their files. What has left the page cache since the
// fetch is read from the disk and checked again. If that fails, the response cannot be completed,
// and the connection must be closed.
#pragma once

#include <span>

#include <cairn/protocol/writer.hpp>
#include <cairn/runtime/network.hpp>

namespace cairn::transport {

runtime::Task<Result<>> write_with_files(runtime::Context& context, runtime::Stream& stream,
                                         std::span<const BytesView> chunks,
                                         std::span<const protocol::OutgoingFrame::FileChunk> files);

}  // namespace cairn::transport
