# SPDX-License-Identifier: Apache-2.0
api: EndTxn
key: 26
about: "Commits or aborts a transaction."
listeners: [broker]
needs: [Write TransactionalId]
routing: transaction
request:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: TransactionalId, type: string, versions: 0+, about: "Name under which a producer keeps its transactions across restarts."}
    - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
    - {name: ProducerEpoch, type: int16, versions: 0+, about: "Epoch of the producer; a newer one fences off the older."}
    - {name: Committed, type: bool, versions: 0+, about: "True to commit the transaction, false to abort it."}
response:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ProducerId, type: int64, versions: 5+, default: -1, ignorable: true, about: "Producer ID to use from now on; -1 if unchanged."}
    - {name: ProducerEpoch, type: int16, versions: 5+, default: -1, ignorable: true, about: "Producer epoch to use from now on; -1 if unchanged."}
