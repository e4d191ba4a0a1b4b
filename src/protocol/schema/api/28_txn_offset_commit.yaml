# SPDX-License-Identifier: Apache-2.0
api: TxnOffsetCommit
key: 28
about: "Commits a group's offsets as part of a transaction."
listeners: [broker]
needs: [Write TransactionalId, Read Group, Read Topic]
routing: group
request:
  versions: 0-6
  flexible: 3+
  fields:
    - {name: TransactionalId, type: string, versions: 0+, about: "Name under which a producer keeps its transactions across restarts."}
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group whose offsets are committed."}
    - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
    - {name: ProducerEpoch, type: int16, versions: 0+, about: "Epoch of the producer; a newer one fences off the older."}
    - {name: GenerationIdOrMemberEpoch, type: int32, versions: 3+, default: -1, about: "Generation of the group, or epoch of the member in groups of the newer protocol; -1 if none."}
    - {name: MemberId, type: string, versions: 3+, about: "ID of the committing member; empty if no membership is used."}
    - {name: GroupInstanceId, type: string, versions: 3+, nullable: 3+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
    - {name: Topics, type: "[]TxnOffsetCommitRequestTopic", versions: 0+, about: "Offsets to commit, by topic."}
    - TxnOffsetCommitRequestTopic:
        - {name: Name, type: string, versions: 0-5, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 6+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]TxnOffsetCommitRequestPartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - TxnOffsetCommitRequestPartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: CommittedOffset, type: int64, versions: 0+, about: "Offset of the next record the group is to consume."}
            - {name: CommittedLeaderEpoch, type: int32, versions: 2+, default: -1, ignorable: true, about: "Leader epoch of the last consumed record; -1 if unknown."}
            - {name: CommittedMetadata, type: string, versions: 0+, nullable: 0+, about: "Free text the client stores along with the offset; may be null."}
response:
  versions: 0-6
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]TxnOffsetCommitResponseTopic", versions: 0+, about: "Topics, each with its own data."}
    - TxnOffsetCommitResponseTopic:
        - {name: Name, type: string, versions: 0-5, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 6+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]TxnOffsetCommitResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - TxnOffsetCommitResponsePartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
