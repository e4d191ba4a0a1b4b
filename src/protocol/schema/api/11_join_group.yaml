# SPDX-License-Identifier: Apache-2.0
# Versions 0 and 1 stay for librdkafka with Kerberos (apache/kafka#20116).
api: JoinGroup
key: 11
about: "Joins a classic group and waits for the rebalance to gather all members."
listeners: [broker]
needs: [Read Group]
routing: group
request:
  versions: 0-9
  flexible: 6+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: SessionTimeoutMs, type: int32, versions: 0+, about: "Time in ms without a heartbeat after which the member is dropped."}
    - {name: RebalanceTimeoutMs, type: int32, versions: 1+, default: -1, ignorable: true, about: "Time in ms the member may take to rejoin in a rebalance; -1 if not set."}
    - {name: MemberId, type: string, versions: 0+, about: "ID the coordinator gave the member; empty on the first join."}
    - {name: GroupInstanceId, type: string, versions: 5+, nullable: 5+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
    - {name: ProtocolType, type: string, versions: 0+, about: "Class of protocol the member uses, such as consumer or connect."}
    - {name: Protocols, type: "[]JoinGroupRequestProtocol", versions: 0+, about: "Protocols the member supports, best first."}
    - JoinGroupRequestProtocol:
        - {name: Name, type: string, versions: 0+, about: "Name of the protocol."}
        - {name: Metadata, type: bytes, versions: 0+, about: "Subscription under this protocol, as opaque bytes."}
    - {name: Reason, type: string, versions: 8+, nullable: 8+, default: null, ignorable: true, about: "Free text giving the reason for joining; null if not stated."}
response:
  versions: 0-9
  flexible: 6+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 2+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: GenerationId, type: int32, versions: 0+, default: -1, about: "Generation of the group that the member belongs to; -1 if none."}
    - {name: ProtocolType, type: string, versions: 7+, nullable: 7+, default: null, ignorable: true, about: "Class of group protocol, such as consumer or connect."}
    - {name: ProtocolName, type: string, versions: 0+, nullable: 7+, about: "Name of the protocol the group has chosen; null if none."}
    - {name: Leader, type: string, versions: 0+, about: "Member ID of the group leader."}
    - {name: SkipAssignment, type: bool, versions: 9+, about: "Whether the leader must leave the assignment as it is."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: Members, type: "[]JoinGroupResponseMember", versions: 0+, about: "Members and their metadata; empty unless sent to the leader."}
    - JoinGroupResponseMember:
        - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
        - {name: GroupInstanceId, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Fixed ID of a static member; null for a dynamic one."}
        - {name: Metadata, type: bytes, versions: 0+, about: "Subscription of the member under the chosen protocol."}
