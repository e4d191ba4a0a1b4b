# SPDX-License-Identifier: Apache-2.0
# Rejects an unsuitable compiler, both in Cairn's build and in a project that links the client library.
include(${CMAKE_CURRENT_LIST_DIR}/compiler_versions.cmake)
if(NOT DEFINED CAIRN_OLDEST_${CMAKE_CXX_COMPILER_ID}
    OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS CAIRN_OLDEST_${CMAKE_CXX_COMPILER_ID})
  message(FATAL_ERROR "Cairn needs Clang ${CAIRN_OLDEST_Clang} or g++ ${CAIRN_OLDEST_GNU}, or newer; found "
    "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. "
    "Install a suitable compiler, and select it in a new build directory with CXX or CMAKE_CXX_COMPILER. "
    "On Debian, scripts/install-packages installs one.")
endif()
