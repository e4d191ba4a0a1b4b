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

# The bundled spdlog uses the bundled fmt, but dpkg-shlibdeps finds the system's copy and would depend on its package.
file(GLOB bundled_fmt ${build}/staged/lib/cairn/libfmt.so.*)
string(REGEX REPLACE ".*\\.so\\." "libfmt" fmt_package "${bundled_fmt}")
set(SHLIBDEPS_EXECUTABLE dpkg-shlibdeps -x${fmt_package})
