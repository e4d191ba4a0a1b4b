# SPDX-License-Identifier: Apache-2.0
api: OffsetForLeaderEpoch
key: 23
about: "Finds where a leader epoch ends in a partition's log."
listeners: [broker]
needs: [Describe Topic]  # ClusterAction will do, too
routing: partition
request:
  versions: 2-4
  flexible: 4+
  fields:
    - {name: ReplicaId, type: int32, versions: 3+, default: -2, ignorable: true, about: "Broker ID of the follower; -1 for a consumer, -2 if not stated."}
    - {name: Topics, type: "[]OffsetForLeaderTopic", versions: 2+, about: "Topics, each with its own data."}
    - OffsetForLeaderTopic:
        - {name: Topic, type: string, versions: 2+, about: "Name of the topic."}
        - {name: Partitions, type: "[]OffsetForLeaderPartition", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - OffsetForLeaderPartition:
            - {name: Partition, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: CurrentLeaderEpoch, type: int32, versions: 2+, default: -1, ignorable: true, about: "Leader epoch known to the requester, used for fencing; -1 if unknown."}
            - {name: LeaderEpoch, type: int32, versions: 2+, about: "Epoch whose end offset is wanted."}
response:
  versions: 2-4
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 2+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]OffsetForLeaderTopicResult", versions: 2+, about: "Topics, each with its own data."}
    - OffsetForLeaderTopicResult:
        - {name: Topic, type: string, versions: 2+, about: "Name of the topic."}
        - {name: Partitions, type: "[]EpochEndOffset", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - EpochEndOffset:
            - {name: ErrorCode, type: int16, versions: 2+, about: "Outcome of the operation; 0 means success."}
            - {name: Partition, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: LeaderEpoch, type: int32, versions: 2+, default: -1, ignorable: true, about: "Largest epoch in the log not above the one asked for; -1 if none."}
            - {name: EndOffset, type: int64, versions: 2+, default: -1, about: "Offset at which that epoch ends; -1 if unknown."}
