# SPDX-License-Identifier: Apache-2.0
# Other projects that use the client library: from an installation, and by FetchContent.
set(installed ${PROJECT_BINARY_DIR}/installed)
add_test(NAME install_test COMMAND ${CMAKE_COMMAND} --install ${PROJECT_BINARY_DIR} --prefix ${installed})
# A program that links sanitized libraries needs the sanitizers' runtime.
string(TOUPPER ${CMAKE_BUILD_TYPE} type)
add_test(NAME installed_client_test COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test
  ${installed}/share/doc/cairn/examples ${PROJECT_BINARY_DIR}/examples --build-generator Ninja --build-noclean
  --build-options -DCMAKE_PREFIX_PATH=${installed} -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}
  "-DCMAKE_EXE_LINKER_FLAGS=${CMAKE_EXE_LINKER_FLAGS_${type}}")
set_tests_properties(install_test PROPERTIES FIXTURES_SETUP installed LABELS "library;with-clients")
set_tests_properties(installed_client_test PROPERTIES FIXTURES_REQUIRED installed LABELS "library;with-clients")

add_test(NAME fetch_content_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/fetch_content_test.py)
set_tests_properties(fetch_content_test PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 1200 LABELS "library;with-clients"
  ENVIRONMENT "CAIRN_BUILD=${PROJECT_BINARY_DIR};CXX=${CMAKE_CXX_COMPILER}")
