# SPDX-License-Identifier: Apache-2.0
# The compiler, its flags for each build type, ccache and the linker.
include(cmake/need_clang.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_compile_options(-fno-omit-frame-pointer "SHELL:-Xclang -fno-pch-timestamp")
if(PROJECT_IS_TOP_LEVEL)
  add_compile_options(-Wall -Wextra -Werror)
endif()
# Whoever includes our headers needs the same: they decide what Asio's objects look like.
set(CAIRN_DEFINITIONS BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED
  BOOST_ASIO_DISABLE_BOOST_COROUTINE SPDLOG_FMT_EXTERNAL)
# For the client library and the command, which Asio runs: what is posted lives in Asio's cache of two blocks,
# and in aligned_alloc's memory behind it, which is slow.
# One read wakes many tasks at once. The sanitizers are better off without a cache, and so is
# the simulator: Asio makes the cache anew for each of its steps.
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  list(APPEND CAIRN_DEFINITIONS BOOST_ASIO_DISABLE_STD_ALIGNED_ALLOC)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT CAIRN_MUTANTS)
  list(APPEND CAIRN_DEFINITIONS BOOST_ASIO_RECYCLING_ALLOCATOR_CACHE_SIZE=16)
endif()
if(CAIRN_MUTANTS)
  list(APPEND CAIRN_DEFINITIONS CAIRN_MUTANTS)
endif()
add_compile_definitions(${CAIRN_DEFINITIONS})
add_link_options(-fuse-ld=lld-19)

# Less inlining, and no check of what AddressSanitizer finds as well: 40 % less time to compile.
set(CMAKE_CXX_FLAGS_DEV "-O1 -gline-tables-only -mllvm -inline-threshold=50 \
-fsanitize=address,undefined -fno-sanitize-recover=all -fno-sanitize=null,object-size,vptr")
set(CMAKE_EXE_LINKER_FLAGS_DEV "-fsanitize=address,undefined -Wno-unused-command-line-argument")
set(CMAKE_CXX_FLAGS_THREADS "-O1 -gline-tables-only -fsanitize=thread")
set(CMAKE_EXE_LINKER_FLAGS_THREADS "-fsanitize=thread -Wno-unused-command-line-argument")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -march=x86-64-v2 -mtune=generic")
if(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64|arm64")
  set(CMAKE_CXX_FLAGS_RELEASE "-O2")
endif()
if(PROJECT_IS_TOP_LEVEL)  # templates make many functions alike, and each program needs a part of the modules
  set(CMAKE_EXE_LINKER_FLAGS_RELEASE "-Wl,--gc-sections,--icf=safe")
  string(APPEND CMAKE_CXX_FLAGS_RELEASE " -ffunction-sections -fdata-sections")
endif()
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  message(FATAL_ERROR "Choose a preset: cmake --preset dev, or cmake --preset release")
endif()

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
endif()
