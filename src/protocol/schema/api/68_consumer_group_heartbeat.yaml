# SPDX-License-Identifier: Apache-2.0
api: ConsumerGroupHeartbeat
key: 68
about: "Joins, keeps alive or leaves a consumer group and delivers the member's assignment."
listeners: [broker]
needs: [Read Group, Describe Topic]
routing: group
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the member, kept for its whole life."}
    - {name: MemberEpoch, type: int32, versions: 0+, about: "Epoch of the member; 0 to join, -1 to leave, -2 for a static member's pause."}
    - {name: InstanceId, type: string, versions: 0+, nullable: 0+, default: null, about: "Fixed ID of a static member; null for a dynamic or unchanged one."}
    - {name: RackId, type: string, versions: 0+, nullable: 0+, default: null, about: "Rack of the client; null or empty if not set."}
    - {name: RebalanceTimeoutMs, type: int32, versions: 0+, default: -1, about: "Time in ms the member may take to complete a rebalance; -1 if unset or unchanged."}
    - {name: SubscribedTopicNames, type: "[]string", versions: 0+, nullable: 0+, default: null, about: "Names of the topics the member subscribes to; null in a heartbeat if unchanged."}
    - {name: SubscribedTopicRegex, type: string, versions: 1+, nullable: 1+, default: null, about: "Regular expression the member subscribes with; null if none or unchanged."}
    - {name: ServerAssignor, type: string, versions: 0+, nullable: 0+, default: null, about: "Server-side assignor the member asks for; null if left to the server or unchanged."}
    - {name: TopicPartitions, type: "[]TopicPartitions", versions: 0+, nullable: 0+, default: null, about: "Partitions the member holds now, by topic; null if unchanged."}
    - TopicPartitions:
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: MemberId, type: string, versions: 0+, nullable: 0+, default: null, about: "ID of the member; null if the client has chosen it."}
    - {name: MemberEpoch, type: int32, versions: 0+, about: "Current epoch of the member."}
    - {name: HeartbeatIntervalMs, type: int32, versions: 0+, about: "Time in ms the member should leave between heartbeats."}
    - {name: Assignment, type: Assignment, versions: 0+, nullable: 0+, default: null, about: "Partitions the member should hold; null if unchanged."}
    - Assignment:
        - {name: TopicPartitions, type: "[]TopicPartitions", versions: 0+, about: "Partitions, grouped by topic."}
        - TopicPartitions:
            - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
