# SPDX-License-Identifier: Apache-2.0
# CPack reads this file once per format. It selects the components of cmake/package.cmake that the format contains.
set(components programs staged archive)
if(CPACK_GENERATOR STREQUAL "DEB")
  set(components programs staged debian)
endif()
list(GET CPACK_INSTALL_CMAKE_PROJECTS 0 build)
set(CPACK_INSTALL_CMAKE_PROJECTS "")
foreach(component ${components})
  list(APPEND CPACK_INSTALL_CMAKE_PROJECTS ${build} cairn ${component} /)
endforeach()

set(SHLIBDEPS_EXECUTABLE ${CMAKE_CURRENT_LIST_DIR}/../packaging/debian/shlibdeps)
