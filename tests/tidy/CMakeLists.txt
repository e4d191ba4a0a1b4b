# SPDX-License-Identifier: Apache-2.0
# The lint (tidy.py), and one tiny source a header: a header must compile alone. scripts/lint compiles those that changed.
add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR})
set_tests_properties(tidy PROPERTIES LABELS tidy)
add_test(NAME console_types COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/scripts/console-types --check)
set_tests_properties(console_types PROPERTIES LABELS tidy)
add_test(NAME format COMMAND ${PROJECT_SOURCE_DIR}/scripts/format --check)
set_tests_properties(format PROPERTIES LABELS "tidy;with-clients")
# scripts/test --all runs the tests of the preset `dev`, and lints everything.
set(lint ${PROJECT_SOURCE_DIR}/scripts/lint)
if(CMAKE_BUILD_TYPE STREQUAL "Dev")
  list(APPEND lint --all)
endif()
add_test(NAME lint COMMAND ${Python3_EXECUTABLE} ${lint})
# Linting everything takes half an hour on two slow cores. It uses all cores, so no test runs beside it.
set_tests_properties(lint PROPERTIES LABELS "tidy;with-clients" TIMEOUT 14400 COST 1000 RUN_SERIAL ON)

# What they take from others is precompiled; that they include it is a rule of the lint.
file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
  ${PROJECT_SOURCE_DIR}/include/*.hpp ${PROJECT_SOURCE_DIR}/src/*.hpp)
set(alone)
foreach(header ${headers})
  string(MAKE_C_IDENTIFIER ${header} name)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/alone/${name}.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${PROJECT_SOURCE_DIR}/${header}\"\n")
  list(APPEND alone ${source})
  if(header MATCHES "^(src/[^/]+)/")  # private headers are included relative to their module
    set_source_files_properties(${source} PROPERTIES INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR}/${CMAKE_MATCH_1})
  endif()
endforeach()
add_library(cairn_headers_alone OBJECT EXCLUDE_FROM_ALL ${alone})
target_include_directories(cairn_headers_alone PRIVATE ${PROJECT_SOURCE_DIR}/include ${PROJECT_BINARY_DIR}/generated)
target_link_libraries(cairn_headers_alone PRIVATE fmt::fmt Boost::headers Threads::Threads)
add_dependencies(cairn_headers_alone cairn_protocol_sources)
target_compile_options(cairn_headers_alone PRIVATE -O0)
target_compile_definitions(cairn_headers_alone PRIVATE CAIRN_PCH_LIBRARIES_ONLY)
target_precompile_headers(cairn_headers_alone PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_asio.hpp)
