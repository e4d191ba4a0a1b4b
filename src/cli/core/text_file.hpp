// SPDX-License-Identifier: Apache-2.0
// Files that commands take their orders from: configurations of clients, plans of reassignments.
// All of them are read here, so that an editor's way of saving them matters to none.
#pragma once

#include <string>

#include <cairn/base/result.hpp>

#include "cli.hpp"

namespace cairn::cli {

/// The whole text in UTF-8, however an editor saved it. Else a line that names the file and what is
/// wrong with it.
runtime::Task<Result<std::string>> read_text_file(Session& session, std::string path);

}  // namespace cairn::cli
