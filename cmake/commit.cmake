# SPDX-License-Identifier: Apache-2.0
# The library cairn_commit, which defines build_commit(). Its source is checked at every build.
set(CAIRN_COMMIT "" CACHE STRING "The commit that --version prints, for a source tree that is not a git checkout")
set(commit_source ${PROJECT_BINARY_DIR}/generated/commit.cpp)
add_custom_target(cairn_commit_source
  COMMAND ${CMAKE_COMMAND} -D source=${PROJECT_SOURCE_DIR} -D output=${commit_source} -D commit=${CAIRN_COMMIT}
    -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake
  BYPRODUCTS ${commit_source} COMMENT "Checking the commit" VERBATIM)
add_library(cairn_commit STATIC ${commit_source})
target_include_directories(cairn_commit PRIVATE ${PROJECT_SOURCE_DIR}/include)
