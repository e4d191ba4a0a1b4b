# SPDX-License-Identifier: Apache-2.0
api: SaslHandshake
key: 17
about: "Chooses the SASL mechanism for a connection."
listeners: [broker, controller]
needs: []
routing: connection
request:
  versions: 0-1
  flexible: none
  fields:
    - {name: Mechanism, type: string, versions: 0+, about: "Name of the SASL mechanism the client chooses."}
response:
  versions: 0-1
  flexible: none
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Mechanisms, type: "[]string", versions: 0+, about: "SASL mechanisms the server has enabled."}
