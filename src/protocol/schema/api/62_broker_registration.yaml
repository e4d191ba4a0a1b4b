# SPDX-License-Identifier: Apache-2.0
api: BrokerRegistration
key: 62
about: "Registers a starting broker with the controller."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0-4
  flexible: 0+
  fields:
    - {name: BrokerId, type: int32, versions: 0+, about: "ID of the broker."}
    - {name: ClusterId, type: string, versions: 0+, about: "ID of the cluster the broker belongs to."}
    - {name: IncarnationId, type: uuid, versions: 0+, about: "Random ID that is new on every start of the node's process."}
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
    - {name: Rack, type: string, versions: 0+, nullable: 0+, about: "Rack of the node; null if not set."}
    - {name: IsMigratingZkBroker, type: bool, versions: 1+, about: "Whether the broker runs in ZooKeeper mode and is being migrated."}
    - {name: LogDirs, type: "[]uuid", versions: 2+, ignorable: true, about: "IDs of the broker's usable log directories."}
    - {name: PreviousBrokerEpoch, type: int64, versions: 3+, default: -1, ignorable: true, about: "Broker epoch before the last clean shutdown; -1 if unknown."}
response:
  versions: 0-4
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: BrokerEpoch, type: int64, versions: 0+, default: -1, about: "Epoch assigned to the broker; -1 if none was."}
