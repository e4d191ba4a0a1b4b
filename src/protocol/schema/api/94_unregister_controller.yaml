# SPDX-License-Identifier: Apache-2.0
api: UnregisterController
key: 94
about: "Removes the registration of a controller from the cluster (KIP-1312)."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ControllerId, type: int32, versions: 0+, about: "ID of the controller to remove."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
