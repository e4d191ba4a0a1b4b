// SPDX-License-Identifier: Apache-2.0
// The version of Cairn, as project() in CMakeLists.txt states it, and the commit of a build.
// Both are defined in source files, so that a new commit recompiles nothing else. The returned
// views stay valid for the life of the process.
#pragma once

#include <string_view>

namespace cairn {

/// Such as "0.2.0".
std::string_view version();

/// The abbreviated commit, with "-dirty" if files were modified, or "unknown". Defined only for the
/// programs (target cairn_commit): a new commit must not relink every user of the client library.
std::string_view build_commit();

}  // namespace cairn
