# SPDX-License-Identifier: Apache-2.0
api: AddOffsetsToTxn
key: 25
about: "Announces that a transaction will commit offsets for a consumer group."
listeners: [broker]
needs: [Write TransactionalId, Read Group]
routing: transaction
request:
  versions: 0-4
  flexible: 3+
  fields:
    - {name: TransactionalId, type: string, versions: 0+, about: "Name under which a producer keeps its transactions across restarts."}
    - {name: ProducerId, type: int64, versions: 0+, about: "ID of the producer."}
    - {name: ProducerEpoch, type: int16, versions: 0+, about: "Epoch of the producer; a newer one fences off the older."}
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group whose offsets the transaction will commit."}
response:
  versions: 0-4
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
