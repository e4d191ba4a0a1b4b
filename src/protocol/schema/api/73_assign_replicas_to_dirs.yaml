# SPDX-License-Identifier: Apache-2.0
api: AssignReplicasToDirs
key: 73
about: "Lets a broker report to the controller which log directory holds each replica."
listeners: [controller]
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: BrokerId, type: int32, versions: 0+, about: "ID of the broker."}
    - {name: BrokerEpoch, type: int64, versions: 0+, default: -1, about: "Epoch of the broker's registration; -1 if unknown."}
    - {name: Directories, type: "[]DirectoryData", versions: 0+, about: "Log directories, each with the replicas it holds."}
    - DirectoryData:
        - {name: Id, type: uuid, versions: 0+, about: "ID of the log directory."}
        - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
        - TopicData:
            - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
            - PartitionData:
                - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: Directories, type: "[]DirectoryData", versions: 0+, about: "Log directories, each with the outcome per replica."}
    - DirectoryData:
        - {name: Id, type: uuid, versions: 0+, about: "ID of the log directory."}
        - {name: Topics, type: "[]TopicData", versions: 0+, about: "Topics, each with its own data."}
        - TopicData:
            - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
            - {name: Partitions, type: "[]PartitionData", versions: 0+, about: "Partitions of the topic, each with its own data."}
            - PartitionData:
                - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
                - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
