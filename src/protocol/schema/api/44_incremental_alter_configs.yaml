# SPDX-License-Identifier: Apache-2.0
api: IncrementalAlterConfigs
key: 44
about: "Changes individual configuration values of resources and keeps the others."
listeners: [broker, controller]
forwarded: true
needs: [AlterConfigs Topic, AlterConfigs Group, AlterConfigs Cluster]
routing: connection
request:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: Resources, type: "[]AlterConfigsResource", versions: 0+, about: "Resources, each with its own data."}
    - AlterConfigsResource:
        - {name: ResourceType, type: int8, versions: 0+, about: "Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group."}
        - {name: ResourceName, type: string, versions: 0+, about: "Name of the resource."}
        - {name: Configs, type: "[]AlterableConfig", versions: 0+, about: "Changes to configuration entries."}
        - AlterableConfig:
            - {name: Name, type: string, versions: 0+, about: "Name of the configuration entry."}
            - {name: ConfigOperation, type: int8, versions: 0+, about: "Kind of change: 0 set, 1 delete, 2 append, 3 subtract."}
            - {name: Value, type: string, versions: 0+, nullable: 0+, about: "Value to set, append or subtract; null for a deletion."}
    - {name: ValidateOnly, type: bool, versions: 0+, about: "True to check the request without carrying it out."}
response:
  versions: 0-1
  flexible: 1+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Responses, type: "[]AlterConfigsResourceResponse", versions: 0+, from: Resources, about: "Results, one per resource."}
    - AlterConfigsResourceResponse:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
        - {name: ResourceType, type: int8, versions: 0+, from: ResourceType, about: "Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group."}
        - {name: ResourceName, type: string, versions: 0+, from: ResourceName, about: "Name of the resource."}
