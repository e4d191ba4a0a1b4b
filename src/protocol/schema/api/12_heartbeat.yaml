# SPDX-License-Identifier: Apache-2.0
api: Heartbeat
key: 12
about: "Keeps a classic group member alive and tells it when a rebalance is due."
listeners: [broker]
needs: [Read Group]
routing: group
request:
  versions: 0-4
  flexible: 4+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: GenerationId, type: int32, versions: 0+, about: "Generation of the group that the member belongs to; -1 if none."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: GroupInstanceId, type: string, versions: 3+, nullable: 3+, default: null, about: "Fixed ID of a static member; null for a dynamic one."}
response:
  versions: 0-4
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
