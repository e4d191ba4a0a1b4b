# SPDX-License-Identifier: Apache-2.0
api: OffsetDelete
key: 47
about: "Deletes a group's committed offsets for partitions."
listeners: [broker]
needs: [Delete Group, Read Topic]
routing: group
request:
  versions: 0
  flexible: none
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]OffsetDeleteRequestTopic", versions: 0+, about: "Topics, each with its own data."}
    - OffsetDeleteRequestTopic:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]OffsetDeleteRequestPartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - OffsetDeleteRequestPartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
response:
  versions: 0
  flexible: none
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ThrottleTimeMs, type: int32, versions: 0+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]OffsetDeleteResponseTopic", versions: 0+, about: "Topics, each with its own data."}
    - OffsetDeleteResponseTopic:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]OffsetDeleteResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - OffsetDeleteResponsePartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
