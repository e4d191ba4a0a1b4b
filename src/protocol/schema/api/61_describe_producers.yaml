# SPDX-License-Identifier: Apache-2.0
api: DescribeProducers
key: 61
about: "Lists the producers that are active on partitions."
listeners: [broker]
needs: [Read Topic]
routing: partition
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: Topics, type: "[]TopicRequest", versions: 0+, about: "Topics, each with its own data."}
    - TopicRequest:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: PartitionIndexes, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]TopicResponse", versions: 0+, about: "Topics, each with its own data."}
    - TopicResponse:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionResponse", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionResponse:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
            - {name: ActiveProducers, type: "[]ProducerState", versions: 0+, about: "Producers that currently have state on this partition."}
            - ProducerState:
                - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
                - {name: ProducerEpoch, type: int32, versions: 0+, about: "Current epoch of the producer."}
                - {name: LastSequence, type: int32, versions: 0+, default: -1, about: "Last sequence number the producer wrote; -1 if none."}
                - {name: LastTimestamp, type: int64, versions: 0+, default: -1, about: "Time of the producer's last write, in ms since the Unix epoch; -1 if unknown."}
                - {name: CoordinatorEpoch, type: int32, versions: 0+, about: "Epoch of the transaction coordinator that wrote the last marker; -1 if none."}
                - {name: CurrentTxnStartOffset, type: int64, versions: 0+, default: -1, about: "First offset of the producer's open transaction; -1 if none is open."}
