# SPDX-License-Identifier: Apache-2.0
api: LeaveGroup
key: 13
about: "Removes members from a classic group, or a static member from any group."
listeners: [broker]
needs: [Read Group]
routing: group
request:
  versions: 0-5
  flexible: 4+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: MemberId, type: string, versions: 0-2, about: "ID of the member that is to leave."}
    - {name: Members, type: "[]MemberIdentity", versions: 3+, about: "Members that are to leave, for version 3 and later."}
    - MemberIdentity:
        - {name: MemberId, type: string, versions: 3+, about: "ID of the member that is to leave."}
        - {name: GroupInstanceId, type: string, versions: 3+, nullable: 3+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
        - {name: Reason, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Free text giving the reason for leaving; null if not stated."}
response:
  versions: 0-5
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Members, type: "[]MemberResponse", versions: 3+, about: "Members and the outcome for each."}
    - MemberResponse:
        - {name: MemberId, type: string, versions: 3+, about: "ID of the group member."}
        - {name: GroupInstanceId, type: string, versions: 3+, nullable: 3+, about: "Fixed ID of a static member; null for a dynamic one."}
        - {name: ErrorCode, type: int16, versions: 3+, about: "Outcome of the operation; 0 means success."}
