# SPDX-License-Identifier: Apache-2.0
api: ShareFetch
key: 78
about: "Fetches records for a share group member and may acknowledge earlier ones."
listeners: [broker]
needs: [Read Group, Read Topic]
routing: partition
parts: none
request:
  versions: 1-2
  flexible: 1+
  fields:
    - {name: GroupId, type: string, versions: 1+, nullable: 1+, default: null, about: "ID of the share group; null is not accepted."}
    - {name: MemberId, type: string, versions: 1+, nullable: 1+, about: "ID of the group member."}
    - {name: ShareSessionEpoch, type: int32, versions: 1+, about: "Epoch of the share session; 0 opens a session, -1 closes it."}
    - {name: MaxWaitMs, type: int32, versions: 1+, about: "Longest time in ms to wait for enough data."}
    - {name: MinBytes, type: int32, versions: 1+, about: "Number of bytes to gather before answering, unless the wait runs out."}
    - {name: MaxBytes, type: int32, versions: 1+, default: 2147483647, about: "Upper limit on the response size in bytes."}
    - {name: MaxRecords, type: int32, versions: 1+, about: "Upper limit on the number of records to return."}
    - {name: BatchSize, type: int32, versions: 1+, about: "Preferred number of records per acquired batch."}
    - {name: ShareAcquireMode, type: int8, versions: 2+, ignorable: true, about: "How to acquire records: 0 batch-optimized, 1 strictly limited by count."}
    - {name: IsRenewAck, type: bool, versions: 2+, about: "Whether the request renews acquisition locks."}
    - {name: Topics, type: "[]FetchTopic", versions: 1+, about: "Partitions to read or acknowledge, by topic."}
    - FetchTopic:
        - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]FetchPartition", versions: 1+, about: "Partitions to read, or numbers of those to forget."}
        - FetchPartition:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: AcknowledgementBatches, type: "[]AcknowledgementBatch", versions: 1+, about: "Offset ranges being acknowledged in this partition."}
            - AcknowledgementBatch:
                - {name: FirstOffset, type: int64, versions: 1+, about: "First offset of the range, inclusive."}
                - {name: LastOffset, type: int64, versions: 1+, about: "Last offset of the range, inclusive."}
                - {name: AcknowledgeTypes, type: "[]int8", versions: 1+, about: "Verdict per offset: 0 gap, 1 accept, 2 release, 3 reject, 4 renew."}
    - {name: ForgottenTopicsData, type: "[]ForgottenTopic", versions: 1+, about: "Partitions to drop from the session."}
    - ForgottenTopic:
        - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]int32", versions: 1+, about: "Partitions to read, or numbers of those to forget."}
response:
  versions: 1-2
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: AcquisitionLockTimeoutMs, type: int32, versions: 1+, about: "Time in ms for which acquired records stay locked to this member."}
    - {name: Responses, type: "[]ShareFetchableTopicResponse", versions: 1+, about: "Records read, by topic."}
    - ShareFetchableTopicResponse:
        - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
            - {name: AcknowledgeErrorCode, type: int16, versions: 1+, about: "Outcome of the acknowledgements for this partition; 0 means success."}
            - {name: AcknowledgeErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining an acknowledgement failure; null if there was none."}
            - {name: CurrentLeader, type: LeaderIdAndEpoch, versions: 1+, about: "Leader known to the responder, given when it differs from the requester's view."}
            - LeaderIdAndEpoch:
                - {name: LeaderId, type: int32, versions: 1+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
                - {name: LeaderEpoch, type: int32, versions: 1+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: Records, type: records, versions: 1+, about: "Record batches, which may include records not acquired."}
            - {name: AcquiredRecords, type: "[]AcquiredRecords", versions: 1+, about: "Offset ranges now locked for this member."}
            - AcquiredRecords:
                - {name: FirstOffset, type: int64, versions: 1+, about: "First offset of the range, inclusive."}
                - {name: LastOffset, type: int64, versions: 1+, about: "Last offset of the range, inclusive."}
                - {name: DeliveryCount, type: int16, versions: 1+, about: "How many times the records have been delivered."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 1+, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 1+, about: "ID of the node."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 1+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 1+, nullable: 1+, default: null, about: "Rack of the node; null if not set."}
