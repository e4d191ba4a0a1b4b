# SPDX-License-Identifier: Apache-2.0
# The three nodes of compose.yaml with TLS, SASL and ACLs on every listener. Until ACLs are added, only the
# administrator `admin` has access (docs/SECURITY.md).
#
#   export CAIRN_ADMIN_PASSWORD=...
#   docker compose --file docker/compose.yaml --file docker/secure.yaml up --build --detach
#   docker compose --file docker/compose.yaml --file docker/secure.yaml cp broker-1:/etc/cairn/certificates .

x-protected: &protected
  environment:
    CAIRN_ADMIN_PASSWORD: ${CAIRN_ADMIN_PASSWORD:?choose the password of the administrator}
    CAIRN_COMMAND_CONFIG: /etc/cairn/certificates/client.properties  # for the cairn command in the container
    # Metrics expose topic names without authentication. To publish them: CAIRN_HTTP_LISTENER=0.0.0.0:9404
    KAFKA_CAIRN_HTTP_LISTENER: ${CAIRN_HTTP_LISTENER:-127.0.0.1:9404}
  volumes: ["certificates:/etc/cairn/certificates"]

services:
  broker-1: *protected
  broker-2: *protected
  broker-3: *protected

volumes:
  certificates:
