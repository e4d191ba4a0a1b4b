# SPDX-License-Identifier: Apache-2.0
# Third-party libraries. scripts/install-packages installs or lists them.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)  # whoever takes Cairn in as a part links them, too
find_package(Threads REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(yaml-cpp REQUIRED)
if(NOT TARGET yaml-cpp)  # version 0.8 has only the name with a namespace
  add_library(yaml-cpp ALIAS yaml-cpp::yaml-cpp)
endif()
find_package(ZLIB REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(lz4 REQUIRED IMPORTED_TARGET GLOBAL liblz4)
pkg_check_modules(zstd REQUIRED IMPORTED_TARGET GLOBAL libzstd)
pkg_check_modules(isal REQUIRED IMPORTED_TARGET GLOBAL libisal)
pkg_check_modules(re2 REQUIRED IMPORTED_TARGET GLOBAL re2)
# Its -pthread would set its users apart from the precompiled header; Threads::Threads is linked anyway.
set_property(TARGET PkgConfig::re2 PROPERTY INTERFACE_COMPILE_OPTIONS "")
pkg_check_modules(pcre2 REQUIRED IMPORTED_TARGET GLOBAL libpcre2-8)
find_package(Snappy REQUIRED)
find_path(CAIRN_GSSAPI_HEADERS gssapi/gssapi_ext.h REQUIRED)  # the library itself is loaded at run time
find_path(CAIRN_CURL_HEADERS curl/curl.h REQUIRED)  # likewise
if(PROJECT_IS_TOP_LEVEL)  # the programs' own
  find_package(CLI11 REQUIRED)
  find_package(pugixml 1.11 REQUIRED)
  # The static libprotobuf adds only what is used, and nothing to the start of a node. From version 22 on it needs Abseil.
  pkg_check_modules(protobuf REQUIRED IMPORTED_TARGET protobuf>=3.21)
  set_property(TARGET PkgConfig::protobuf PROPERTY INTERFACE_COMPILE_OPTIONS "")  # as for RE2
  find_path(CAIRN_PROTOC_HEADERS google/protobuf/compiler/parser.h HINTS ${protobuf_INCLUDE_DIRS} REQUIRED)
  find_library(CAIRN_STATIC_PROTOBUF libprotobuf.a HINTS ${protobuf_LIBRARY_DIRS})
  add_library(cairn_libprotobuf INTERFACE)
  if(CAIRN_STATIC_PROTOBUF AND protobuf_VERSION VERSION_LESS 4)
    target_include_directories(cairn_libprotobuf SYSTEM INTERFACE ${protobuf_INCLUDE_DIRS})
    target_link_libraries(cairn_libprotobuf INTERFACE ${CAIRN_STATIC_PROTOBUF})
  else()
    target_link_libraries(cairn_libprotobuf INTERFACE PkgConfig::protobuf)
  endif()
endif()
