# SPDX-License-Identifier: Apache-2.0
# cairn_module(NAME [ASIO] LINK ...)  library cairn_NAME of src/NAME and its sub-folders, with its unit tests
# cairn_program(NAME SOURCE LINK ...) a program

# Two precompiled headers: one for the pure modules, one for those above Asio.
file(WRITE ${PROJECT_BINARY_DIR}/pch.cpp "")
add_library(cairn_pch_pure OBJECT ${PROJECT_BINARY_DIR}/pch.cpp)
target_include_directories(cairn_pch_pure PUBLIC ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(cairn_pch_pure PRIVATE fmt::fmt)
target_precompile_headers(cairn_pch_pure PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_pure.hpp)
add_library(cairn_pch_asio OBJECT ${PROJECT_BINARY_DIR}/pch.cpp)
target_include_directories(cairn_pch_asio PUBLIC ${PROJECT_SOURCE_DIR}/include)
target_link_libraries(cairn_pch_asio PRIVATE fmt::fmt Boost::headers Threads::Threads)
target_precompile_headers(cairn_pch_asio PRIVATE ${PROJECT_SOURCE_DIR}/cmake/pch_asio.hpp)

# Modules that read what strangers send: built so that libFuzzer sees which branches it reached.
set(CAIRN_FUZZED protocol record log config security tiering schema backup)
if(CAIRN_TESTS AND CMAKE_BUILD_TYPE STREQUAL "Dev" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(CAIRN_FUZZERS ON)
endif()

# A clean build shall not take long. Modules that each record passes through are compiled as well as can be. The
# others hardly inline: coroutines and codecs are thousands of functions. Those at the edge are optimised less, too.
set(CAIRN_HOT base protocol record log runtime runtime/asio storage transport remote partition broker)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT CAIRN_MUTANTS)  # what each transaction passes through
  list(APPEND CAIRN_HOT machine transaction coordinator replication client)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Test")  # the contributor's build: compile time counts most
  set(CAIRN_HOT base record log)
endif()
set(CAIRN_EDGE config status setup backup_client diagnosis survey registry http console server cli)
string(JOIN " " CAIRN_LESS_INLINING SHELL: ${CAIRN_LOW_THRESHOLD})
set(CAIRN_LESS_OPTIMISED $<$<CONFIG:Release>:-O1>)

function(cairn_module path)
  cmake_parse_arguments(arg "ASIO" "" "LINK" ${ARGN})
  string(REPLACE "/" "_" name cairn_${path})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${path}/*.cpp)
  list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
  # These sub-folders are libraries of their own.
  if(NOT path STREQUAL "runtime/asio")
    list(FILTER sources EXCLUDE REGEX "/src/(runtime/asio|protocol/json|protocol/fill)/[^/]*$")
  endif()
  if(sources)
    add_library(${name} STATIC ${sources})
    target_include_directories(${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
      PRIVATE ${PROJECT_SOURCE_DIR}/src/${path})
    target_link_libraries(${name} PUBLIC ${arg_LINK})
    cairn_precompile(${name} ${arg_ASIO})
    cairn_unite_by_folder(${name} ${PROJECT_SOURCE_DIR}/src/${path})
    if(NOT path IN_LIST CAIRN_HOT)
      target_compile_options(${name} PRIVATE ${CAIRN_LESS_INLINING})
    endif()
    if(path IN_LIST CAIRN_EDGE)
      target_compile_options(${name} PRIVATE ${CAIRN_LESS_OPTIMISED})
    endif()
    if(CAIRN_FUZZERS AND path IN_LIST CAIRN_FUZZED)
      target_compile_options(${name} PRIVATE
        -fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp)
    endif()
  else()
    add_library(${name} INTERFACE)
    target_include_directories(${name} INTERFACE ${PROJECT_SOURCE_DIR}/include)
    target_link_libraries(${name} INTERFACE ${arg_LINK})
  endif()
  set_property(GLOBAL APPEND PROPERTY CAIRN_MODULES ${path})
  set_property(GLOBAL PROPERTY CAIRN_ASIO_${path} ${arg_ASIO})
endfunction()

function(cairn_precompile target asio)
  if(asio)
    target_precompile_headers(${target} REUSE_FROM cairn_pch_asio)
    target_link_libraries(${target} PUBLIC Boost::headers Threads::Threads)
  else()
    target_precompile_headers(${target} REUSE_FROM cairn_pch_pure)
  endif()
endfunction()

# Compiles the sources of a target together, so that each header is parsed and each template is compiled once. A sub-folder
# of ROOT with 16 or more sources is a batch of its own. A new file changes only its own batch, so ccache keeps the others.
function(cairn_unite_by_folder target root)
  if(NOT CAIRN_UNITY)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP main)
  file(GLOB folders RELATIVE ${root} ${root}/*)
  foreach(folder ${folders})
    file(GLOB_RECURSE members ${root}/${folder}/*.cpp)
    list(LENGTH members count)
    if(count GREATER_EQUAL 16)
      set_source_files_properties(${members} PROPERTIES UNITY_GROUP ${folder})
    endif()
  endforeach()
endfunction()

# Compiles BATCH files of the target at once, in the order of its sources; 0 means all.
function(cairn_unite target batch)
  if(CAIRN_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE ${batch})
  endif()
endfunction()

function(cairn_program name source)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  if(EXISTS ${PROJECT_SOURCE_DIR}/${source})
    add_executable(${name} ${PROJECT_SOURCE_DIR}/${source})
    target_link_libraries(${name} PRIVATE ${arg_LINK})
    get_filename_component(folder ${source} DIRECTORY)
    target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/${folder})
    cairn_precompile(${name} ON)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
  endif()
endfunction()
