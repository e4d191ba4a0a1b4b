# SPDX-License-Identifier: Apache-2.0
# The compiler, its flags for each build type, ccache and the linker.
include(CheckLinkerFlag)
include(cmake/check_compiler.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

add_compile_options(-fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  set(CAIRN_LOW_THRESHOLD -mllvm -inline-threshold=10)
  set(CAIRN_MEDIUM_THRESHOLD "-mllvm -inline-threshold=50")
  set(CAIRN_UNUSED_FLAGS_AT_LINK -Wno-unused-command-line-argument)
else()
  add_compile_options(-fpch-preprocess)  # ccache needs it to cache files that use a precompiled header
  set(CMAKE_PCH_WARN_INVALID OFF)  # the modules at -O1 cannot use a header precompiled at -O2, and read its text instead
  set(CAIRN_LOW_THRESHOLD -fno-inline-functions)
endif()
if(PROJECT_IS_TOP_LEVEL)
  add_compile_options(-Wall -Wextra)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Designated initializers omit fields on purpose, a coroutine's frame may hold a lambda, and GoogleTest's
    # assertions contain an else.
    add_compile_options(-Wno-missing-field-initializers -Wno-subobject-linkage -Wno-dangling-else)
  endif()
  # A new warning of a newer compiler must not stop a user's release build, whose objects the tests share.
  if(CAIRN_TESTS AND (CAIRN_MUTANTS OR NOT CMAKE_BUILD_TYPE STREQUAL "Release"))
    add_compile_options(-Werror)
  endif()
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
check_linker_flag(CXX -fuse-ld=lld CAIRN_HAS_LLD)
if(CAIRN_HAS_LLD)
  add_link_options(-fuse-ld=lld)
endif()

# Less inlining, and no check of what AddressSanitizer finds as well: 40 % less time to compile.
# The library's assertions find what it cannot: an index within a vector's capacity, or an empty optional.
set(CMAKE_CXX_FLAGS_DEV "-O1 -g1 ${CAIRN_MEDIUM_THRESHOLD} -D_GLIBCXX_ASSERTIONS \
-fsanitize=address,undefined -fno-sanitize-recover=all -fno-sanitize=null,object-size,vptr")
set(CMAKE_EXE_LINKER_FLAGS_DEV "-fsanitize=address,undefined ${CAIRN_UNUSED_FLAGS_AT_LINK}")
set(CMAKE_CXX_FLAGS_THREADS "-O1 -g1 -fsanitize=thread")
set(CMAKE_EXE_LINKER_FLAGS_THREADS "-fsanitize=thread ${CAIRN_UNUSED_FLAGS_AT_LINK}")
set(CMAKE_CXX_FLAGS_TEST "-O1")
# All processes of a program count in one mapped file (%c%m), so a killed node loses no count. The updates are
# atomic because llvm-cov subtracts counters: after a lost update, a branch that never ran would appear covered.
set(CMAKE_CXX_FLAGS_COVERAGE "-O1 ${CAIRN_MEDIUM_THRESHOLD} -fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%c%m.profraw \
-fcoverage-mapping -fprofile-update=atomic -mllvm -runtime-counter-relocation")
set(CMAKE_EXE_LINKER_FLAGS_COVERAGE "${CAIRN_UNUSED_FLAGS_AT_LINK}")
set(CMAKE_MODULE_LINKER_FLAGS_COVERAGE "${CAIRN_UNUSED_FLAGS_AT_LINK}")
if(CMAKE_BUILD_TYPE STREQUAL "Coverage")
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "The preset coverage needs Clang: set CXX to it")
  endif()
  set(CMAKE_PCH_PROLOGUE "")  # it would make the precompiled headers system headers, which get no counters
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
  string(APPEND CMAKE_CXX_FLAGS_RELEASE " -march=x86-64-v2 -mtune=generic")
endif()
if(PROJECT_IS_TOP_LEVEL)  # templates make many functions alike, and each program needs a part of the modules
  set(CMAKE_EXE_LINKER_FLAGS_RELEASE "-Wl,--gc-sections")
  if(CAIRN_HAS_LLD)
    string(APPEND CMAKE_EXE_LINKER_FLAGS_RELEASE ",--icf=safe")
  endif()
  string(APPEND CMAKE_CXX_FLAGS_RELEASE " -ffunction-sections -fdata-sections")
endif()
if(PROJECT_IS_TOP_LEVEL)  # from OpenSSF's Compiler Options Hardening Guide for C and C++
  string(APPEND CMAKE_CXX_FLAGS_RELEASE
    " -D_GLIBCXX_ASSERTIONS -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -fstack-protector-strong -fstack-clash-protection")
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " -fcf-protection=full")
  endif()
  string(APPEND CMAKE_EXE_LINKER_FLAGS_RELEASE " -Wl,-z,relro,-z,now,-z,noexecstack")
endif()
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
  message(FATAL_ERROR "Choose a preset: cmake --preset test, or cmake --preset release")
endif()

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
endif()
