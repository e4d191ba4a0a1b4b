# SPDX-License-Identifier: Apache-2.0
api: OffsetCommit
key: 8
about: "Commits a group's offsets."
listeners: [broker]
needs: [Read Group, Read Topic]
routing: group
request:
  versions: 2-10
  flexible: 8+
  fields:
    - {name: GroupId, type: string, versions: 2+, about: "ID of the group."}
    - {name: GenerationIdOrMemberEpoch, type: int32, versions: 2+, default: -1, ignorable: true, about: "Classic generation or consumer group member epoch; -1 if no membership is used."}
    - {name: MemberId, type: string, versions: 2+, ignorable: true, about: "ID of the committing member; empty if no membership is used."}
    - {name: GroupInstanceId, type: string, versions: 7+, nullable: 7+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
    - {name: RetentionTimeMs, type: int64, versions: 2-4, default: -1, ignorable: true, about: "Time in ms to keep the offset; -1 for the broker's default."}
    - {name: Topics, type: "[]OffsetCommitRequestTopic", versions: 2+, about: "Offsets to commit, by topic."}
    - OffsetCommitRequestTopic:
        - {name: Name, type: string, versions: 2-9, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]OffsetCommitRequestPartition", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - OffsetCommitRequestPartition:
            - {name: PartitionIndex, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: CommittedOffset, type: int64, versions: 2+, about: "Offset of the next record the group is to consume."}
            - {name: CommittedLeaderEpoch, type: int32, versions: 6+, default: -1, ignorable: true, about: "Leader epoch of the last consumed record; -1 if unknown."}
            - {name: CommittedMetadata, type: string, versions: 2+, nullable: 2+, about: "Free text the client stores along with the offset; may be null."}
response:
  versions: 2-10
  flexible: 8+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 3+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]OffsetCommitResponseTopic", versions: 2+, about: "Topics, each with its own data."}
    - OffsetCommitResponseTopic:
        - {name: Name, type: string, versions: 2-9, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]OffsetCommitResponsePartition", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - OffsetCommitResponsePartition:
            - {name: PartitionIndex, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 2+, about: "Outcome of the operation; 0 means success."}
