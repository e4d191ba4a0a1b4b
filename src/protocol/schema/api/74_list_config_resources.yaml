# SPDX-License-Identifier: Apache-2.0
api: ListConfigResources
key: 74
about: "Lists the resources that have configurations of given types."
listeners: [broker]
needs: [DescribeConfigs Cluster]
routing: connection
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ResourceTypes, type: "[]int8", versions: 1+, about: "Resource types to list; empty for all supported types."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ConfigResources, type: "[]ConfigResource", versions: 0+, about: "Resources that have configurations."}
    - ConfigResource:
        - {name: ResourceName, type: string, versions: 0+, about: "Name of the resource."}
        - {name: ResourceType, type: int8, versions: 1+, default: 16, ignorable: true, about: "Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group."}
