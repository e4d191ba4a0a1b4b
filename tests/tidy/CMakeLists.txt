# SPDX-License-Identifier: Apache-2.0
# The lint (tidy.py), its own test, and one tiny source a header: a header must compile alone.
add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR})
add_test(NAME tidy_self_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/self_test.py)
set_tests_properties(tidy tidy_self_test PROPERTIES LABELS tidy)
# clang-tidy, ruff and mypy on what has changed lately. Alone, for the first takes all processors: three minutes on
# two of them if every file has changed.
add_test(NAME lint COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/scripts/lint)
set_tests_properties(lint PROPERTIES LABELS "tidy;with-clients" SKIP_RETURN_CODE 77 TIMEOUT 900 RUN_SERIAL ON
  ENVIRONMENT CAIRN_BUILD=${PROJECT_BINARY_DIR})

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
add_library(cairn_headers_alone OBJECT ${alone})
if(NOT CMAKE_BUILD_TYPE STREQUAL "Dev")  # hundreds of files: too slow for the contributor's build
  set_target_properties(cairn_headers_alone PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
target_link_libraries(cairn_headers_alone PRIVATE cairn_server cairn_cli cairn_runtime_asio)
target_compile_options(cairn_headers_alone PRIVATE -O0)
target_precompile_headers(cairn_headers_alone REUSE_FROM cairn_pch_tests)
