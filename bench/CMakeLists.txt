# SPDX-License-Identifier: Apache-2.0
# cairn_floor measures the disk, cairn_bench loads a server; scripts/bench runs both and writes
# docs/BENCHMARKS.md. Only release figures mean anything.
function(cairn_bench_program name folder)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp
    ${CMAKE_CURRENT_SOURCE_DIR}/common/*.cpp)
  add_executable(${name} ${sources})
  target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}
    ${CMAKE_CURRENT_SOURCE_DIR}/${folder} ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(${name} PRIVATE ${ARGN} fmt::fmt CLI11::CLI11 Threads::Threads)
  set_target_properties(${name} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)  # who only runs a server need not wait for them
  if(CMAKE_BUILD_TYPE STREQUAL "Test")
    target_compile_options(${name} PRIVATE -O0)  # only to see that they compile
  endif()
endfunction()

cairn_bench_program(cairn_floor floor cairn_base)
cairn_bench_program(cairn_bench driver cairn_client cairn_runtime_asio cairn_protocol cairn_record cairn_metadata)

# Preloaded into servers, so it is never instrumented. The process tests use it too.
add_library(cairn_slow_flush MODULE slow_flush/slow_flush.cpp)
target_link_libraries(cairn_slow_flush PRIVATE ${CMAKE_DL_LIBS})
target_compile_options(cairn_slow_flush PRIVATE -fno-sanitize=all)
target_link_options(cairn_slow_flush PRIVATE -fno-sanitize=all)
if(NOT CAIRN_TESTS)
  set_target_properties(cairn_slow_flush PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
