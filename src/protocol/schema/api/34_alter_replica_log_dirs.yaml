# SPDX-License-Identifier: Apache-2.0
api: AlterReplicaLogDirs
key: 34
about: "Moves replicas on a broker to other log directories."
listeners: [broker]
needs: [Alter Cluster]
routing: partition
request:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: Dirs, type: "[]AlterReplicaLogDir", versions: 1+, about: "Target log directories, each with the replicas to move there."}
    - AlterReplicaLogDir:
        - {name: Path, type: string, versions: 1+, about: "Absolute path of the target log directory."}
        - {name: Topics, type: "[]AlterReplicaLogDirTopic", versions: 1+, about: "Topics whose replicas move to this directory."}
        - AlterReplicaLogDirTopic:
            - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
            - {name: Partitions, type: "[]int32", versions: 1+, about: "Numbers of the partitions."}
response:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]AlterReplicaLogDirTopicResult", versions: 1+, about: "Outcome for each topic."}
    - AlterReplicaLogDirTopicResult:
        - {name: TopicName, type: string, versions: 1+, about: "Name of the topic."}
        - {name: Partitions, type: "[]AlterReplicaLogDirPartitionResult", versions: 1+, about: "Partitions of the topic, each with its own data."}
        - AlterReplicaLogDirPartitionResult:
            - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
