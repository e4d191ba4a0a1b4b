# SPDX-License-Identifier: Apache-2.0
api: CreateTopics
key: 19
about: "Creates topics."
listeners: [broker, controller]
forwarded: true
needs: [Create Topic]  # on the cluster it holds for all topics
routing: connection
handler: controller
request:
  versions: 2-7
  flexible: 5+
  fields:
    - {name: Topics, type: "[]CreatableTopic", versions: 2+, about: "Topics to create."}
    - CreatableTopic:
        - {name: Name, type: string, versions: 2+, about: "Name of the topic or the configuration entry."}
        - {name: NumPartitions, type: int32, versions: 2+, about: "Number of partitions; -1 for the default or when assignments are given."}
        - {name: ReplicationFactor, type: int16, versions: 2+, about: "Number of replicas; -1 for the default or when assignments are given."}
        - {name: Assignments, type: "[]CreatableReplicaAssignment", versions: 2+, about: "Brokers for each partition; empty lets the controller choose."}
        - CreatableReplicaAssignment:
            - {name: PartitionIndex, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: BrokerIds, type: "[]int32", versions: 2+, about: "Brokers to hold the partition's replicas, preferred leader first."}
        - {name: Configs, type: "[]CreatableTopicConfig", versions: 2+, about: "Configuration entries that differ from the defaults."}
        - CreatableTopicConfig:
            - {name: Name, type: string, versions: 2+, about: "Name of the topic or the configuration entry."}
            - {name: Value, type: string, versions: 2+, nullable: 2+, about: "Value of the configuration entry; null for none."}
    - {name: TimeoutMs, type: int32, versions: 2+, default: 60000, about: "Longest time in ms to wait for the operation to finish."}
    - {name: ValidateOnly, type: bool, versions: 2+, about: "True to check the topics without creating them."}
response:
  versions: 2-7
  flexible: 5+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 2+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]CreatableTopicResult", versions: 2+, from: Topics, about: "Outcome for each topic."}
    - CreatableTopicResult:
        - {name: Name, type: string, versions: 2+, from: Name, about: "Name of the topic or the configuration entry."}
        - {name: TopicId, type: uuid, versions: 7+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: ErrorCode, type: int16, versions: 2+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 2+, nullable: 2+, ignorable: true, about: "Text explaining the failure; null if there was none."}
        - {name: TopicConfigErrorCode, type: int16, versions: 5+, tag: 0, ignorable: true, about: "Reason the configuration is not returned; 0 if it is."}
        - {name: NumPartitions, type: int32, versions: 5+, default: -1, ignorable: true, about: "Number of partitions of the new topic; -1 if unknown."}
        - {name: ReplicationFactor, type: int16, versions: 5+, default: -1, ignorable: true, about: "Number of replicas per partition; -1 if unknown."}
        - {name: Configs, type: "[]CreatableTopicConfigs", versions: 5+, nullable: 5+, ignorable: true, about: "Configuration of the new topic; null if not allowed or failed."}
        - CreatableTopicConfigs:
            - {name: Name, type: string, versions: 5+, about: "Name of the topic or the configuration entry."}
            - {name: Value, type: string, versions: 5+, nullable: 5+, about: "Value of the configuration entry; null if unset or secret."}
            - {name: ReadOnly, type: bool, versions: 5+, about: "Whether the value cannot be changed at run time."}
            - {name: ConfigSource, type: int8, versions: 5+, default: -1, ignorable: true, about: "Where the value comes from, such as 1 for the topic or 5 for the default."}
            - {name: IsSensitive, type: bool, versions: 5+, about: "Whether the value is secret, and so left out of answers."}
