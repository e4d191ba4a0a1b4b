// SPDX-License-Identifier: Apache-2.0
// Reads the input files of commands, such as client properties and reassignment plans. All are read
// here, so that every command accepts the same text encodings.
#pragma once

#include <string>

#include <cairn/base/result.hpp>

#include "cli.hpp"

namespace cairn::cli {

/// Returns the file's content converted to UTF-8. The error names the file and the problem.
runtime::Task<Result<std::string>> read_text_file(Session& session, std::string path);

}  // namespace cairn::cli
