# SPDX-License-Identifier: Apache-2.0
api: EndQuorumEpoch
key: 54
about: "Lets a resigning quorum leader ask the voters to elect a successor."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, default: null, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader that resigns."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the leader that resigns."}
            - {name: PreferredSuccessors, type: "[]int32", versions: 0, ignorable: true, about: "Node IDs of voters that should stand for election, best first."}
            - {name: PreferredCandidates, type: "[]ReplicaInfo", versions: 1+, ignorable: true, about: "Voters that should stand for election, best first."}
            - ReplicaInfo:
                - {name: CandidateId, type: int32, versions: 1+, about: "Node ID of the candidate replica."}
                - {name: CandidateDirectoryId, type: uuid, versions: 1+, about: "Log directory ID of the candidate replica."}
    - {name: LeaderEndpoints, type: "[]LeaderEndpoint", versions: 1+, ignorable: true, about: "Network endpoints of the leader."}
    - LeaderEndpoint:
        - {name: Name, type: string, versions: 1+, about: "Name of the listener."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 1+, about: "TCP port of the endpoint."}
response:
  versions: 0-1
  flexible: 1+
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
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 1+, tag: 0, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 1+, about: "ID of the node."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 1+, about: "TCP port of the endpoint."}
