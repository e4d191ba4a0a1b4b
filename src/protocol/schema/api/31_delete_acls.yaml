# SPDX-License-Identifier: Apache-2.0
api: DeleteAcls
key: 31
about: "Deletes the access control entries that match given filters."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
request:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: Filters, type: "[]DeleteAclsFilter", versions: 1+, about: "Filters that select the entries to delete."}
    - DeleteAclsFilter:
        - {name: ResourceTypeFilter, type: int8, versions: 1+, about: "Resource type to match: 1 any, 2 topic, 3 group, 4 cluster and so on."}
        - {name: ResourceNameFilter, type: string, versions: 1+, nullable: 1+, about: "Resource name to match; null matches any."}
        - {name: PatternTypeFilter, type: int8, versions: 1+, default: 3, about: "Pattern type to match: 1 any, 2 any that applies, 3 literal, 4 prefix."}
        - {name: PrincipalFilter, type: string, versions: 1+, nullable: 1+, about: "Principal to match; null matches any."}
        - {name: HostFilter, type: string, versions: 1+, nullable: 1+, about: "Client host to match; null matches any."}
        - {name: Operation, type: int8, versions: 1+, about: "Operation to match, such as 1 any, 2 all, 3 read or 4 write."}
        - {name: PermissionType, type: int8, versions: 1+, about: "Permission to match: 1 any, 2 deny, 3 allow."}
response:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: FilterResults, type: "[]DeleteAclsFilterResult", versions: 1+, from: Filters, about: "Result of each filter, in request order."}
    - DeleteAclsFilterResult:
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, about: "Text explaining the failure; null if there was none."}
        - {name: MatchingAcls, type: "[]DeleteAclsMatchingAcl", versions: 1+, about: "Access control entries that matched the filter."}
        - DeleteAclsMatchingAcl:
            - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
            - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, about: "Text explaining the failure; null if there was none."}
            - {name: ResourceType, type: int8, versions: 1+, about: "Resource type: 2 topic, 3 group, 4 cluster, 5 transactional ID, 6 token, 7 user."}
            - {name: ResourceName, type: string, versions: 1+, about: "Name of the resource."}
            - {name: PatternType, type: int8, versions: 1+, default: 3, about: "How the resource name is read: 3 literal, 4 prefix."}
            - {name: Principal, type: string, versions: 1+, about: "Principal the entry applies to, as type and name joined by a colon."}
            - {name: Host, type: string, versions: 1+, about: "Client host the entry applies to; * for any."}
            - {name: Operation, type: int8, versions: 1+, about: "Code of the operation, such as 1 any, 2 all, 3 read or 4 write."}
            - {name: PermissionType, type: int8, versions: 1+, about: "Permission of the entry: 1 any, 2 deny, 3 allow."}
