# SPDX-License-Identifier: Apache-2.0
# Version 6, two-phase commit, is understood but not advertised.
api: InitProducerId
key: 22
about: "Gives a producer its ID and epoch, fencing older producers of the same transactional ID."
advertised: 0-5
listeners: [broker]
needs: [Write TransactionalId, IdempotentWrite Cluster]  # the cluster without an id; Write on any topic will do, too
routing: transaction
request:
  versions: 0-6
  flexible: 2+
  fields:
    - {name: TransactionalId, type: string, versions: 0+, nullable: 0+, about: "Transactional ID of the producer; null if it is only idempotent."}
    - {name: TransactionTimeoutMs, type: int32, versions: 0+, about: "Time in ms after which the coordinator aborts an open transaction."}
    - {name: ProducerId, type: int64, versions: 3+, default: -1, about: "Producer ID in use until now; -1 if none."}
    - {name: ProducerEpoch, type: int16, versions: 3+, default: -1, about: "Producer epoch in use until now; -1 if none."}
    - {name: Enable2Pc, type: bool, versions: 6+, about: "Whether the client takes part in two-phase commit, so no timeout aborts it."}
    - {name: KeepPreparedTxn, type: bool, versions: 6+, about: "Whether to keep a prepared transaction open instead of aborting it."}
response:
  versions: 0-6
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ProducerId, type: int64, versions: 0+, default: -1, about: "ID given to the producer; -1 on failure."}
    - {name: ProducerEpoch, type: int16, versions: 0+, about: "Epoch given to the producer."}
    - {name: OngoingTxnProducerId, type: int64, versions: 6+, default: -1, about: "Producer ID of the transaction left open; -1 if none."}
    - {name: OngoingTxnProducerEpoch, type: int16, versions: 6+, default: -1, about: "Producer epoch of the transaction left open; -1 if none."}
