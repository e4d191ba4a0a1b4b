# SPDX-License-Identifier: Apache-2.0
# One test program a module: tests/unit/MODULE/*.cpp becomes cairn_MODULE_tests.
# Labels select the level of a test (CONTRIBUTING.md): `ci` and `with-clients` the second, `staged` and `all` the third.
find_package(GTest REQUIRED)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
include(GoogleTest)

add_library(cairn_chosen_mutant OBJECT support/chosen_mutant.cpp)
target_link_libraries(cairn_chosen_mutant PRIVATE cairn_base GTest::gtest)

# Tests themselves are not optimised: it takes half the time to compile them, and they run about as
# fast, for what they call is. They have a precompiled header of their own.
add_library(cairn_pch_tests OBJECT ${PROJECT_BINARY_DIR}/pch.cpp)
target_include_directories(cairn_pch_tests PUBLIC ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(cairn_pch_tests PRIVATE GTest::gmock fmt::fmt Boost::headers Threads::Threads)
target_compile_options(cairn_pch_tests PRIVATE -O0)
target_precompile_headers(cairn_pch_tests PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_tests.hpp)

# Those that carry a simulation of their own are.
set(CAIRN_OPTIMISED_TESTS cairn_raft_tests)

add_custom_target(cairn_unit_tests)
set(CAIRN_UNIT_TIMEOUT 600)
if(CMAKE_CROSSCOMPILING)  # QEMU is about twenty times slower
  set(CAIRN_UNIT_TIMEOUT 3600)
elseif(CMAKE_BUILD_TYPE STREQUAL "Dev")  # the sanitizers slow down the tests that fail each I/O call in turn
  set(CAIRN_UNIT_TIMEOUT 1800)
endif()

function(cairn_test_program name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE ${arg_LINK} cairn_chosen_mutant GTest::gmock GTest::gtest_main)
  if(name IN_LIST CAIRN_OPTIMISED_TESTS)
    cairn_precompile(${name} OFF)
  else()
    target_compile_options(${name} PRIVATE -O0)
    target_precompile_headers(${name} REUSE_FROM cairn_pch_tests)
  endif()
  cairn_unite(${name} 0)
  add_dependencies(cairn_unit_tests ${name})
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${CAIRN_UNIT_TIMEOUT} LABELS unit)
endfunction()

get_property(modules GLOBAL PROPERTY CAIRN_MODULES)
foreach(module ${modules})
  string(REPLACE "/" "_" name ${module})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${module}/*.cpp)
  get_property(asio GLOBAL PROPERTY CAIRN_ASIO_${module})
  if(sources)
    if(asio)
      cairn_test_program(cairn_${name}_tests SOURCES ${sources} LINK cairn_${name} cairn_world cairn_runtime_asio)
    else()
      # Asio's bodies, for what the precompiled header declares.
      cairn_test_program(cairn_${name}_tests SOURCES ${sources} LINK cairn_${name} cairn_runtime_asio)
    endif()
    target_include_directories(cairn_${name}_tests PRIVATE ${PROJECT_SOURCE_DIR}/src/${module})
  endif()
endforeach()
target_compile_definitions(cairn_diagnosis_tests PRIVATE CAIRN_DIAGNOSIS_MANUAL="${PROJECT_SOURCE_DIR}/docs/FINDINGS.md")

# A disk that fails: preloaded, and never instrumented (ASan's interceptors call it, not it them).
add_library(cairn_fault_shim MODULE support/fault_shim.cpp)
target_compile_options(cairn_fault_shim PRIVATE -fno-sanitize=all)
target_link_options(cairn_fault_shim PRIVATE -fno-sanitize=all)
add_library(cairn_clock_shim MODULE support/clock_shim.cpp)
target_compile_options(cairn_clock_shim PRIVATE -fno-sanitize=all)
target_link_options(cairn_clock_shim PRIVATE -fno-sanitize=all)
add_executable(cairn_parse features/security/parse.cpp)
target_link_libraries(cairn_parse PRIVATE cairn_security)
cairn_precompile(cairn_parse OFF)
set_target_properties(cairn_parse PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)

# scripts/run-tests writes one CTest test for each Python file in features/ to process_tests.cmake.
file(CONFIGURE OUTPUT include_process_tests.cmake CONTENT "include(\"${PROJECT_BINARY_DIR}/process_tests.cmake\" OPTIONAL)\n")
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/include_process_tests.cmake)

foreach(part fuzz protocol released_api simulation tidy)
  add_subdirectory(${part})
endforeach()

add_custom_target(cairn_sanitized)  # what the stage `units` runs from the preset `dev`
add_dependencies(cairn_sanitized cairnd cairn_simulate cairn_fuzzers cairn_unit_tests)
