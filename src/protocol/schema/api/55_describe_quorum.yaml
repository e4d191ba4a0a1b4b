# SPDX-License-Identifier: Apache-2.0
api: DescribeQuorum
key: 55
about: "Describes the leader, voters and observers of the metadata quorum."
listeners: [broker, controller]
forwarded: true
cluster_action: true
needs: [Describe Cluster]
routing: connection
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 2+, nullable: 2+, ignorable: true, about: "Text explaining the failure; null if there was none."}
    - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 2+, nullable: 2+, ignorable: true, about: "Text explaining the failure; null if there was none."}
            - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: HighWatermark, type: int64, versions: 0+, about: "Offset below which all records are replicated and committed."}
            - {name: CurrentVoters, type: "[]ReplicaState", versions: 0+, about: "Voters of the quorum."}
            - ReplicaState:
                - {name: ReplicaId, type: int32, versions: 0+, about: "Node ID of the replica."}
                - {name: ReplicaDirectoryId, type: uuid, versions: 2+, about: "Log directory ID of the replica; all zeros if unknown."}
                - {name: LogEndOffset, type: int64, versions: 0+, about: "Offset after the last record of the replica; -1 if unknown."}
                - {name: LastFetchTimestamp, type: int64, versions: 1+, default: -1, ignorable: true, about: "Leader time of the replica's last fetch, in ms since the Unix epoch; -1 if unknown."}
                - {name: LastCaughtUpTimestamp, type: int64, versions: 1+, default: -1, ignorable: true, about: "Leader time the replica last was caught up, in ms since the Unix epoch; -1 if unknown."}
            - {name: Observers, type: "[]ReplicaState", versions: 0+, about: "Replicas that follow the log without voting."}
    - {name: Nodes, type: "[]Node", versions: 2+, about: "Nodes of the quorum, each with its endpoints."}
    - Node:
        - {name: NodeId, type: int32, versions: 2+, about: "ID of the node."}
        - {name: Listeners, type: "[]Listener", versions: 2+, about: "Network endpoints at which the node can be reached."}
        - Listener:
            - {name: Name, type: string, versions: 2+, about: "Name of the listener."}
            - {name: Host, type: string, versions: 2+, about: "Host name or address of the endpoint."}
            - {name: Port, type: uint16, versions: 2+, about: "TCP port of the endpoint."}
