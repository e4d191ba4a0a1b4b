# SPDX-License-Identifier: Apache-2.0
api: ShareAcknowledge
key: 79
about: "Acknowledges the delivery of records to a share group member."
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
    - {name: IsRenewAck, type: bool, versions: 2+, about: "Whether the request renews acquisition locks."}
    - {name: Topics, type: "[]AcknowledgeTopic", versions: 1+, about: "Topics, each with its own data."}
    - AcknowledgeTopic:
        - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]AcknowledgePartition", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - AcknowledgePartition:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: AcknowledgementBatches, type: "[]AcknowledgementBatch", versions: 1+, about: "Offset ranges being acknowledged in this partition."}
            - AcknowledgementBatch:
                - {name: FirstOffset, type: int64, versions: 1+, about: "First offset of the range, inclusive."}
                - {name: LastOffset, type: int64, versions: 1+, about: "Last offset of the range, inclusive."}
                - {name: AcknowledgeTypes, type: "[]int8", versions: 1+, about: "Verdict per offset: 0 gap, 1 accept, 2 release, 3 reject, 4 renew."}
response:
  versions: 1-2
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: AcquisitionLockTimeoutMs, type: int32, versions: 2+, ignorable: true, about: "Time in ms for which acquired records stay locked to this member."}
    - {name: Responses, type: "[]ShareAcknowledgeTopicResponse", versions: 1+, about: "Results, one per topic."}
    - ShareAcknowledgeTopicResponse:
        - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
            - {name: CurrentLeader, type: LeaderIdAndEpoch, versions: 1+, about: "Leader known to the responder, given when it differs from the requester's view."}
            - LeaderIdAndEpoch:
                - {name: LeaderId, type: int32, versions: 1+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
                - {name: LeaderEpoch, type: int32, versions: 1+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 1+, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 1+, about: "ID of the node."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 1+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 1+, nullable: 1+, default: null, about: "Rack of the node; null if not set."}
