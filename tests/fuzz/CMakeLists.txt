# SPDX-License-Identifier: Apache-2.0
# libFuzzer targets: NAME_fuzz.cpp with its kept inputs in corpus/NAME. The tests run each for a short
# while from a fixed seed; by hand: build/dev/tests/fuzz/NAME_fuzz tests/fuzz/corpus/NAME -max_total_time=3600
set(CAIRN_FUZZ_SECONDS 8 CACHE STRING "Seconds each fuzz target runs in the tests")
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cpp)
if(NOT CAIRN_FUZZERS)  # other builds only compile the sources, for scripts/lint
  add_library(cairn_fuzzers OBJECT EXCLUDE_FROM_ALL ${targets})
  target_include_directories(cairn_fuzzers PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(cairn_fuzzers PRIVATE cairn_backup cairn_metadata cairn_protocol_json cairn_schema cairn_tiering)
  target_compile_options(cairn_fuzzers PRIVATE -O0)
  return()
endif()
add_custom_target(cairn_fuzzers)
foreach(source ${targets})
  get_filename_component(name ${source} NAME_WE)
  string(REPLACE "_fuzz" "" corpus ${name})
  add_executable(${name} ${source})
  add_dependencies(cairn_fuzzers ${name})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  if(name STREQUAL metadata_fuzz)
    # What reads is compiled in, for libFuzzer to see: the libraries run in the simulator, which
    # instrumented ones would slow down.
    file(GLOB readers ${PROJECT_SOURCE_DIR}/src/metadata/*.cpp ${PROJECT_SOURCE_DIR}/src/raft/*.cpp)
    list(APPEND readers ${PROJECT_SOURCE_DIR}/src/storage/directories/meta_properties.cpp)
    target_sources(${name} PRIVATE ${readers})
    target_link_libraries(${name} PRIVATE cairn_balance cairn_group cairn_config cairn_protocol_json)
    cairn_unite(${name} 0)
    # Compiled a second time: quickly, then.
    target_compile_options(${name} PRIVATE -O0)
  elseif(name MATCHES "^(tiering|schema|backup)_fuzz$")
    target_link_libraries(${name} PRIVATE cairn_${corpus})
  else()
    target_link_libraries(${name} PRIVATE cairn_metadata cairn_raft cairn_group cairn_config
      cairn_security cairn_protocol_json)
  endif()
  set(kept)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${corpus})
    set(kept ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${corpus})
  endif()
  set(found ${CMAKE_CURRENT_BINARY_DIR}/found/${corpus})
  file(MAKE_DIRECTORY ${found})
  add_test(NAME ${name} COMMAND ${name} ${found} ${kept} -seed=1 -timeout=10 -rss_limit_mb=2048
    -max_total_time=${CAIRN_FUZZ_SECONDS} -verbosity=0 -print_final_stats=1)
  set_tests_properties(${name} PROPERTIES TIMEOUT 120 LABELS "fuzz;with-clients")
endforeach()
