# SPDX-License-Identifier: Apache-2.0
api: AlterPartitionReassignments
key: 45
about: "Starts or cancels moves of partitions to other replicas."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: TimeoutMs, type: int32, versions: 0+, default: 60000, about: "Longest time in ms to wait for the operation to finish."}
    - {name: AllowReplicationFactorChange, type: bool, versions: 1+, default: true, about: "Whether the reassignment may change the number of replicas."}
    - {name: Topics, type: "[]ReassignableTopic", versions: 0+, about: "Topics whose partitions are to move."}
    - ReassignableTopic:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]ReassignablePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - ReassignablePartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: Replicas, type: "[]int32", versions: 0+, nullable: 0+, default: null, about: "Brokers to hold the partition; null cancels a pending move."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: AllowReplicationFactorChange, type: bool, versions: 1+, default: true, ignorable: true, about: "Whether the reassignment may change the number of replicas."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: Responses, type: "[]ReassignableTopicResponse", versions: 0+, from: Topics, about: "Results, one per topic."}
    - ReassignableTopicResponse:
        - {name: Name, type: string, versions: 0+, from: Name, about: "Name of the topic."}
        - {name: Partitions, type: "[]ReassignablePartitionResponse", versions: 0+, from: Partitions, about: "Partitions of the topic, each with its own data."}
        - ReassignablePartitionResponse:
            - {name: PartitionIndex, type: int32, versions: 0+, from: PartitionIndex, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
