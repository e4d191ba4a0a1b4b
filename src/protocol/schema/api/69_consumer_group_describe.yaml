# SPDX-License-Identifier: Apache-2.0
api: ConsumerGroupDescribe
key: 69
about: "Describes consumer groups of the new rebalance protocol."
listeners: [broker]
needs: [Describe Group]
routing: group
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupIds, type: "[]string", versions: 0+, about: "IDs of the groups to describe."}
    - {name: IncludeAuthorizedOperations, type: bool, versions: 0+, about: "Whether to report the operations the caller may perform on each group."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Groups, type: "[]DescribedGroup", versions: 0+, about: "Descriptions of the requested groups."}
    - DescribedGroup:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: GroupState, type: string, versions: 0+, about: "State of the group, by name."}
        - {name: GroupEpoch, type: int32, versions: 0+, about: "Current epoch of the group."}
        - {name: AssignmentEpoch, type: int32, versions: 0+, about: "Group epoch for which the target assignment was computed."}
        - {name: AssignorName, type: string, versions: 0+, about: "Assignor that computed the target assignment."}
        - {name: Members, type: "[]Member", versions: 0+, about: "Members of the group."}
        - Member:
            - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
            - {name: InstanceId, type: string, versions: 0+, nullable: 0+, default: null, about: "Fixed ID of a static member; null for a dynamic or unchanged one."}
            - {name: RackId, type: string, versions: 0+, nullable: 0+, default: null, about: "Rack of the client; null or empty if not set."}
            - {name: MemberEpoch, type: int32, versions: 0+, about: "Current epoch of the member."}
            - {name: ClientId, type: string, versions: 0+, about: "Name the client gives itself."}
            - {name: ClientHost, type: string, versions: 0+, about: "Host from which the client connected."}
            - {name: SubscribedTopicNames, type: "[]string", versions: 0+, about: "Names of the topics the member subscribes to; null in a heartbeat if unchanged."}
            - {name: SubscribedTopicRegex, type: string, versions: 0+, nullable: 0+, default: null, about: "Regular expression the member subscribes with; null if none or unchanged."}
            - {name: Assignment, type: Assignment, versions: 0+, about: "Partitions the member holds now."}
            - Assignment:
                - {name: TopicPartitions, type: "[]TopicPartitions", versions: 0+, about: "Partitions, grouped by topic."}
                - TopicPartitions:
                    - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
                    - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
                    - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
            - {name: TargetAssignment, type: Assignment, versions: 0+, about: "Assignment the member is moving towards."}
            - {name: MemberType, type: int8, versions: 1+, default: -1, ignorable: true, about: "Protocol of the member: 0 classic, 1 consumer, -1 unknown."}
        - {name: AuthorizedOperations, type: int32, versions: 0+, default: -2147483648, about: "Bit set of operations the caller may perform; -2147483648 if not asked for."}
