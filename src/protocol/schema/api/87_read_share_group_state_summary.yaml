# SPDX-License-Identifier: Apache-2.0
api: ReadShareGroupStateSummary
key: 87
about: "Reads the persisted share state of partitions without its batches."
listeners: [broker]
cluster_action: true
needs: [ClusterAction Cluster]
routing: share_state
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]ReadStateSummaryData", versions: 0+, about: "Topics, each with its own data."}
    - ReadStateSummaryData:
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: Partition, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: Results, type: "[]ReadStateSummaryResult", versions: 0+, from: Topics, about: "Summaries of share state, by topic."}
    - ReadStateSummaryResult:
        - {name: TopicId, type: uuid, versions: 0+, from: TopicId, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionResult", versions: 0+, from: Partitions, about: "Partitions of the topic, each with its own data."}
        - PartitionResult:
            - {name: Partition, type: int32, versions: 0+, from: Partition, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
            - {name: StateEpoch, type: int32, versions: 0+, about: "Epoch of the share state, raised each time it is set up anew."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: StartOffset, type: int64, versions: 0+, about: "Offset at which the share group's unfinished records start; -1 if not set."}
            - {name: DeliveryCompleteCount, type: int32, versions: 1+, default: -1, ignorable: true, about: "Number of records past the start offset whose delivery is complete; -1 if unknown."}
