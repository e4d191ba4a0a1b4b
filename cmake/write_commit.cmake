# SPDX-License-Identifier: Apache-2.0
# Writes the definition of build_commit() to `output`, and leaves the file alone if the commit is unchanged.
if(commit STREQUAL "" AND EXISTS ${source}/.git)
  execute_process(COMMAND git describe --always --dirty --exclude=* WORKING_DIRECTORY ${source}
    OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(commit STREQUAL "")
  set(commit unknown)
elseif(NOT commit MATCHES "^[A-Za-z0-9._+-]+$")
  message(FATAL_ERROR "CAIRN_COMMIT is '${commit}': use only letters, digits and . _ + -")
endif()
file(CONFIGURE OUTPUT ${output} @ONLY CONTENT [[
#include <cairn/base/version.hpp>
std::string_view cairn::build_commit() { return "@commit@"; }
]])
