# SPDX-License-Identifier: Apache-2.0
# Tests in fresh Debian roots. They need root, and download Debian's packages.
foreach(name package_test distribution_test)
  add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 LABELS "packages;all" RUN_SERIAL ON)
endforeach()
set_tests_properties(package_test PROPERTIES TIMEOUT 1800)
set_tests_properties(distribution_test PROPERTIES TIMEOUT 14400)
