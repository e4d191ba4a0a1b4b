# SPDX-License-Identifier: Apache-2.0
api: DescribeGroups
key: 15
about: "Describes classic groups and their members."
listeners: [broker]
needs: [Describe Group]
routing: group
request:
  versions: 0-6
  flexible: 5+
  fields:
    - {name: Groups, type: "[]string", versions: 0+, about: "IDs of the groups to describe."}
    - {name: IncludeAuthorizedOperations, type: bool, versions: 3+, about: "Whether to report the operations the caller may perform on each group."}
response:
  versions: 0-6
  flexible: 5+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Groups, type: "[]DescribedGroup", versions: 0+, about: "Descriptions of the requested groups."}
    - DescribedGroup:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 6+, nullable: 6+, default: null, about: "Text explaining the failure; null if there was none."}
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: GroupState, type: string, versions: 0+, about: "State of the group, by name."}
        - {name: ProtocolType, type: string, versions: 0+, about: "Class of group protocol, such as consumer or connect."}
        - {name: ProtocolData, type: string, versions: 0+, about: "Name of the protocol the group has chosen; empty if none."}
        - {name: Members, type: "[]DescribedGroupMember", versions: 0+, about: "Members of the group."}
        - DescribedGroupMember:
            - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
            - {name: GroupInstanceId, type: string, versions: 4+, nullable: 4+, default: null, ignorable: true, about: "Fixed ID of a static member; null for a dynamic one."}
            - {name: ClientId, type: string, versions: 0+, about: "Name the client gives itself."}
            - {name: ClientHost, type: string, versions: 0+, about: "Host from which the client connected."}
            - {name: MemberMetadata, type: bytes, versions: 0+, about: "Subscription of the member, in the group's own protocol."}
            - {name: MemberAssignment, type: bytes, versions: 0+, about: "Assignment of the member, in the group's own protocol."}
        - {name: AuthorizedOperations, type: int32, versions: 3+, default: -2147483648, about: "Bit set of operations the caller may perform; -2147483648 if not asked for."}
