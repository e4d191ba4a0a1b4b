# SPDX-License-Identifier: Apache-2.0
# cmake --install BUILD --prefix DIR: the programs, and the native client for find_package(Cairn).
include(CMakePackageConfigHelpers)

# The component `programs` is what every installation and package has. A package puts the libraries that differ
# between distributions into lib/cairn. DT_RPATH, unlike DT_RUNPATH, also finds the dependencies of those.
set_target_properties(cairnd cairn PROPERTIES
  INSTALL_RPATH "$ORIGIN/../lib/cairn" INSTALL_RPATH_USE_LINK_PATH ON BUILD_WITH_INSTALL_RPATH ON)
target_link_options(cairnd PRIVATE LINKER:--disable-new-dtags)
target_link_options(cairn PRIVATE LINKER:--disable-new-dtags)
install(TARGETS cairnd cairn COMPONENT programs)
install(CODE "set(objcopy \"${CMAKE_OBJCOPY}\")\nset(program \"$<TARGET_FILE:cairnd>\")
  set(output \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/cairn/cairnd.debug\")
  include(\"${PROJECT_SOURCE_DIR}/cmake/write_symbols.cmake\")" COMPONENT programs)
install(FILES config/completion/cairn.bash DESTINATION share/bash-completion/completions RENAME cairn COMPONENT programs)
install(FILES config/completion/cairn.fish DESTINATION share/fish/vendor_completions.d COMPONENT programs)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md LICENSE DESTINATION share/doc/cairn COMPONENT programs)
# The manual, and the samples that it links to.
install(DIRECTORY docs docker examples DESTINATION share/doc/cairn COMPONENT programs)
install(FILES config/cairn.yaml DESTINATION share/doc/cairn/config COMPONENT programs)
install(DIRECTORY config/cluster config/monitoring DESTINATION share/doc/cairn/config COMPONENT programs)
install(DIRECTORY packaging/helm DESTINATION share/doc/cairn/packaging COMPONENT programs)
install(FILES bench/DETAILS.md DESTINATION share/doc/cairn/bench COMPONENT programs)
install(DIRECTORY config/monitoring DESTINATION share/cairn COMPONENT programs)

# The systemd service and a first configuration. Their paths depend on the prefix, which is known only at installation.
install(CODE "set(source ${PROJECT_SOURCE_DIR})\nset(build ${PROJECT_BINARY_DIR})")
install(SCRIPT cmake/install_service.cmake)
install(FILES config/completion/_cairn DESTINATION share/zsh/site-functions)
if(NOT CMAKE_CROSSCOMPILING)  # the man pages are made from the programs' help texts
  install(CODE "execute_process(COMMAND \"${Python3_EXECUTABLE}\" \"${PROJECT_SOURCE_DIR}/scripts/reference\"
    \"${PROJECT_BINARY_DIR}/bin\" --man \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share/man/man1\")")
endif()

# The client, all that it stands on, and the Asio backend, which a program hands to it.
foreach(module base protocol record log config machine group security runtime runtime_asio transport client)
  set_target_properties(cairn_${module} PROPERTIES EXPORT_NAME ${module})
  install(TARGETS cairn_${module} EXPORT CairnTargets INCLUDES DESTINATION include)
endforeach()
target_link_libraries(cairn_client INTERFACE $<INSTALL_INTERFACE:cairn_runtime_asio>)
target_compile_definitions(cairn_base INTERFACE "$<INSTALL_INTERFACE:${CAIRN_DEFINITIONS}>")
target_compile_features(cairn_base INTERFACE $<INSTALL_INTERFACE:cxx_std_23>)

# What the client's headers include, and they themselves.
# The excluded headers belong to the server: they include libcurl, nlohmann/json, or the module `config`, whose headers are not installed.
string(JOIN "|" server_headers group/consumer/cluster_view group/consumer/protocol group/consumer/server_assignor
  group/group_machine group/share/protocol group/streams/assignor group/streams/protocol group/streams/topology
  security/delegation_tokens security/image_variables security/node_settings
  runtime/curl_library base/json_fields)
foreach(module base protocol record machine group security runtime transport client)
  install(DIRECTORY include/cairn/${module} DESTINATION include/cairn REGEX "/(${server_headers})\\.hpp$" EXCLUDE)
endforeach()
install(DIRECTORY ${PROJECT_BINARY_DIR}/generated/cairn/protocol DESTINATION include/cairn)

write_basic_package_version_file(CairnConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(EXPORT CairnTargets NAMESPACE Cairn:: DESTINATION lib/cmake/Cairn)
install(FILES cmake/CairnConfig.cmake cmake/check_compiler.cmake cmake/compiler_versions.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/CairnConfigVersion.cmake DESTINATION lib/cmake/Cairn)
