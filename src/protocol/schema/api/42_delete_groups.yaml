# SPDX-License-Identifier: Apache-2.0
api: DeleteGroups
key: 42
about: "Deletes groups together with their committed offsets."
listeners: [broker]
needs: [Delete Group]
routing: group
request:
  versions: 0-3
  flexible: 2+
  fields:
    - {name: GroupsNames, type: "[]string", versions: 0+, about: "IDs of the groups to delete."}
response:
  versions: 0-3
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]DeletableGroupResult", versions: 0+, about: "Outcome for each group."}
    - DeletableGroupResult:
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 3+, nullable: 3+, default: null, ignorable: true, about: "Text explaining the failure; null if there was none."}
