# SPDX-License-Identifier: Apache-2.0
api: ControllerRegistration
key: 70
about: "Registers a controller's endpoints and features with the active controller."
listeners: [controller]
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ControllerId, type: int32, versions: 0+, about: "Node ID of the controller; -1 if unknown."}
    - {name: IncarnationId, type: uuid, versions: 0+, about: "Random ID that is new on every start of the node's process."}
    - {name: ZkMigrationReady, type: bool, versions: 0+, about: "Whether the node is ready to migrate from ZooKeeper."}
    - {name: Listeners, type: "[]Listener", versions: 0+, about: "Network endpoints at which the node can be reached."}
    - Listener:
        - {name: Name, type: string, versions: 0+, about: "Name of the listener or the feature."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
        - {name: SecurityProtocol, type: int16, versions: 0+, about: "Security of the endpoint: 0 plaintext, 1 SSL, 2 SASL plaintext, 3 SASL over SSL."}
    - {name: Features, type: "[]Feature", versions: 0+, about: "Cluster features the node supports, each with its level range."}
    - Feature:
        - {name: Name, type: string, versions: 0+, about: "Name of the listener or the feature."}
        - {name: MinSupportedVersion, type: int16, versions: 0+, about: "Lowest version of the feature the node supports."}
        - {name: MaxSupportedVersion, type: int16, versions: 0+, about: "Highest version of the feature the node supports."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
