# SPDX-License-Identifier: Apache-2.0
api: InitializeShareGroupState
key: 83
about: "Sets up the persisted share state of partitions for a group."
listeners: [broker]
cluster_action: true
needs: [ClusterAction Cluster]
routing: share_state
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]InitializeStateData", versions: 0+, about: "Topics, each with its own data."}
    - InitializeStateData:
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: Partition, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: StateEpoch, type: int32, versions: 0+, about: "Epoch of the share state, raised each time it is set up anew."}
            - {name: StartOffset, type: int64, versions: 0+, about: "Offset from which the group is to read; -1 if not yet known."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: Results, type: "[]InitializeStateResult", versions: 0+, from: Topics, about: "Outcome for each topic."}
    - InitializeStateResult:
        - {name: TopicId, type: uuid, versions: 0+, from: TopicId, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionResult", versions: 0+, from: Partitions, about: "Partitions of the topic, each with its own data."}
        - PartitionResult:
            - {name: Partition, type: int32, versions: 0+, from: Partition, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
