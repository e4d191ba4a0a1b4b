# SPDX-License-Identifier: Apache-2.0
# Runs before project(). Unless the user names a compiler, selects a suitable one from PATH, because the default
# compiler of a distribution may be too old. Clang comes first: the fuzzers need it.
include(${CMAKE_CURRENT_LIST_DIR}/compiler_versions.cmake)

function(cairn_find_compiler name oldest)
  cmake_path(CONVERT "$ENV{PATH}" TO_CMAKE_PATH_LIST folders)
  foreach(folder ${folders})
    file(GLOB candidates ${folder}/${name} ${folder}/${name}-[0-9]*)
    list(SORT candidates COMPARE NATURAL)
    foreach(candidate ${candidates})
      execute_process(COMMAND ${candidate} -dumpversion OUTPUT_VARIABLE version ERROR_QUIET)
      if(version VERSION_GREATER_EQUAL oldest)
        set(CMAKE_CXX_COMPILER ${candidate} CACHE FILEPATH "The C++ compiler")
        return()
      endif()
    endforeach()
  endforeach()
endfunction()

if(CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR AND NOT CMAKE_TOOLCHAIN_FILE AND "$ENV{CXX}" STREQUAL "")
  if(NOT CMAKE_CXX_COMPILER)
    cairn_find_compiler(clang++ ${CAIRN_OLDEST_Clang})
  endif()
  if(NOT CMAKE_CXX_COMPILER)
    cairn_find_compiler(g++ ${CAIRN_OLDEST_GNU})
  endif()
endif()
