# SPDX-License-Identifier: Apache-2.0
api: DescribeTransactions
key: 65
about: "Describes the state of transactions by transactional ID."
listeners: [broker]
needs: [Describe TransactionalId]
routing: transaction
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: TransactionalIds, type: "[]string", versions: 0+, about: "Transactional IDs to describe."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: TransactionStates, type: "[]TransactionState", versions: 0+, about: "Transactions, each with its state."}
    - TransactionState:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: TransactionalId, type: string, versions: 0+, about: "Name under which a producer keeps its transactions across restarts."}
        - {name: TransactionState, type: string, versions: 0+, about: "State of the transaction, by name."}
        - {name: TransactionTimeoutMs, type: int32, versions: 0+, about: "Time in ms after which the coordinator aborts an open transaction."}
        - {name: TransactionStartTimeMs, type: int64, versions: 0+, about: "Time the transaction began, in ms since the Unix epoch; -1 if none is open."}
        - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
        - {name: ProducerEpoch, type: int16, versions: 0+, about: "Epoch of the producer; a newer one fences off the older."}
        - {name: Topics, type: "[]TopicData", versions: 0+, about: "Partitions in the open transaction, by topic."}
        - TopicData:
            - {name: Topic, type: string, versions: 0+, about: "Name of the topic."}
            - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
