# SPDX-License-Identifier: Apache-2.0
api: AddPartitionsToTxn
key: 24
about: "Adds partitions to transactions, or checks that they have already been added."
listeners: [broker]
needs: [Write TransactionalId, Write Topic, ClusterAction Cluster]  # the cluster in the versions of brokers
routing: transaction
request:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: Transactions, type: "[]AddPartitionsToTxnTransaction", versions: 4+, about: "Transactions to add partitions to, for version 4 and later."}
    - AddPartitionsToTxnTransaction:
        - {name: TransactionalId, type: string, versions: 4+, about: "Name under which a producer keeps its transactions across restarts."}
        - {name: ProducerId, type: int64, versions: 4+, about: "ID of the producer."}
        - {name: ProducerEpoch, type: int16, versions: 4+, about: "Epoch of the producer; a newer one fences off the older."}
        - {name: VerifyOnly, type: bool, versions: 4+, about: "True to check that the partitions are in the transaction without adding them."}
        - {name: Topics, type: "[]AddPartitionsToTxnTopic", versions: 4+, about: "Topics, each with its own data."}
        - AddPartitionsToTxnTopic:
            - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
            - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
    - {name: V3AndBelowTransactionalId, type: string, versions: 0-3, about: "Transactional ID, for versions 0 to 3."}
    - {name: V3AndBelowProducerId, type: int64, versions: 0-3, about: "ID of the producer, for versions 0 to 3."}
    - {name: V3AndBelowProducerEpoch, type: int16, versions: 0-3, about: "Epoch of the producer, for versions 0 to 3."}
    - {name: V3AndBelowTopics, type: "[]AddPartitionsToTxnTopic", versions: 0-3, about: "Partitions to add, by topic, for versions 0 to 3."}
response:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 4+, ignorable: true, about: "Outcome of the operation; 0 means success."}
    - {name: ResultsByTransaction, type: "[]AddPartitionsToTxnResult", versions: 4+, about: "Result of each transaction, for version 4 and later."}
    - AddPartitionsToTxnResult:
        - {name: TransactionalId, type: string, versions: 4+, about: "Name under which a producer keeps its transactions across restarts."}
        - {name: TopicResults, type: "[]AddPartitionsToTxnTopicResult", versions: 4+, about: "Result of each topic."}
        - AddPartitionsToTxnTopicResult:
            - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
            - {name: ResultsByPartition, type: "[]AddPartitionsToTxnPartitionResult", versions: 0+, about: "Result of each partition."}
            - AddPartitionsToTxnPartitionResult:
                - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
                - {name: PartitionErrorCode, type: int16, versions: 0+, about: "Outcome for this partition; 0 means success."}
    - {name: ResultsByTopicV3AndBelow, type: "[]AddPartitionsToTxnTopicResult", versions: 0-3, about: "Result of each topic, for versions 0 to 3."}
