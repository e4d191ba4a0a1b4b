# SPDX-License-Identifier: Apache-2.0
api: AlterShareGroupOffsets
key: 91
about: "Resets the offsets from which a share group reads."
listeners: [broker]
needs: [Read Group, Read Topic]
routing: group
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]AlterShareGroupOffsetsRequestTopic", versions: 0+, about: "Topics, each with its own data."}
    - AlterShareGroupOffsetsRequestTopic:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]AlterShareGroupOffsetsRequestPartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - AlterShareGroupOffsetsRequestPartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: StartOffset, type: int64, versions: 0+, about: "Offset from which the group is to read."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: Responses, type: "[]AlterShareGroupOffsetsResponseTopic", versions: 0+, about: "Results, one per topic."}
    - AlterShareGroupOffsetsResponseTopic:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]AlterShareGroupOffsetsResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - AlterShareGroupOffsetsResponsePartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
