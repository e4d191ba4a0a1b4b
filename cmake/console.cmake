# SPDX-License-Identifier: Apache-2.0
# Bundles the console's front end, and adds it to cairn_console as the definition of cairn::console::assets().
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
find_program(CAIRN_ESBUILD esbuild DOC "The esbuild program, version 0.17 or newer")
find_file(CAIRN_CHART_JS chart.mjs PATHS /usr/share /usr/local/share /usr/local/lib /usr/lib
  PATH_SUFFIXES javascript/chart.js nodejs/chart.js/dist node_modules/chart.js/dist
  NO_CMAKE_FIND_ROOT_PATH DOC "The ES module of Chart.js 3.9, chart.mjs")
if(NOT CAIRN_ESBUILD)
  message(FATAL_ERROR "The web console needs esbuild 0.17 or newer, which was not found. Run scripts/install-packages, "
    "or install esbuild and set -DCAIRN_ESBUILD=/path/to/esbuild.")
endif()
if(NOT EXISTS "${CAIRN_CHART_JS}")
  message(FATAL_ERROR "The web console needs Chart.js 3.9, which was not found. Run scripts/install-packages, "
    "or unpack the npm package chart.js@3.9.1 and set -DCAIRN_CHART_JS=/path/to/dist/chart.mjs.")
endif()

set(console_folder ${PROJECT_SOURCE_DIR}/src/console)
set(console_assets ${PROJECT_BINARY_DIR}/generated/console_assets.cpp)
file(GLOB_RECURSE console_inputs CONFIGURE_DEPENDS ${console_folder}/web/*.ts ${console_folder}/web/*.css)
list(FILTER console_inputs EXCLUDE REGEX /web/node_modules/)
add_custom_command(OUTPUT ${console_assets}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_LIST_DIR}/embed_console.py ${CAIRN_ESBUILD} ${CAIRN_CHART_JS} ${console_assets}
  DEPENDS ${console_inputs} ${console_folder}/web/index.html ${console_folder}/web/icon.svg ${console_folder}/web/tsconfig.json
    ${console_folder}/openapi.json ${CMAKE_CURRENT_LIST_DIR}/embed_console.py ${CAIRN_CHART_JS}
  COMMENT "Bundling the web console" VERBATIM)
set_source_files_properties(${console_assets} PROPERTIES
  INCLUDE_DIRECTORIES ${console_folder} SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
target_sources(cairn_console PRIVATE ${console_assets})
