# SPDX-License-Identifier: Apache-2.0
# Advertised from 0 although 0 to 2 are refused: librdkafka looks for Produce 0 before it compresses
# (KAFKA-18659).
api: Produce
key: 0
about: "Appends record batches to partitions."
advertised: 0-13
listeners: [broker]
needs: [Write Topic, Write TransactionalId]  # the id only for transactional batches
routing: partition
request:
  versions: 3-13
  flexible: 9+
  fields:
    - {name: TransactionalId, type: string, versions: 3+, nullable: 3+, default: null, about: "Transactional ID of the producer; null outside transactions."}
    - {name: Acks, type: int16, versions: 3+, about: "Wanted acknowledgements: 0 for none, 1 for the leader's, -1 for all in-sync replicas'."}
    - {name: TimeoutMs, type: int32, versions: 3+, about: "Longest time in ms to wait for the wanted acknowledgements."}
    - {name: TopicData, type: "[]TopicProduceData", versions: 3+, about: "Topics, each with the records to append."}
    - TopicProduceData:
        - {name: Name, type: string, versions: 3-12, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 13+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: PartitionData, type: "[]PartitionProduceData", versions: 3+, about: "Partitions, each with the records to append."}
        - PartitionProduceData:
            - {name: Index, type: int32, versions: 3+, about: "Zero-based number of the partition."}
            - {name: Records, type: records, versions: 3+, nullable: 3+, about: "Record batches to append; null is rejected."}
response:
  versions: 3-13
  flexible: 9+
  fields:
    - {name: Responses, type: "[]TopicProduceResponse", versions: 3+, about: "Outcome for each topic."}
    - TopicProduceResponse:
        - {name: Name, type: string, versions: 3-12, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 13+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: PartitionResponses, type: "[]PartitionProduceResponse", versions: 3+, about: "Result of each partition."}
        - PartitionProduceResponse:
            - {name: Index, type: int32, versions: 3+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 3+, about: "Outcome of the operation; 0 means success."}
            - {name: BaseOffset, type: int64, versions: 3+, about: "Offset given to the first appended record."}
            - {name: LogAppendTimeMs, type: int64, versions: 3+, default: -1, ignorable: true, about: "Broker time of the append in ms, or -1 if the records keep their create time."}
            - {name: LogStartOffset, type: int64, versions: 5+, default: -1, ignorable: true, about: "First offset still present in the log; -1 if unknown."}
            - {name: RecordErrors, type: "[]BatchIndexAndErrorMessage", versions: 8+, ignorable: true, about: "Records of the batch that were rejected."}
            - BatchIndexAndErrorMessage:
                - {name: BatchIndex, type: int32, versions: 8+, about: "Position within the batch of the record that was rejected."}
                - {name: BatchIndexErrorMessage, type: string, versions: 8+, nullable: 8+, default: null, about: "Text explaining why the record was rejected; null if none is given."}
            - {name: ErrorMessage, type: string, versions: 8+, nullable: 8+, default: null, ignorable: true, about: "Text explaining the failure; null if there was none."}
            - {name: CurrentLeader, type: LeaderIdAndEpoch, versions: 10+, tag: 0, about: "Leader known to the responder, given when it differs from the requester's view."}
            - LeaderIdAndEpoch:
                - {name: LeaderId, type: int32, versions: 10+, default: -1, about: "Node ID of the leader; -1 if there is none or it is unknown."}
                - {name: LeaderEpoch, type: int32, versions: 10+, default: -1, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
    - {name: ThrottleTimeMs, type: int32, versions: 3+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 10+, tag: 0, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 10+, about: "ID of the node."}
        - {name: Host, type: string, versions: 10+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 10+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 10+, nullable: 10+, default: null, about: "Rack of the node; null if not set."}
