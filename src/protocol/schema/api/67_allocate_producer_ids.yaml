# SPDX-License-Identifier: Apache-2.0
api: AllocateProducerIds
key: 67
about: "Lets a broker reserve a block of producer IDs from the controller."
listeners: [controller]
forwarded: true
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: BrokerId, type: int32, versions: 0+, about: "ID of the broker."}
    - {name: BrokerEpoch, type: int64, versions: 0+, default: -1, about: "Epoch of the broker's registration; -1 if unknown."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ProducerIdStart, type: int64, versions: 0+, about: "First producer ID of the block."}
    - {name: ProducerIdLen, type: int32, versions: 0+, about: "Number of producer IDs in the block."}
