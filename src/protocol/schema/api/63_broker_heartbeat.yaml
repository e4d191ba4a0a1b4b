# SPDX-License-Identifier: Apache-2.0
api: BrokerHeartbeat
key: 63
about: "Keeps a broker's registration alive and carries its wish to be fenced or shut down."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: BrokerId, type: int32, versions: 0+, about: "ID of the broker."}
    - {name: BrokerEpoch, type: int64, versions: 0+, default: -1, about: "Epoch of the broker's registration; -1 if unknown."}
    - {name: CurrentMetadataOffset, type: int64, versions: 0+, about: "Highest metadata log offset the broker has reached."}
    - {name: WantFence, type: bool, versions: 0+, about: "Whether the broker asks to be or stay fenced."}
    - {name: WantShutDown, type: bool, versions: 0+, about: "Whether the broker asks to shut down in a controlled way."}
    - {name: OfflineLogDirs, type: "[]uuid", versions: 1+, tag: 0, about: "IDs of log directories that have failed."}
    - {name: CordonedLogDirs, type: "[]uuid", versions: 2+, nullable: 2+, tag: 1, default: null, about: "IDs of directories that take no new replicas; null if not stated."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: IsCaughtUp, type: bool, versions: 0+, about: "Whether the broker's metadata is up to date enough."}
    - {name: IsFenced, type: bool, versions: 0+, default: true, about: "Whether the broker is now fenced."}
    - {name: ShouldShutDown, type: bool, versions: 0+, about: "Whether the broker may now shut down."}
