# SPDX-License-Identifier: Apache-2.0
api: CreateAcls
key: 30
about: "Creates access control entries."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
request:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: Creations, type: "[]AclCreation", versions: 1+, about: "Access control entries to create."}
    - AclCreation:
        - {name: ResourceType, type: int8, versions: 1+, about: "Resource type: 2 topic, 3 group, 4 cluster, 5 transactional ID, 6 token, 7 user."}
        - {name: ResourceName, type: string, versions: 1+, about: "Name of the resource."}
        - {name: ResourcePatternType, type: int8, versions: 1+, default: 3, about: "How the resource name is read: 3 literal, 4 prefix."}
        - {name: Principal, type: string, versions: 1+, about: "Principal the entry applies to, as type and name joined by a colon."}
        - {name: Host, type: string, versions: 1+, about: "Client host the entry applies to; * for any."}
        - {name: Operation, type: int8, versions: 1+, about: "Code of the operation, such as 2 all, 3 read or 4 write."}
        - {name: PermissionType, type: int8, versions: 1+, about: "Effect of the entry: 2 deny, 3 allow."}
response:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]AclCreationResult", versions: 1+, from: Creations, about: "Outcome for each entry, in request order."}
    - AclCreationResult:
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, about: "Text explaining the failure; null if there was none."}
