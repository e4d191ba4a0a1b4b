# SPDX-License-Identifier: Apache-2.0
api: FetchSnapshot
key: 59
about: "Downloads a piece of a metadata snapshot from the quorum leader."
listeners: [controller]
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, tag: 0, default: null, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: ReplicaId, type: int32, versions: 0+, default: -1, about: "Node ID of the replica that fetches the snapshot."}
    - {name: MaxBytes, type: int32, versions: 0+, default: 2147483647, about: "Upper limit on the snapshot bytes to return."}
    - {name: Topics, type: "[]TopicSnapshot", versions: 0+, about: "Topics, each with its own data."}
    - TopicSnapshot:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionSnapshot", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionSnapshot:
            - {name: Partition, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: CurrentLeaderEpoch, type: int32, versions: 0+, about: "Leader epoch known to the requester, used for fencing; -1 if unknown."}
            - {name: SnapshotId, type: SnapshotId, versions: 0+, about: "End offset and epoch of the snapshot to fetch."}
            - SnapshotId:
                - {name: EndOffset, type: int64, versions: 0+, about: "Offset after the last record in the snapshot."}
                - {name: Epoch, type: int32, versions: 0+, about: "Leader epoch of the last record in the snapshot."}
            - {name: Position, type: int64, versions: 0+, about: "Byte position in the snapshot from which to read."}
            - {name: ReplicaDirectoryId, type: uuid, versions: 1+, tag: 0, ignorable: true, about: "Log directory ID of the replica; all zeros if unknown."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Topics, type: "[]TopicSnapshot", versions: 0+, about: "Topics, each with its own data."}
    - TopicSnapshot:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]PartitionSnapshot", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - PartitionSnapshot:
            - {name: Index, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: SnapshotId, type: SnapshotId, versions: 0+, about: "End offset and epoch that identify a snapshot."}
            - SnapshotId:
                - {name: EndOffset, type: int64, versions: 0+, about: "Offset after the last record in the snapshot."}
                - {name: Epoch, type: int32, versions: 0+, about: "Leader epoch of the last record in the snapshot."}
            - {name: CurrentLeader, type: LeaderIdAndEpoch, versions: 0+, tag: 0, about: "Leader known to the responder, given when it differs from the requester's view."}
            - LeaderIdAndEpoch:
                - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
                - {name: LeaderEpoch, type: int32, versions: 0+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: Size, type: int64, versions: 0+, about: "Total size of the snapshot in bytes."}
            - {name: Position, type: int64, versions: 0+, about: "Byte position in the snapshot of the first byte returned."}
            - {name: UnalignedRecords, type: records, versions: 0+, about: "Bytes of the snapshot, which may begin and end within a batch."}
    - {name: NodeEndpoints, type: "[]NodeEndpoint", versions: 1+, tag: 0, about: "Network endpoints of the leaders named in this response."}
    - NodeEndpoint:
        - {name: NodeId, type: int32, versions: 1+, about: "ID of the node."}
        - {name: Host, type: string, versions: 1+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 1+, about: "TCP port of the endpoint."}
