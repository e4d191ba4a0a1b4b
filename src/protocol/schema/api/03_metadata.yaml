# SPDX-License-Identifier: Apache-2.0
api: Metadata
key: 3
about: "Describes brokers, topics, partitions and their leaders."
listeners: [broker]
needs: [Describe Topic]
routing: connection
request:
  versions: 0-13
  flexible: 9+
  fields:
    - {name: Topics, type: "[]MetadataRequestTopic", versions: 0+, nullable: 1+, about: "Topics to describe; null (empty in version 0) for all."}
    - MetadataRequestTopic:
        - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if given by name."}
        - {name: Name, type: string, versions: 0+, nullable: 10+, about: "Name of the topic; null if given by ID."}
    - {name: AllowAutoTopicCreation, type: bool, versions: 4+, default: true, about: "Whether the broker may create requested topics that are missing."}
    - {name: IncludeClusterAuthorizedOperations, type: bool, versions: 8-10, about: "Whether to report the operations the caller may perform on the cluster."}
    - {name: IncludeTopicAuthorizedOperations, type: bool, versions: 8+, about: "Whether to report the operations the caller may perform on each topic."}
response:
  versions: 0-13
  flexible: 9+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 3+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Brokers, type: "[]MetadataResponseBroker", versions: 0+, about: "Brokers of the cluster."}
    - MetadataResponseBroker:
        - {name: NodeId, type: int32, versions: 0+, about: "ID of the node."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 0+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 1+, nullable: 1+, default: null, ignorable: true, about: "Rack of the node; null if not set."}
    - {name: ClusterId, type: string, versions: 2+, nullable: 2+, default: null, ignorable: true, about: "ID of the cluster; null if unknown."}
    - {name: ControllerId, type: int32, versions: 1+, default: -1, ignorable: true, about: "Node ID of the controller; -1 if unknown."}
    - {name: Topics, type: "[]MetadataResponseTopic", versions: 0+, about: "Descriptions of the topics."}
    - MetadataResponseTopic:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: Name, type: string, versions: 0+, nullable: 12+, about: "Name of the topic; null if it was given by an unknown ID."}
        - {name: TopicId, type: uuid, versions: 10+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: IsInternal, type: bool, versions: 1+, ignorable: true, about: "Whether the topic is one the cluster keeps for itself."}
        - {name: Partitions, type: "[]MetadataResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - MetadataResponsePartition:
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
            - {name: LeaderEpoch, type: int32, versions: 7+, default: -1, ignorable: true, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: ReplicaNodes, type: "[]int32", versions: 0+, about: "Brokers that hold replicas of the partition."}
            - {name: IsrNodes, type: "[]int32", versions: 0+, about: "Brokers whose replicas are in sync with the leader."}
            - {name: OfflineReplicas, type: "[]int32", versions: 5+, ignorable: true, about: "Brokers whose replicas are offline."}
        - {name: TopicAuthorizedOperations, type: int32, versions: 8+, default: -2147483648, about: "Bit set of topic operations allowed to the caller; -2147483648 if not asked for."}
    - {name: ClusterAuthorizedOperations, type: int32, versions: 8-10, default: -2147483648, about: "Bit set of cluster operations allowed to the caller; -2147483648 if not asked for."}
    - {name: ErrorCode, type: int16, versions: 13+, ignorable: true, about: "Outcome of the operation; 0 means success."}
