# SPDX-License-Identifier: Apache-2.0
api: WriteTxnMarkers
key: 27
about: "Lets a transaction coordinator write commit or abort markers to partitions."
listeners: [broker]
cluster_action: true
needs: [ClusterAction Cluster]  # Alter will do, too: administrators end transactions that hang
routing: partition
parts: one
request:
  versions: 1-2
  flexible: 1+
  fields:
    - {name: Markers, type: "[]WritableTxnMarker", versions: 1+, about: "Transaction markers, each for one producer."}
    - WritableTxnMarker:
        - {name: ProducerId, type: int64, versions: 1+, about: "ID of the producer."}
        - {name: ProducerEpoch, type: int16, versions: 1+, about: "Epoch of the producer; a newer one fences off the older."}
        - {name: TransactionResult, type: bool, versions: 1+, about: "True to commit the transaction, false to abort it."}
        - {name: Topics, type: "[]WritableTxnMarkerTopic", versions: 1+, about: "Partitions to mark, by topic."}
        - WritableTxnMarkerTopic:
            - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
            - {name: PartitionIndexes, type: "[]int32", versions: 1+, about: "Numbers of the partitions."}
        - {name: CoordinatorEpoch, type: int32, versions: 1+, about: "Epoch of the transaction coordinator that sends the marker."}
        - {name: TransactionVersion, type: int8, versions: 2+, ignorable: true, about: "Version of the transaction protocol in use."}
response:
  versions: 1-2
  flexible: 1+
  fields:
    - {name: Markers, type: "[]WritableTxnMarkerResult", versions: 1+, about: "Outcome for each producer's marker."}
    - WritableTxnMarkerResult:
        - {name: ProducerId, type: int64, versions: 1+, about: "ID of the producer."}
        - {name: Topics, type: "[]WritableTxnMarkerTopicResult", versions: 1+, about: "Topics, each with its own data."}
        - WritableTxnMarkerTopicResult:
            - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
            - {name: Partitions, type: "[]WritableTxnMarkerPartitionResult", versions: 1+, about: "Partitions of the topic, each with its own data."}
            - WritableTxnMarkerPartitionResult:
                - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
                - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
