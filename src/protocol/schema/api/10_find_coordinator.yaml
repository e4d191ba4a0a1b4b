# SPDX-License-Identifier: Apache-2.0
api: FindCoordinator
key: 10
about: "Finds the broker that coordinates a group, transaction or share partition."
listeners: [broker]
needs: [Describe Group, Describe TransactionalId]
routing: connection
request:
  versions: 0-6
  flexible: 3+
  fields:
    - {name: Key, type: string, versions: 0-3, about: "Group, transactional or share key to look up, for versions 0 to 3."}
    - {name: KeyType, type: int8, versions: 1+, about: "Kind of coordinator wanted: 0 group, 1 transaction, 2 share."}
    - {name: CoordinatorKeys, type: "[]string", versions: 4+, about: "Group, transactional or share-partition keys whose coordinators are wanted."}
response:
  versions: 0-6
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0-3, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 1-3, nullable: 1-3, ignorable: true, about: "Text explaining the failure; null if there was none."}
    - {name: NodeId, type: int32, versions: 0-3, about: "ID of the coordinator; -1 if not found."}
    - {name: Host, type: string, versions: 0-3, about: "Host name of the coordinator."}
    - {name: Port, type: int32, versions: 0-3, about: "TCP port of the coordinator."}
    - {name: Coordinators, type: "[]Coordinator", versions: 4+, about: "Coordinator found for each key."}
    - Coordinator:
        - {name: Key, type: string, versions: 4+, about: "Key the coordinator was looked up for."}
        - {name: NodeId, type: int32, versions: 4+, about: "ID of the coordinator; -1 if not found."}
        - {name: Host, type: string, versions: 4+, about: "Host name of the coordinator."}
        - {name: Port, type: int32, versions: 4+, about: "TCP port of the coordinator."}
        - {name: ErrorCode, type: int16, versions: 4+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 4+, nullable: 4+, ignorable: true, about: "Text explaining the failure; null if there was none."}
