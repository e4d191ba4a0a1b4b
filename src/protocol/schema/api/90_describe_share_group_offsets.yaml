# SPDX-License-Identifier: Apache-2.0
api: DescribeShareGroupOffsets
key: 90
about: "Reads the offsets from which share groups read."
listeners: [broker]
needs: [Describe Group, Describe Topic]
routing: group
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: Groups, type: "[]DescribeShareGroupOffsetsRequestGroup", versions: 0+, about: "Share groups whose offsets are wanted."}
    - DescribeShareGroupOffsetsRequestGroup:
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: Topics, type: "[]DescribeShareGroupOffsetsRequestTopic", versions: 0+, nullable: 0+, about: "Topics whose offsets are wanted; null for all."}
        - DescribeShareGroupOffsetsRequestTopic:
            - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
            - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Groups, type: "[]DescribeShareGroupOffsetsResponseGroup", versions: 0+, about: "Share groups with their start offsets."}
    - DescribeShareGroupOffsetsResponseGroup:
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: Topics, type: "[]DescribeShareGroupOffsetsResponseTopic", versions: 0+, about: "Topics, each with its own data."}
        - DescribeShareGroupOffsetsResponseTopic:
            - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
            - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]DescribeShareGroupOffsetsResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
            - DescribeShareGroupOffsetsResponsePartition:
                - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
                - {name: StartOffset, type: int64, versions: 0+, about: "Offset at which the group's unfinished records start; -1 if none."}
                - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
                - {name: Lag, type: int64, versions: 1+, default: -1, ignorable: true, about: "Number of records the share group still has to complete; -1 if unknown."}
                - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome for the group or partition; 0 means success."}
                - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome for the group or partition; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
