# SPDX-License-Identifier: Apache-2.0
api: Vote
key: 52
about: "Asks quorum voters for their vote, or for a trial vote before a real election."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, default: null, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: VoterId, type: int32, versions: 1+, default: -1, ignorable: true, about: "Node ID of the voter addressed; -1 if not stated."}
    - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ReplicaEpoch, type: int32, versions: 0+, about: "Epoch of the replica asking for the vote."}
            - {name: ReplicaId, type: int32, versions: 0+, about: "Node ID of the replica asking for the vote."}
            - {name: ReplicaDirectoryId, type: uuid, versions: 1+, ignorable: true, about: "Log directory ID of the replica asking for the vote."}
            - {name: VoterDirectoryId, type: uuid, versions: 1+, ignorable: true, about: "Log directory ID of the voter; all zeros if unknown."}
            - {name: LastOffsetEpoch, type: int32, versions: 0+, about: "Leader epoch of the last record in the candidate's log."}
            - {name: LastOffset, type: int64, versions: 0+, about: "End offset of the asking replica's log."}
            - {name: PreVote, type: bool, versions: 2+, about: "True for a trial vote that does not raise the epoch."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: VoteGranted, type: bool, versions: 0+, about: "Whether the voter grants its vote."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 1+, tag: 0, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 1+, about: "ID of the node."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 1+, about: "TCP port of the endpoint."}
