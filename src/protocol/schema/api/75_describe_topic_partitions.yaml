# SPDX-License-Identifier: Apache-2.0
api: DescribeTopicPartitions
key: 75
about: "Describes topics and their partitions page by page."
listeners: [broker]
needs: [Describe Topic]
routing: connection
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: Topics, type: "[]TopicRequest", versions: 0+, about: "Topics to describe."}
    - TopicRequest:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
    - {name: ResponsePartitionLimit, type: int32, versions: 0+, default: 2000, about: "Upper limit on the number of partitions in the response."}
    - {name: Cursor, type: Cursor, versions: 0+, nullable: 0+, default: null, about: "Topic and partition at which to start the page; null for the beginning."}
    - Cursor:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: PartitionIndex, type: int32, versions: 0+, about: "Number of the partition at which the page starts."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]DescribeTopicPartitionsResponseTopic", versions: 0+, about: "Topics, each with its own data."}
    - DescribeTopicPartitionsResponseTopic:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: Name, type: string, versions: 0+, nullable: 0+, about: "Name of the topic; null if unknown."}
        - {name: TopicId, type: uuid, versions: 0+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: IsInternal, type: bool, versions: 0+, ignorable: true, about: "Whether the topic is one the cluster keeps for itself."}
        - {name: Partitions, type: "[]DescribeTopicPartitionsResponsePartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - DescribeTopicPartitionsResponsePartition:
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Number of the partition, or of the one the next page starts at."}
            - {name: LeaderId, type: int32, versions: 0+, about: "Node ID of the leader; -1 if there is none or it is unknown."}
            - {name: LeaderEpoch, type: int32, versions: 0+, default: -1, ignorable: true, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: ReplicaNodes, type: "[]int32", versions: 0+, about: "Brokers that hold replicas of the partition."}
            - {name: IsrNodes, type: "[]int32", versions: 0+, about: "Brokers whose replicas are in sync with the leader."}
            - {name: EligibleLeaderReplicas, type: "[]int32", versions: 0+, nullable: 0+, default: null, about: "Replicas outside the ISR that may still be elected; null if none."}
            - {name: LastKnownElr, type: "[]int32", versions: 0+, nullable: 0+, default: null, about: "Former eligible leaders, kept for recovery; null if none."}
            - {name: OfflineReplicas, type: "[]int32", versions: 0+, ignorable: true, about: "Brokers whose replicas are offline."}
        - {name: TopicAuthorizedOperations, type: int32, versions: 0+, default: -2147483648, about: "Bit set of topic operations allowed to the caller; -2147483648 if not asked for."}
    - {name: NextCursor, type: Cursor, versions: 0+, nullable: 0+, default: null, about: "Topic and partition at which the next page starts; null on the last page."}
    - Cursor:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: PartitionIndex, type: int32, versions: 0+, about: "Number of the partition, or of the one the next page starts at."}
