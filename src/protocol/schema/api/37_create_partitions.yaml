# SPDX-License-Identifier: Apache-2.0
api: CreatePartitions
key: 37
about: "Raises the number of partitions of topics."
listeners: [broker, controller]
forwarded: true
needs: [Alter Topic]
routing: connection
handler: controller
request:
  versions: 0-3
  flexible: 2+
  fields:
    - {name: Topics, type: "[]CreatePartitionsTopic", versions: 0+, about: "Topics to grow."}
    - CreatePartitionsTopic:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Count, type: int32, versions: 0+, about: "Total number of partitions the topic is to have."}
        - {name: Assignments, type: "[]CreatePartitionsAssignment", versions: 0+, nullable: 0+, about: "Brokers for each new partition; null lets the controller choose."}
        - CreatePartitionsAssignment:
            - {name: BrokerIds, type: "[]int32", versions: 0+, about: "Brokers to hold the partition's replicas, preferred leader first."}
    - {name: TimeoutMs, type: int32, versions: 0+, about: "Longest time in ms to wait for the operation to finish."}
    - {name: ValidateOnly, type: bool, versions: 0+, about: "True to check the request without carrying it out."}
response:
  versions: 0-3
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]CreatePartitionsTopicResult", versions: 0+, from: Topics, about: "Outcome for each topic."}
    - CreatePartitionsTopicResult:
        - {name: Name, type: string, versions: 0+, from: Name, about: "Name of the topic."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
