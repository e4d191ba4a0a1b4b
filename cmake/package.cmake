# SPDX-License-Identifier: Apache-2.0
# The CPack settings of scripts/package, which first writes the man pages, the bundled libraries and the licences to
# `staged`. The components here are not part of a plain `cmake --install`.
set(staged ${PROJECT_BINARY_DIR}/staged)
install(DIRECTORY ${staged}/ DESTINATION . COMPONENT staged EXCLUDE_FROM_ALL)

function(cairn_install_service component prefix account)
  set(configuration /etc/cairn)
  foreach(unit cairnd.service cairn-backup.service)
    configure_file(config/systemd/${unit}.in ${component}/${unit} @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/${component}/${unit} DESTINATION lib/systemd/system
      COMPONENT ${component} EXCLUDE_FROM_ALL)
  endforeach()
endfunction()

# When the service of a dynamic user stops, systemd deletes that user's files in /dev/shm.
cairn_install_service(archive /opt/cairn "DynamicUser=yes\nInaccessiblePaths=-/dev/shm")
install(FILES config/cairn.yaml DESTINATION share/cairn COMPONENT archive EXCLUDE_FROM_ALL)
install(FILES config/completion/_cairn DESTINATION share/zsh/site-functions COMPONENT archive EXCLUDE_FROM_ALL)

cairn_install_service(debian /usr "User=cairn\nGroup=cairn\nStateDirectoryMode=0750\nProtectSystem=full")
install(FILES config/cairn.yaml DESTINATION /etc/cairn COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES config/completion/_cairn DESTINATION share/zsh/vendor-completions COMPONENT debian EXCLUDE_FROM_ALL)
install(FILES packaging/debian/copyright DESTINATION share/doc/cairn COMPONENT debian EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB TGZ)
set(CPACK_PROJECT_CONFIG_FILE ${PROJECT_SOURCE_DIR}/cmake/package_formats.cmake)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_PACKAGE_FILE_NAME cairn-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_PACKAGE_CONTACT "Cairn maintainers <maintainers@cairn.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Message broker compatible with Apache Kafka")
set(CPACK_PACKAGE_DESCRIPTION "Cairn implements Kafka's protocol and file formats without a JVM or ZooKeeper.
This package has the server cairnd, its systemd service and the cairn command.")
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "ca-certificates, libcurl4, libgssapi-krb5-2")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA conffiles postinst prerm postrm)
list(TRANSFORM CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA PREPEND ${PROJECT_SOURCE_DIR}/packaging/debian/)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
