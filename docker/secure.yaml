# SPDX-License-Identifier: Apache-2.0
# The three nodes of compose.yaml with TLS, SASL and ACLs on every listener. Until ACLs are added, only the
# administrator `admin` has access (docs/SECURITY.md).
#
#   export CAIRN_ADMIN_PASSWORD=...
#   docker compose -p cairn --file docker/compose.yaml --file docker/secure.yaml up --build --detach
#   docker compose -p cairn --file docker/compose.yaml --file docker/secure.yaml cp broker-1:/etc/cairn/certificates/cairn-client .
#   cairn --bootstrap 127.0.0.1:9092 --command-config cairn-client/client.properties cluster health
#   kcat -b 127.0.0.1:9092 -F cairn-client/librdkafka.properties -L
#
# The web console is at https://127.0.0.1:9407/console/ (and ports 9408 and 9409). It requires a login.

x-protected: &protected
  environment:
    CAIRN_ADMIN_PASSWORD: ${CAIRN_ADMIN_PASSWORD:?choose the password of the administrator}
    CAIRN_COMMAND_CONFIG: /etc/cairn/certificates/client.properties  # for the cairn command in the container
    # Metrics expose topic names without authentication. To publish them: CAIRN_HTTP_LISTENER=0.0.0.0:9404
    KAFKA_CAIRN_HTTP_LISTENER: ${CAIRN_HTTP_LISTENER:-127.0.0.1:9404}
    KAFKA_CAIRN_CONSOLE_HTTP_LISTENER: 0.0.0.0:9400
  volumes: ["certificates:/etc/cairn/certificates"]

services:
  broker-1:
    <<: *protected
    ports: ["127.0.0.1:${CAIRN_CONSOLE_PORT_1:-9407}:9400"]
  broker-2:
    <<: *protected
    ports: ["127.0.0.1:${CAIRN_CONSOLE_PORT_2:-9408}:9400"]
  broker-3:
    <<: *protected
    ports: ["127.0.0.1:${CAIRN_CONSOLE_PORT_3:-9409}:9400"]
  backup:  # only with --profile backup; it logs in as the administrator
    environment:
      CAIRN_COMMAND_CONFIG: /etc/cairn/certificates/client.properties
    volumes: ["certificates:/etc/cairn/certificates:ro"]

volumes:
  certificates:
