# SPDX-License-Identifier: Apache-2.0
api: SaslAuthenticate
key: 36
about: "Exchanges authentication tokens of the chosen SASL mechanism."
listeners: [broker, controller]
needs: []
routing: connection
request:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: AuthBytes, type: bytes, versions: 0+, about: "Token from the client, in the format of the SASL mechanism."}
response:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: AuthBytes, type: bytes, versions: 0+, about: "Token from the server, in the format of the SASL mechanism."}
    - {name: SessionLifetimeMs, type: int64, versions: 1+, ignorable: true, about: "Time in ms after which the client must log in again; 0 for no limit."}
