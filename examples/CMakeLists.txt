# SPDX-License-Identifier: Apache-2.0
# Builds the examples against the Cairn installed in DIR, with the compiler that built it:
#   CXX=COMPILER cmake -B build -D CMAKE_PREFIX_PATH=DIR && cmake --build build
cmake_minimum_required(VERSION 3.25...4.4)
project(cairn_examples LANGUAGES CXX)

find_package(Cairn REQUIRED)
foreach(name producer group_consumer share_consumer exactly_once asio_program)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE Cairn::client)
endforeach()
