# SPDX-License-Identifier: Apache-2.0
api: SyncGroup
key: 14
about: "Hands the leader's assignments to a classic group and returns each member's own."
listeners: [broker]
needs: [Read Group]
routing: group
request:
  versions: 0-5
  flexible: 4+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: GenerationId, type: int32, versions: 0+, about: "Generation of the group that the member belongs to; -1 if none."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: GroupInstanceId, type: string, versions: 3+, nullable: 3+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
    - {name: ProtocolType, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Class of group protocol, such as consumer or connect."}
    - {name: ProtocolName, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Name of the protocol the group has chosen; null if none."}
    - {name: Assignments, type: "[]SyncGroupRequestAssignment", versions: 0+, about: "Assignment of each member; empty unless sent by the leader."}
    - SyncGroupRequestAssignment:
        - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
        - {name: Assignment, type: bytes, versions: 0+, about: "Assignment of the member, in the group's own protocol."}
response:
  versions: 0-5
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ProtocolType, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Class of group protocol, such as consumer or connect."}
    - {name: ProtocolName, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Name of the protocol the group has chosen; null if none."}
    - {name: Assignment, type: bytes, versions: 0+, about: "Assignment of this member, in the group's own protocol."}
