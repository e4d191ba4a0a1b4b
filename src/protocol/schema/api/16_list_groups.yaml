# SPDX-License-Identifier: Apache-2.0
api: ListGroups
key: 16
about: "Lists the groups a broker coordinates."
listeners: [broker]
needs: [Describe Group]  # Describe on the cluster shows all
routing: all
request:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: StatesFilter, type: "[]string", versions: 4+, about: "Return only groups in these states; empty for all."}
    - {name: TypesFilter, type: "[]string", versions: 5+, about: "Return only groups of these types; empty for all."}
response:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Groups, type: "[]ListedGroup", versions: 0+, about: "Groups found on this broker."}
    - ListedGroup:
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: ProtocolType, type: string, versions: 0+, about: "Class of group protocol, such as consumer; empty for a simple group."}
        - {name: GroupState, type: string, versions: 4+, ignorable: true, about: "State of the group, by name."}
        - {name: GroupType, type: string, versions: 5+, ignorable: true, about: "Type of the group, by name, such as classic, consumer, share or streams."}
