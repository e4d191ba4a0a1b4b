# SPDX-License-Identifier: Apache-2.0
# Writes cairn_protocol's codecs from its schema, during the build.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(cairn_protocol_generator ${sources} ${PROJECT_SOURCE_DIR}/src/base/assert.cpp)
target_include_directories(cairn_protocol_generator PRIVATE ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(cairn_protocol_generator PRIVATE yaml-cpp fmt::fmt)
set_target_properties(cairn_protocol_generator PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
# All wait for it, and it runs for a moment.
target_compile_options(cairn_protocol_generator PRIVATE -O0)
