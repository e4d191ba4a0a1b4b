# SPDX-License-Identifier: Apache-2.0
api: ShareGroupDescribe
key: 77
about: "Describes share groups and their members."
listeners: [broker]
needs: [Describe Group]
routing: group
request:
  versions: 1
  flexible: 1+
  fields:
    - {name: GroupIds, type: "[]string", versions: 1+, about: "IDs of the groups to describe."}
    - {name: IncludeAuthorizedOperations, type: bool, versions: 1+, about: "Whether to report the operations the caller may perform on each group."}
response:
  versions: 1
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Groups, type: "[]DescribedGroup", versions: 1+, about: "Descriptions of the requested groups."}
    - DescribedGroup:
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, default: null, about: "Text explaining the failure; null if there was none."}
        - {name: GroupId, type: string, versions: 1+, about: "ID of the group."}
        - {name: GroupState, type: string, versions: 1+, about: "State of the group, by name."}
        - {name: GroupEpoch, type: int32, versions: 1+, about: "Current epoch of the group."}
        - {name: AssignmentEpoch, type: int32, versions: 1+, about: "Group epoch for which the target assignment was computed."}
        - {name: AssignorName, type: string, versions: 1+, about: "Assignor that computed the target assignment."}
        - {name: Members, type: "[]Member", versions: 1+, about: "Members of the group."}
        - Member:
            - {name: MemberId, type: string, versions: 1+, about: "ID of the group member."}
            - {name: RackId, type: string, versions: 1+, nullable: 1+, default: null, about: "Rack of the client; null or empty if not set."}
            - {name: MemberEpoch, type: int32, versions: 1+, about: "Current epoch of the member."}
            - {name: ClientId, type: string, versions: 1+, about: "Name the client gives itself."}
            - {name: ClientHost, type: string, versions: 1+, about: "Host from which the client connected."}
            - {name: SubscribedTopicNames, type: "[]string", versions: 1+, about: "Names of the topics the member subscribes to; null in a heartbeat if unchanged."}
            - {name: Assignment, type: Assignment, versions: 1+, about: "Partitions assigned to the member."}
            - Assignment:
                - {name: TopicPartitions, type: "[]TopicPartitions", versions: 1+, about: "Partitions, grouped by topic."}
                - TopicPartitions:
                    - {name: TopicId, type: uuid, versions: 1+, about: "Unique ID of the topic; all zeros if not known."}
                    - {name: TopicName, type: string, versions: 1+, about: "Name of the topic."}
                    - {name: Partitions, type: "[]int32", versions: 1+, about: "Numbers of the partitions."}
        - {name: AuthorizedOperations, type: int32, versions: 1+, default: -2147483648, about: "Bit set of operations the caller may perform; -2147483648 if not asked for."}
