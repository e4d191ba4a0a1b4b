# SPDX-License-Identifier: Apache-2.0
# Modules stand in the order of docs/internals/ARCHITECTURE.md: each links only modules above it.
cmake_minimum_required(VERSION 3.25...4.4)  # the image and the Debian package are built with the CMake of Debian 12
include(cmake/choose_compiler.cmake)
project(cairn VERSION 0.5.0 LANGUAGES CXX)

option(CAIRN_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(CAIRN_UNITY "Compile the files of a module together: a fraction of the work of a first build" ON)
option(CAIRN_MUTANTS "Compile the guards that tests can switch off (never in what people run)" OFF)

include(cmake/compiler.cmake)
include(cmake/libraries.cmake)
include(cmake/modules.cmake)

cairn_module(base LINK fmt::fmt PkgConfig::isal)
set_source_files_properties(src/base/version.cpp PROPERTIES
  COMPILE_DEFINITIONS "CAIRN_VERSION=\"${PROJECT_VERSION}\"")
add_subdirectory(src/generator)
add_subdirectory(src/protocol)
cairn_module(record LINK cairn_protocol ZLIB::ZLIB PkgConfig::lz4 PkgConfig::zstd Snappy::snappy)
cairn_module(log LINK cairn_record)
cairn_module(config LINK cairn_log yaml-cpp)
cairn_module(status LINK cairn_base)
cairn_module(balance LINK cairn_config cairn_protocol)
cairn_module(raft LINK cairn_log)
cairn_module(metadata LINK cairn_balance cairn_config cairn_raft)
cairn_module(replication LINK cairn_log)
cairn_module(machine LINK cairn_record)
cairn_module(group LINK cairn_config cairn_machine)
cairn_module(share LINK cairn_machine)
cairn_module(transaction LINK cairn_machine Boost::headers)
cairn_module(security LINK cairn_config OpenSSL::SSL OpenSSL::Crypto PkgConfig::pcre2)
target_compile_definitions(cairn_security PRIVATE PCRE2_CODE_UNIT_WIDTH=8)
# ---- the purity line: only what follows may touch Asio, clocks, threads, files, sockets ----
cairn_module(runtime ASIO LINK cairn_log ${CMAKE_DL_LIBS})
cairn_module(runtime/asio ASIO LINK cairn_runtime spdlog::spdlog)
cairn_module(storage ASIO LINK cairn_runtime cairn_metadata cairn_log)
cairn_module(transport ASIO LINK cairn_runtime cairn_protocol cairn_security ${CMAKE_DL_LIBS})
cairn_module(client ASIO LINK cairn_transport cairn_record cairn_group PkgConfig::re2)
if(NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/part.cmake)  # of somebody's program: it gets the client
  return()
endif()
include(cmake/commit.cmake)
cairn_module(tiering LINK cairn_security pugixml::pugixml)  # pure
cairn_module(schema LINK cairn_record cairn_security cairn_libprotobuf PkgConfig::re2)  # pure
cairn_module(backup LINK cairn_group cairn_transaction)  # pure
cairn_module(registry ASIO LINK cairn_schema cairn_runtime)
cairn_module(remote ASIO LINK cairn_tiering cairn_runtime cairn_metadata cairn_status)
cairn_module(setup ASIO LINK cairn_transport CLI11::CLI11)
cairn_module(backup_client ASIO LINK cairn_backup cairn_balance cairn_client cairn_remote)
cairn_module(diagnosis ASIO LINK cairn_backup cairn_client cairn_status cairn_metadata)  # pure; it takes value types from the client
cairn_module(survey ASIO LINK cairn_diagnosis cairn_transaction)
cairn_module(controller ASIO LINK cairn_storage cairn_raft cairn_metadata cairn_transport)
cairn_module(partition ASIO LINK cairn_remote cairn_storage cairn_replication cairn_metadata cairn_transport)
cairn_module(coordinator ASIO LINK cairn_partition cairn_group cairn_share cairn_transaction PkgConfig::re2)
cairn_module(broker ASIO LINK cairn_controller cairn_coordinator cairn_transport PkgConfig::re2)
cairn_module(http ASIO LINK cairn_transport)
cairn_module(console ASIO LINK cairn_http cairn_survey cairn_registry cairn_metadata PkgConfig::re2)
include(cmake/console.cmake)
cairn_module(server ASIO LINK cairn_broker cairn_setup cairn_console cairn_commit CLI11::CLI11)
cairn_module(cli ASIO LINK cairn_backup_client cairn_survey cairn_registry cairn_storage cairn_raft cairn_protocol_json cairn_commit
  cairn_setup CLI11::CLI11)

cairn_program(cairnd src/server/main.cpp LINK cairn_server cairn_runtime_asio spdlog::spdlog)
cairn_program(cairn src/cli/main.cpp LINK cairn_cli cairn_runtime_asio spdlog::spdlog)

if(CAIRN_TESTS)
  enable_testing()
  add_subdirectory(tests)
  cairn_program(example_producer examples/producer.cpp LINK cairn_client cairn_runtime_asio)
  cairn_program(example_group_consumer examples/group_consumer.cpp LINK cairn_client cairn_runtime_asio)
  cairn_program(example_share_consumer examples/share_consumer.cpp LINK cairn_client cairn_runtime_asio)
  cairn_program(example_exactly_once examples/exactly_once.cpp LINK cairn_client cairn_runtime_asio)
  cairn_program(example_asio_program examples/asio_program.cpp LINK cairn_client cairn_runtime_asio)
endif()
add_subdirectory(bench)
include(cmake/install.cmake)
if(EXISTS ${PROJECT_SOURCE_DIR}/packaging)  # the Docker build has only the sources
  include(cmake/package.cmake)
endif()
