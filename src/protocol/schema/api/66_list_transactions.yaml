# SPDX-License-Identifier: Apache-2.0
api: ListTransactions
key: 66
about: "Lists the transactions a broker coordinates."
listeners: [broker]
needs: [Describe TransactionalId]
routing: all
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: StateFilters, type: "[]string", versions: 0+, about: "Return only transactions in these states; empty for all."}
    - {name: ProducerIdFilters, type: "[]int64", versions: 0+, about: "Return only transactions of these producer IDs; empty for all."}
    - {name: DurationFilter, type: int64, versions: 1+, default: -1, about: "Return only transactions open longer than this many ms; -1 for all."}
    - {name: TransactionalIdPattern, type: string, versions: 2+, nullable: 2+, default: null, about: "Regular expression the transactional ID must match; null or empty for all."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: UnknownStateFilters, type: "[]string", versions: 0+, about: "State names in the request that the broker does not know."}
    - {name: TransactionStates, type: "[]TransactionState", versions: 0+, about: "Transactions, each with its state."}
    - TransactionState:
        - {name: TransactionalId, type: string, versions: 0+, about: "Name under which a producer keeps its transactions across restarts."}
        - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
        - {name: TransactionState, type: string, versions: 0+, about: "State of the transaction, by name."}
