# SPDX-License-Identifier: Apache-2.0
# A project that fetches Cairn from the git repository CAIRN_URL. Only the client library is built.
cmake_minimum_required(VERSION 3.25...4.4)
project(shop LANGUAGES CXX)

include(FetchContent)
FetchContent_Declare(cairn GIT_REPOSITORY ${CAIRN_URL} GIT_TAG ${CAIRN_TAG})
FetchContent_MakeAvailable(cairn)

add_executable(shop ${cairn_SOURCE_DIR}/examples/producer.cpp)
target_link_libraries(shop PRIVATE Cairn::client)
