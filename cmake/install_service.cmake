# SPDX-License-Identifier: Apache-2.0
# Runs at install time. Installs the systemd unit with the prefix's paths, and a configuration file if none exists.
set(prefix ${CMAKE_INSTALL_PREFIX})
set(configuration ${prefix}/etc/cairn)
if(prefix STREQUAL "/usr")
  set(configuration /etc/cairn)
endif()
set(account DynamicUser=yes)
configure_file(${source}/config/systemd/cairnd.service.in ${build}/cairnd.service @ONLY)
file(INSTALL ${build}/cairnd.service DESTINATION ${prefix}/lib/systemd/system)
if(NOT EXISTS "$ENV{DESTDIR}${configuration}/cairn.yaml")
  file(INSTALL ${source}/config/cairn.yaml DESTINATION ${configuration})
endif()
