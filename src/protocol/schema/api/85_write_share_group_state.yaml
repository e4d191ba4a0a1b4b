# SPDX-License-Identifier: Apache-2.0
api: WriteShareGroupState
key: 85
about: "Writes the share state of partitions for a group."
listeners: [broker]
cluster_action: true
needs: [ClusterAction Cluster]
routing: share_state
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]WriteStateData", versions: 0+, about: "Topics, each with its own data."}
    - WriteStateData:
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: Partition, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: StateEpoch, type: int32, versions: 0+, about: "Epoch of the share state, raised each time it is set up anew."}
            - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: StartOffset, type: int64, versions: 0+, about: "New start offset of the share partition; -1 if unchanged."}
            - {name: DeliveryCompleteCount, type: int32, versions: 1+, default: -1, ignorable: true, about: "Number of records past the start offset whose delivery is complete; -1 if unknown."}
            - {name: StateBatches, type: "[]StateBatch", versions: 0+, about: "Delivery state of offset ranges from the start offset on."}
            - StateBatch:
                - {name: FirstOffset, type: int64, versions: 0+, about: "First offset of the range, inclusive."}
                - {name: LastOffset, type: int64, versions: 0+, about: "Last offset of the range, inclusive."}
                - {name: DeliveryState, type: int8, versions: 0+, about: "State of the records: 0 available, 2 acknowledged, 4 archived."}
                - {name: DeliveryCount, type: int16, versions: 0+, about: "How many times the records have been delivered."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: Results, type: "[]WriteStateResult", versions: 0+, from: Topics, about: "Outcome for each topic."}
    - WriteStateResult:
        - {name: TopicId, type: uuid, versions: 0+, from: TopicId, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionResult", versions: 0+, from: Partitions, about: "Partitions of the topic, each with its own data."}
        - PartitionResult:
            - {name: Partition, type: int32, versions: 0+, from: Partition, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
