# SPDX-License-Identifier: Apache-2.0
api: UpdateRaftVoter
key: 82
about: "Updates the endpoints and supported KRaft versions of a quorum voter."
listeners: [controller]
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: CurrentLeaderEpoch, type: int32, versions: 0+, about: "Leader epoch known to the voter."}
    - {name: VoterId, type: int32, versions: 0+, about: "Node ID of the voter."}
    - {name: VoterDirectoryId, type: uuid, versions: 0+, about: "Log directory ID of the voter; all zeros if unknown."}
    - {name: Listeners, type: "[]Listener", versions: 0+, about: "Network endpoints at which the node can be reached."}
    - Listener:
        - {name: Name, type: string, versions: 0+, about: "Name of the listener."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
    - {name: KRaftVersionFeature, type: KRaftVersionFeature, versions: 0+, about: "Range of KRaft protocol versions the voter supports."}
    - KRaftVersionFeature:
        - {name: MinSupportedVersion, type: int16, versions: 0+, about: "Lowest KRaft version the voter supports."}
        - {name: MaxSupportedVersion, type: int16, versions: 0+, about: "Highest KRaft version the voter supports."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: CurrentLeader, type: CurrentLeader, versions: 0+, tag: 0, about: "Leader of the quorum, with its epoch and address."}
    - CurrentLeader:
        - {name: LeaderId, type: int32, versions: 0+, default: -1, about: "Node ID of the leader; -1 if there is none or it is unknown."}
        - {name: LeaderEpoch, type: int32, versions: 0+, default: -1, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 0+, about: "TCP port of the endpoint."}
