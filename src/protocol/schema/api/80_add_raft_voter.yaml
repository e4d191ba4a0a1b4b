# SPDX-License-Identifier: Apache-2.0
api: AddRaftVoter
key: 80
about: "Adds a voter to the metadata quorum."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: TimeoutMs, type: int32, versions: 0+, about: "Longest time in ms to wait for the operation to finish."}
    - {name: VoterId, type: int32, versions: 0+, about: "Node ID of the voter."}
    - {name: VoterDirectoryId, type: uuid, versions: 0+, about: "Log directory ID of the voter; all zeros if unknown."}
    - {name: Listeners, type: "[]Listener", versions: 0+, about: "Network endpoints at which the node can be reached."}
    - Listener:
        - {name: Name, type: string, versions: 0+, about: "Name of the listener."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
    - {name: AckWhenCommitted, type: bool, versions: 1+, default: true, about: "Whether to answer only after the new voter set is committed."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, ignorable: true, about: "Text explaining the failure; null if there was none."}
