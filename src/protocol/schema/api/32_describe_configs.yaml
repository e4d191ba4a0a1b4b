# SPDX-License-Identifier: Apache-2.0
api: DescribeConfigs
key: 32
about: "Reads the configuration values of resources."
listeners: [broker, controller]
needs: [DescribeConfigs Topic, DescribeConfigs Group, DescribeConfigs Cluster]
routing: connection
request:
  versions: 1-4
  flexible: 4+
  fields:
    - {name: Resources, type: "[]DescribeConfigsResource", versions: 1+, about: "Resources, each with its own data."}
    - DescribeConfigsResource:
        - {name: ResourceType, type: int8, versions: 1+, about: "Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group."}
        - {name: ResourceName, type: string, versions: 1+, about: "Name of the resource."}
        - {name: ConfigurationKeys, type: "[]string", versions: 1+, nullable: 1+, about: "Names of the configuration entries to read; null for all."}
    - {name: IncludeSynonyms, type: bool, versions: 1+, about: "Whether to return the other sources each value could come from."}
    - {name: IncludeDocumentation, type: bool, versions: 3+, about: "Whether to return the help text of each entry."}
response:
  versions: 1-4
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]DescribeConfigsResult", versions: 1+, about: "Configuration of each resource."}
    - DescribeConfigsResult:
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 1+, nullable: 1+, about: "Text explaining the failure; null if there was none."}
        - {name: ResourceType, type: int8, versions: 1+, about: "Resource type: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group."}
        - {name: ResourceName, type: string, versions: 1+, about: "Name of the resource."}
        - {name: Configs, type: "[]DescribeConfigsResourceResult", versions: 1+, about: "Configuration entries of the resource."}
        - DescribeConfigsResourceResult:
            - {name: Name, type: string, versions: 1+, about: "Name of the configuration entry."}
            - {name: Value, type: string, versions: 1+, nullable: 1+, about: "Value of the configuration entry; null if unset or secret."}
            - {name: ReadOnly, type: bool, versions: 1+, about: "Whether the value cannot be changed at run time."}
            - {name: ConfigSource, type: int8, versions: 1+, default: -1, ignorable: true, about: "Where the value comes from, such as 1 for the topic or 5 for the default."}
            - {name: IsSensitive, type: bool, versions: 1+, about: "Whether the value is secret, and so left out of answers."}
            - {name: Synonyms, type: "[]DescribeConfigsSynonym", versions: 1+, ignorable: true, about: "Other sources of the value, highest precedence first."}
            - DescribeConfigsSynonym:
                - {name: Name, type: string, versions: 1+, about: "Name of the configuration entry."}
                - {name: Value, type: string, versions: 1+, nullable: 1+, about: "Value of the configuration entry; null if unset or secret."}
                - {name: Source, type: int8, versions: 1+, about: "Where the value comes from, as in ConfigSource."}
            - {name: ConfigType, type: int8, versions: 3+, ignorable: true, about: "Data type of the value, such as 1 boolean, 2 string or 3 int; 0 if unknown."}
            - {name: Documentation, type: string, versions: 3+, nullable: 3+, ignorable: true, about: "Help text of the configuration entry; null if not asked for."}
