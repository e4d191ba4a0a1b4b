# SPDX-License-Identifier: Apache-2.0
api: ShareGroupHeartbeat
key: 76
about: "Joins, keeps alive or leaves a share group and delivers the member's assignment."
listeners: [broker]
needs: [Read Group, Describe Topic]
routing: group
request:
  versions: 1
  flexible: 1+
  fields:
    - {name: GroupId, type: string, versions: 1+, about: "ID of the group."}
    - {name: MemberId, type: string, versions: 1+, about: "ID of the group member."}
    - {name: MemberEpoch, type: int32, versions: 1+, about: "Epoch of the member; 0 to join, -1 to leave."}
    - {name: RackId, type: string, versions: 1+, nullable: 1+, default: null, about: "Rack of the client; null or empty if not set."}
    - {name: SubscribedTopicNames, type: "[]string", versions: 1+, nullable: 1+, default: null, about: "Names of the topics the member subscribes to; null in a heartbeat if unchanged."}
response:
  versions: 1
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: MemberId, type: string, versions: 1+, nullable: 1+, default: null, about: "ID of the group member."}
    - {name: MemberEpoch, type: int32, versions: 1+, about: "Current epoch of the member."}
    - {name: HeartbeatIntervalMs, type: int32, versions: 1+, about: "Time in ms the member should leave between heartbeats."}
    - {name: Assignment, type: Assignment, versions: 1+, nullable: 1+, default: null, about: "Partitions the member should hold; null if unchanged."}
    - Assignment:
        - {name: TopicPartitions, type: "[]TopicPartitions", versions: 1+, about: "Partitions, grouped by topic."}
        - TopicPartitions:
            - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]int32", versions: 1+, about: "Numbers of the partitions."}
