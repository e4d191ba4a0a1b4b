# SPDX-License-Identifier: Apache-2.0
# Runs at install time. Installs the systemd units with the prefix's paths, and a configuration file if none exists.
set(prefix ${CMAKE_INSTALL_PREFIX})
set(configuration ${prefix}/etc/cairn)
if(prefix STREQUAL "/usr")
  set(configuration /etc/cairn)
endif()
# When the service of a dynamic user stops, systemd deletes that user's files in /dev/shm.
set(account "DynamicUser=yes\nInaccessiblePaths=-/dev/shm")
foreach(unit cairnd.service cairn-backup.service)
  configure_file(${source}/config/systemd/${unit}.in ${build}/${unit} @ONLY)
  file(INSTALL ${build}/${unit} DESTINATION ${prefix}/lib/systemd/system)
endforeach()
if(NOT EXISTS "$ENV{DESTDIR}${configuration}/cairn.yaml")
  file(INSTALL ${source}/config/cairn.yaml DESTINATION ${configuration})
endif()
