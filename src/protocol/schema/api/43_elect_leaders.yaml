# SPDX-License-Identifier: Apache-2.0
api: ElectLeaders
key: 43
about: "Triggers a leader election for partitions."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
authorization: custom
handler: controller
request:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: ElectionType, type: int8, versions: 1+, about: "Kind of election: 0 preferred leader, 1 unclean."}
    - {name: TopicPartitions, type: "[]TopicPartitions", versions: 0+, nullable: 0+, about: "Partitions to hold elections for, by topic; null for all."}
    - TopicPartitions:
        - {name: Topic, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
    - {name: TimeoutMs, type: int32, versions: 0+, default: 60000, about: "Longest time in ms to wait for the operation to finish."}
response:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ReplicaElectionResults, type: "[]ReplicaElectionResult", versions: 0+, from: TopicPartitions, about: "Election results, by topic."}
    - ReplicaElectionResult:
        - {name: Topic, type: string, versions: 0+, from: Topic, about: "Name of the topic."}
        - {name: PartitionResult, type: "[]PartitionResult", versions: 0+, from: Partitions, about: "Result of each partition."}
        - PartitionResult:
            - {name: PartitionId, type: int32, versions: 0+, from: element, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
