# SPDX-License-Identifier: Apache-2.0
# From 8 on one request asks for several groups; from 10 on topics have ids in place of names.
api: OffsetFetch
key: 9
about: "Reads the committed offsets of groups."
listeners: [broker]
needs: [Describe Group, Describe Topic]
routing: group
request:
  versions: 1-10
  flexible: 6+
  fields:
    - {name: GroupId, type: string, versions: 1-7, about: "ID of the group whose offsets are wanted."}
    - {name: Topics, type: "[]OffsetFetchRequestTopic", versions: 1-7, nullable: 2-7, about: "Topics whose offsets are wanted; null for all."}
    - OffsetFetchRequestTopic:
        - {name: Name, type: string, versions: 1-7, about: "Name of the topic."}
        - {name: PartitionIndexes, type: "[]int32", versions: 1-7, about: "Numbers of the partitions."}
    - {name: Groups, type: "[]OffsetFetchRequestGroup", versions: 8+, about: "Groups whose committed offsets are wanted."}
    - OffsetFetchRequestGroup:
        - {name: GroupId, type: string, versions: 8+, about: "ID of the group whose offsets are wanted."}
        - {name: MemberId, type: string, versions: 9+, nullable: 9+, default: null, ignorable: true, about: "ID of the asking member; null if no membership is used."}
        - {name: MemberEpoch, type: int32, versions: 9+, default: -1, ignorable: true, about: "Epoch of the asking member; -1 if no membership is used."}
        - {name: Topics, type: "[]OffsetFetchRequestTopics", versions: 8+, nullable: 8+, about: "Topics whose offsets are wanted; null for all."}
        - OffsetFetchRequestTopics:
            - {name: Name, type: string, versions: 8-9, ignorable: true, about: "Name of the topic."}
            - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
            - {name: PartitionIndexes, type: "[]int32", versions: 8+, about: "Numbers of the partitions."}
    - {name: RequireStable, type: bool, versions: 7+, about: "Whether to fail for offsets still pending in an open transaction."}
response:
  versions: 1-10
  flexible: 6+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 3+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]OffsetFetchResponseTopic", versions: 1-7, about: "Topics, each with its own data."}
    - OffsetFetchResponseTopic:
        - {name: Name, type: string, versions: 1-7, about: "Name of the topic."}
        - {name: Partitions, type: "[]OffsetFetchResponsePartition", versions: 1-7, about: "Partitions of the topic, each with its own data."}
        - OffsetFetchResponsePartition:
            - {name: PartitionIndex, type: int32, versions: 1-7, about: "Zero-based number of the partition."}
            - {name: CommittedOffset, type: int64, versions: 1-7, about: "Offset of the next record to consume; -1 if none is committed."}
            - {name: CommittedLeaderEpoch, type: int32, versions: 5-7, default: -1, ignorable: true, about: "Leader epoch of the last consumed record; -1 if unknown."}
            - {name: Metadata, type: string, versions: 1-7, nullable: 1-7, about: "Free text stored along with the offset; may be null."}
            - {name: ErrorCode, type: int16, versions: 1-7, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorCode, type: int16, versions: 2-7, ignorable: true, about: "Outcome of the operation; 0 means success."}
    - {name: Groups, type: "[]OffsetFetchResponseGroup", versions: 8+, about: "Groups with their committed offsets."}
    - OffsetFetchResponseGroup:
        - {name: GroupId, type: string, versions: 8+, about: "ID of the group."}
        - {name: Topics, type: "[]OffsetFetchResponseTopics", versions: 8+, about: "Topics, each with its own data."}
        - OffsetFetchResponseTopics:
            - {name: Name, type: string, versions: 8-9, ignorable: true, about: "Name of the topic."}
            - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]OffsetFetchResponsePartitions", versions: 8+, about: "Partitions of the topic, each with its own data."}
            - OffsetFetchResponsePartitions:
                - {name: PartitionIndex, type: int32, versions: 8+, about: "Zero-based number of the partition."}
                - {name: CommittedOffset, type: int64, versions: 8+, about: "Offset of the next record to consume; -1 if none is committed."}
                - {name: CommittedLeaderEpoch, type: int32, versions: 8+, default: -1, ignorable: true, about: "Leader epoch of the last consumed record; -1 if unknown."}
                - {name: Metadata, type: string, versions: 8+, nullable: 8+, about: "Free text stored along with the offset; may be null."}
                - {name: ErrorCode, type: int16, versions: 8+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorCode, type: int16, versions: 8+, about: "Outcome of the operation; 0 means success."}
