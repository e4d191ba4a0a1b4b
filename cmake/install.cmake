# SPDX-License-Identifier: Apache-2.0
# cmake --install BUILD --prefix DIR: the programs, and the native client for find_package(Cairn).
include(CMakePackageConfigHelpers)
install(TARGETS cairnd cairn)

# What a machine that serves needs: a service for systemd, a configuration to begin with, and what the shells
# complete. The prefix is known at the installation only.
install(CODE "set(source ${PROJECT_SOURCE_DIR})\nset(build ${PROJECT_BINARY_DIR})")
install(SCRIPT cmake/install_service.cmake)
install(FILES config/completion/cairn.bash DESTINATION share/bash-completion/completions RENAME cairn)
install(FILES config/completion/_cairn DESTINATION share/zsh/site-functions)
install(FILES config/completion/cairn.fish DESTINATION share/fish/vendor_completions.d)

# The client, all that it stands on, and the Asio backend, which a program hands to it.
foreach(module base protocol record log config machine group security runtime runtime_asio transport client)
  set_target_properties(cairn_${module} PROPERTIES EXPORT_NAME ${module})
  install(TARGETS cairn_${module} EXPORT CairnTargets INCLUDES DESTINATION include)
endforeach()
target_link_libraries(cairn_client INTERFACE $<INSTALL_INTERFACE:cairn_runtime_asio>)
target_compile_definitions(cairn_base INTERFACE "$<INSTALL_INTERFACE:${CAIRN_DEFINITIONS}>")
target_compile_features(cairn_base INTERFACE $<INSTALL_INTERFACE:cxx_std_23>)

# What the client's headers include, and they themselves.
foreach(module base protocol record machine group security runtime transport client)
  install(DIRECTORY include/cairn/${module} DESTINATION include/cairn)
endforeach()
install(DIRECTORY ${PROJECT_BINARY_DIR}/generated/cairn/protocol DESTINATION include/cairn)

write_basic_package_version_file(CairnConfigVersion.cmake COMPATIBILITY SameMinorVersion)
install(EXPORT CairnTargets NAMESPACE Cairn:: DESTINATION lib/cmake/Cairn)
install(FILES cmake/CairnConfig.cmake cmake/check_compiler.cmake cmake/compiler_versions.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/CairnConfigVersion.cmake DESTINATION lib/cmake/Cairn)
install(DIRECTORY examples DESTINATION share/doc/cairn)

if(CAIRN_TESTS)
  set(installed ${PROJECT_BINARY_DIR}/installed)
  add_test(NAME install_test COMMAND ${CMAKE_COMMAND} --install ${PROJECT_BINARY_DIR} --prefix ${installed})
  # Sanitized libraries bring their runtime to whoever links them.
  add_test(NAME installed_client_test COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test
    ${installed}/share/doc/cairn/examples ${PROJECT_BINARY_DIR}/examples --build-generator Ninja --build-noclean
    --build-options -DCMAKE_PREFIX_PATH=${installed} -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER}
    "-DCMAKE_EXE_LINKER_FLAGS=${CMAKE_EXE_LINKER_FLAGS_DEV}")
  set_tests_properties(install_test PROPERTIES FIXTURES_SETUP installed LABELS integration)
  set_tests_properties(installed_client_test PROPERTIES FIXTURES_REQUIRED installed LABELS integration)

  add_test(NAME part_test COMMAND ${CMAKE_CTEST_COMMAND} --build-and-test
    ${PROJECT_SOURCE_DIR}/tests/part ${PROJECT_BINARY_DIR}/part --build-generator Ninja --build-noclean
    --build-options -DCAIRN_SOURCE=${PROJECT_SOURCE_DIR} -DCMAKE_CXX_COMPILER=${CMAKE_CXX_COMPILER})
  set_tests_properties(part_test PROPERTIES LABELS integration TIMEOUT 1200)
endif()
