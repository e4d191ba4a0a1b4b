# SPDX-License-Identifier: Apache-2.0
# From 13 on topics have ids in place of names; from 15 on the replica is in a tagged field.
api: Fetch
key: 1
about: "Reads records from partitions, for consumers, follower replicas and the metadata quorum."
listeners: [broker, controller]
needs: [Read Topic, ClusterAction Cluster]  # the cluster for followers
routing: partition
parts: none
request:
  versions: 4-18
  flexible: 12+
  fields:
    - {name: ClusterId, type: string, versions: 12+, nullable: 12+, tag: 0, default: null, ignorable: true, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: ReplicaId, type: int32, versions: 4-14, default: -1, about: "Broker ID of the follower; -1 for a consumer, -2 for a debugging client."}
    - {name: ReplicaState, type: ReplicaState, versions: 15+, tag: 1, about: "Identity of the replica that is fetching."}
    - ReplicaState:
        - {name: ReplicaId, type: int32, versions: 15+, default: -1, about: "Broker ID of the follower; -1 for a consumer, -2 for a debugging client."}
        - {name: ReplicaEpoch, type: int64, versions: 15+, default: -1, about: "Broker epoch of the replica; -1 if unknown."}
    - {name: MaxWaitMs, type: int32, versions: 4+, about: "Longest time in ms to wait for enough data."}
    - {name: MinBytes, type: int32, versions: 4+, about: "Number of bytes to gather before answering, unless the wait runs out."}
    - {name: MaxBytes, type: int32, versions: 4+, default: 2147483647, ignorable: true, about: "Upper limit on the response in bytes, though a first batch may exceed it."}
    - {name: IsolationLevel, type: int8, versions: 4+, ignorable: true, about: "Visibility of transactions: 0 read uncommitted, 1 read committed."}
    - {name: SessionId, type: int32, versions: 7+, ignorable: true, about: "ID of the fetch session; 0 if there is none."}
    - {name: SessionEpoch, type: int32, versions: 7+, default: -1, ignorable: true, about: "Epoch of the fetch session; 0 opens a session, -1 uses or keeps none."}
    - {name: Topics, type: "[]FetchTopic", versions: 4+, about: "Partitions to read, by topic; in a session, only those that changed."}
    - FetchTopic:
        - {name: Topic, type: string, versions: 4-12, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 13+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]FetchPartition", versions: 4+, about: "Partitions to read, or numbers of those to forget."}
        - FetchPartition:
            - {name: Partition, type: int32, versions: 4+, about: "Zero-based number of the partition."}
            - {name: CurrentLeaderEpoch, type: int32, versions: 9+, default: -1, ignorable: true, about: "Leader epoch known to the requester, used for fencing; -1 if unknown."}
            - {name: FetchOffset, type: int64, versions: 4+, about: "Offset from which to read."}
            - {name: LastFetchedEpoch, type: int32, versions: 12+, default: -1, about: "Leader epoch of the last record the replica has; -1 if none."}
            - {name: LogStartOffset, type: int64, versions: 5+, default: -1, ignorable: true, about: "First offset in the follower's log; -1 for a consumer."}
            - {name: PartitionMaxBytes, type: int32, versions: 4+, about: "Upper limit on the bytes to return for this partition."}
            - {name: ReplicaDirectoryId, type: uuid, versions: 17+, tag: 0, ignorable: true, about: "Log directory ID of the replica; all zeros if unknown."}
            - {name: HighWatermark, type: int64, versions: 18+, tag: 1, default: 9223372036854775807, ignorable: true, about: "High watermark known to the replica; the largest int64 if not stated."}
    - {name: ForgottenTopicsData, type: "[]ForgottenTopic", versions: 7+, about: "Partitions to drop from the session."}
    - ForgottenTopic:
        - {name: Topic, type: string, versions: 7-12, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 13+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]int32", versions: 7+, about: "Partitions to read, or numbers of those to forget."}
    - {name: RackId, type: string, versions: 11+, ignorable: true, about: "Rack of the consumer, used to pick a close replica; empty if not set."}
response:
  versions: 4-18
  flexible: 12+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 4+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 7+, ignorable: true, about: "Outcome of the operation; 0 means success."}
    - {name: SessionId, type: int32, versions: 7+, about: "ID of the fetch session; 0 if there is none."}
    - {name: Responses, type: "[]FetchableTopicResponse", versions: 4+, about: "Records read, by topic."}
    - FetchableTopicResponse:
        - {name: Topic, type: string, versions: 4-12, ignorable: true, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 13+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 4+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 4+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 4+, about: "Outcome of the operation; 0 means success."}
            - {name: HighWatermark, type: int64, versions: 4+, about: "Offset below which all records are replicated and committed."}
            - {name: LastStableOffset, type: int64, versions: 4+, default: -1, ignorable: true, about: "Offset below which all transactions are decided; -1 if unknown."}
            - {name: LogStartOffset, type: int64, versions: 5+, default: -1, ignorable: true, about: "First offset still present in the log; -1 if unknown."}
            - {name: DivergingEpoch, type: EpochEndOffset, versions: 12+, tag: 0, about: "Last epoch and end offset the two logs may share, given when they diverge."}
            - EpochEndOffset:
                - {name: Epoch, type: int32, versions: 12+, default: -1, about: "Leader epoch that goes with the end offset; -1 if none."}
                - {name: EndOffset, type: int64, versions: 12+, default: -1, about: "End offset of the diverging epoch or of the snapshot; -1 if none."}
            - {name: CurrentLeader, type: LeaderIdAndEpoch, versions: 12+, tag: 1, about: "Leader known to the responder, given when it differs from the requester's view."}
            - LeaderIdAndEpoch:
                - {name: LeaderId, type: int32, versions: 12+, default: -1, about: "Node ID of the leader; -1 if there is none or it is unknown."}
                - {name: LeaderEpoch, type: int32, versions: 12+, default: -1, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: SnapshotId, type: SnapshotId, versions: 12+, tag: 2, about: "Snapshot the replica must fetch first; an end offset of -1 means none."}
            - SnapshotId:
                - {name: EndOffset, type: int64, versions: 12+, default: -1, about: "End offset of the diverging epoch or of the snapshot; -1 if none."}
                - {name: Epoch, type: int32, versions: 12+, default: -1, about: "Leader epoch that goes with the end offset; -1 if none."}
            - {name: AbortedTransactions, type: "[]AbortedTransaction", versions: 4+, nullable: 4+, ignorable: true, about: "Aborted transactions within the returned records; null unless read-committed."}
            - AbortedTransaction:
                - {name: ProducerId, type: int64, versions: 4+, about: "ID of the producer whose transaction was aborted."}
                - {name: FirstOffset, type: int64, versions: 4+, about: "First offset of the aborted transaction."}
            - {name: PreferredReadReplica, type: int32, versions: 11+, default: -1, about: "Broker the consumer should read from instead; -1 for none."}
            - {name: Records, type: records, versions: 4+, nullable: 4+, about: "Record batches read; the last one may be cut short."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 16+, tag: 0, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 16+, about: "ID of the node."}
        - {name: Host, type: string, versions: 16+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 16+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 16+, nullable: 16+, default: null, about: "Rack of the node; null if not set."}
