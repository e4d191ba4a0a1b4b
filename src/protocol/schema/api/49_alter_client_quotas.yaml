# SPDX-License-Identifier: Apache-2.0
api: AlterClientQuotas
key: 49
about: "Sets or removes client quotas."
listeners: [broker, controller]
forwarded: true
needs: [AlterConfigs Cluster]
routing: connection
handler: controller
request:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: Entries, type: "[]EntryData", versions: 0+, about: "Client entities, each with the quotas to change."}
    - EntryData:
        - {name: Entity, type: "[]EntityData", versions: 0+, about: "Parts that together identify the client entity."}
        - EntityData:
            - {name: EntityType, type: string, versions: 0+, about: "Type of the entity part, such as user, client-id or ip."}
            - {name: EntityName, type: string, versions: 0+, nullable: 0+, about: "Name within the entity type; null for the default entity."}
        - {name: Ops, type: "[]OpData", versions: 0+, about: "Quota changes for this entity."}
        - OpData:
            - {name: Key, type: string, versions: 0+, about: "Name of the quota."}
            - {name: Value, type: float64, versions: 0+, about: "Limit of the quota; ignored on removal."}
            - {name: Remove, type: bool, versions: 0+, about: "True to remove the quota, false to set it."}
    - {name: ValidateOnly, type: bool, versions: 0+, about: "True to check the request without carrying it out."}
response:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Entries, type: "[]EntryData", versions: 0+, from: Entries, about: "Client entities, each with the outcome."}
    - EntryData:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
        - {name: Entity, type: "[]EntityData", versions: 0+, from: Entity, about: "Parts that together identify the client entity."}
        - EntityData:
            - {name: EntityType, type: string, versions: 0+, from: EntityType, about: "Type of the entity part, such as user, client-id or ip."}
            - {name: EntityName, type: string, versions: 0+, nullable: 0+, from: EntityName, about: "Name within the entity type; null for the default entity."}
