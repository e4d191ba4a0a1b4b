# SPDX-License-Identifier: Apache-2.0
api: DescribeClientQuotas
key: 48
about: "Lists the client quotas that match a filter."
listeners: [broker]
needs: [DescribeConfigs Cluster]
routing: connection
authorization: custom
request:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: Components, type: "[]ComponentData", versions: 0+, about: "Conditions on the parts of an entity; all must hold."}
    - ComponentData:
        - {name: EntityType, type: string, versions: 0+, about: "Type of the entity part, such as user, client-id or ip."}
        - {name: MatchType, type: int8, versions: 0+, about: "How to match the name: 0 exact, 1 default entity, 2 any named or default."}
        - {name: Match, type: string, versions: 0+, nullable: 0+, about: "Entity name to match; null if the match type needs none."}
    - {name: Strict, type: bool, versions: 0+, about: "Whether to leave out entities that have parts not named in the filter."}
response:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: Entries, type: "[]EntryData", versions: 0+, nullable: 0+, about: "Entities that matched, each with its quotas; null on failure."}
    - EntryData:
        - {name: Entity, type: "[]EntityData", versions: 0+, about: "Parts that together identify the client entity."}
        - EntityData:
            - {name: EntityType, type: string, versions: 0+, about: "Type of the entity part, such as user, client-id or ip."}
            - {name: EntityName, type: string, versions: 0+, nullable: 0+, about: "Name within the entity type; null for the default entity."}
        - {name: Values, type: "[]ValueData", versions: 0+, about: "Quotas of the entity."}
        - ValueData:
            - {name: Key, type: string, versions: 0+, about: "Name of the quota."}
            - {name: Value, type: float64, versions: 0+, about: "Limit of the quota."}
