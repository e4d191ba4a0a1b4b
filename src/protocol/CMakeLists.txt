# SPDX-License-Identifier: Apache-2.0
# cairn_protocol is half written, half generated from schema/. cairn_protocol_json prints any message as
# JSON, for tools; cairn_protocol_fill makes random ones, for tests.
set(schema ${CMAKE_CURRENT_SOURCE_DIR}/schema)
set(generated ${PROJECT_BINARY_DIR}/generated)
set(codec_count 4)
math(EXPR half_count "${codec_count} / 2")

# What the generator writes follows from the names of the schema files.
file(GLOB_RECURSE schemas CONFIGURE_DEPENDS RELATIVE ${schema} ${schema}/*.yaml)
set(headers ${generated}/cairn/protocol/api_key.hpp ${generated}/cairn/broker/api_declarations.hpp)
set(fragments "")
foreach(file ${schemas})
  string(REGEX REPLACE "\\.yaml$" "" path ${file})
  if(path MATCHES "^record/(.*)$")
    list(APPEND headers ${generated}/cairn/protocol/records/${CMAKE_MATCH_1}.hpp)
  else()
    get_filename_component(stem ${path} NAME)
    string(REGEX REPLACE "^[0-9]+_" "" stem ${stem})
    list(APPEND headers ${generated}/cairn/protocol/messages/${stem}.hpp)
  endif()
  foreach(kind codecs json fill)
    list(APPEND fragments ${generated}/${kind}/${path}.cpp)
  endforeach()
endforeach()

set(hot_codecs ${generated}/api_table_data.cpp ${generated}/codecs_hot.cpp)
set(codecs "")
foreach(i RANGE 1 ${codec_count})
  math(EXPR i "${i} - 1")
  list(APPEND codecs ${generated}/codecs_${i}.cpp)
endforeach()
set(json ${generated}/message_table.cpp)
set(fill ${generated}/round_trip_table.cpp)
foreach(i RANGE 1 ${half_count})
  math(EXPR i "${i} - 1")
  list(APPEND json ${generated}/json_${i}.cpp)
  list(APPEND fill ${generated}/fill_${i}.cpp)
endforeach()

list(TRANSFORM schemas PREPEND ${schema}/ OUTPUT_VARIABLE schema_paths)
add_custom_command(
  OUTPUT ${headers} ${fragments} ${hot_codecs} ${codecs} ${json} ${fill} ${generated}/PROTOCOL.md
  COMMAND cairn_protocol_generator ${schema} ${generated} ${codec_count}
  DEPENDS cairn_protocol_generator ${schema_paths}
  COMMENT "Generating the protocol")
add_custom_target(cairn_protocol_sources DEPENDS ${headers} ${generated}/PROTOCOL.md)

cairn_module(protocol LINK cairn_base)
# The hot codecs share a unity source with Reader and Writer, whose functions they inline.
target_sources(cairn_protocol PRIVATE ${hot_codecs} ${codecs})
set_source_files_properties(${hot_codecs} PROPERTIES UNITY_GROUP main)
set_source_files_properties(${codecs} PROPERTIES COMPILE_OPTIONS "${CAIRN_LOW_THRESHOLD}")
target_include_directories(cairn_protocol PUBLIC $<BUILD_INTERFACE:${generated}>)
add_dependencies(cairn_protocol cairn_protocol_sources)

function(protocol_library name folder sources)
  file(GLOB own CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
  add_library(${name} STATIC EXCLUDE_FROM_ALL ${own} ${sources})
  target_link_libraries(${name} PUBLIC cairn_protocol)
  target_include_directories(${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/${folder})
  target_compile_options(${name} PRIVATE ${CAIRN_LESS_INLINING} ${CAIRN_LESS_OPTIMISED})
  add_dependencies(${name} cairn_protocol_sources)
endfunction()
protocol_library(cairn_protocol_json json "${json}")
cairn_precompile(cairn_protocol_json OFF)
protocol_library(cairn_protocol_fill fill "${fill}")
# Of tests only: compiled quickly, not well.
target_compile_options(cairn_protocol_fill PRIVATE -O0 -fno-sanitize=undefined)

# Takes over what the generator writes now: the documentation and the outputs kept for reviewers.
set(kept ${PROJECT_SOURCE_DIR}/tests/protocol/emitted)
set(copy ${CMAKE_COMMAND} -E copy)
add_custom_target(protocol_accept
  COMMAND ${copy} ${generated}/PROTOCOL.md ${PROJECT_SOURCE_DIR}/docs/PROTOCOL.md
  COMMAND ${copy} ${generated}/cairn/protocol/messages/list_offsets.hpp ${kept}/list_offsets.hpp.txt
  COMMAND ${copy} ${generated}/codecs/api/02_list_offsets.cpp ${kept}/list_offsets.cpp.txt
  COMMAND ${copy} ${generated}/cairn/protocol/records/metadata/partition_record.hpp
          ${kept}/partition_record.hpp.txt
  COMMAND ${copy} ${generated}/codecs/record/metadata/partition_record.cpp
          ${kept}/partition_record.cpp.txt
  DEPENDS ${headers} ${fragments} ${generated}/PROTOCOL.md)
