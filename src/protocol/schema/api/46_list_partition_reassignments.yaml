# SPDX-License-Identifier: Apache-2.0
api: ListPartitionReassignments
key: 46
about: "Lists the partition moves that are under way."
listeners: [broker, controller]
forwarded: true
needs: [Describe Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: TimeoutMs, type: int32, versions: 0+, default: 60000, about: "Longest time in ms to wait for the operation to finish."}
    - {name: Topics, type: "[]ListPartitionReassignmentsTopics", versions: 0+, nullable: 0+, default: null, about: "Topics whose moves are wanted; null for all."}
    - ListPartitionReassignmentsTopics:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: PartitionIndexes, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: Topics, type: "[]OngoingTopicReassignment", versions: 0+, about: "Moves under way, by topic."}
    - OngoingTopicReassignment:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]OngoingPartitionReassignment", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - OngoingPartitionReassignment:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: Replicas, type: "[]int32", versions: 0+, about: "Brokers that hold replicas of the partition, preferred leader first."}
            - {name: AddingReplicas, type: "[]int32", versions: 0+, about: "Brokers being added as replicas by a reassignment."}
            - {name: RemovingReplicas, type: "[]int32", versions: 0+, about: "Brokers being removed as replicas by a reassignment."}
