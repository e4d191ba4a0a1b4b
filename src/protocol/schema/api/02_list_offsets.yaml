# SPDX-License-Identifier: Apache-2.0
api: ListOffsets
key: 2
about: "Finds the offset that matches a timestamp or a special position in each partition."
listeners: [broker]
needs: [Describe Topic]
routing: partition
request:
  versions: 1-11
  flexible: 6+
  fields:
    - {name: ReplicaId, type: int32, versions: 1+, about: "Broker ID of the replica; -1 for a consumer, -2 for a debugging client."}
    - {name: IsolationLevel, type: int8, versions: 2+, about: "Visibility of transactions: 0 read uncommitted, 1 read committed."}
    - {name: Topics, type: "[]ListOffsetsTopic", versions: 1+, about: "Topics, each with its own data."}
    - ListOffsetsTopic:
        - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
        - {name: Partitions, type: "[]ListOffsetsPartition", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - ListOffsetsPartition:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: CurrentLeaderEpoch, type: int32, versions: 4+, default: -1, ignorable: true, about: "Leader epoch known to the requester, used for fencing; -1 if unknown."}
            - {name: Timestamp, type: int64, versions: 1+, about: "Time sought in ms; -1 latest, -2 earliest, -3 largest timestamp, -4 first local."}
    - {name: TimeoutMs, type: int32, versions: 10+, ignorable: true, about: "Longest time in ms to wait for offsets in remote storage."}
response:
  versions: 1-11
  flexible: 6+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 2+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]ListOffsetsTopicResponse", versions: 1+, about: "Topics, each with its own data."}
    - ListOffsetsTopicResponse:
        - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
        - {name: Partitions, type: "[]ListOffsetsPartitionResponse", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - ListOffsetsPartitionResponse:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
            - {name: Timestamp, type: int64, versions: 1+, default: -1, about: "Timestamp in ms of the record found; -1 if not applicable."}
            - {name: Offset, type: int64, versions: 1+, default: -1, about: "Offset found; -1 if there is none."}
            - {name: LeaderEpoch, type: int32, versions: 4+, default: -1, about: "Leader epoch of the record found; -1 if unknown."}
