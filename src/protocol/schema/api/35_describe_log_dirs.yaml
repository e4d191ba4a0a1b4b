# SPDX-License-Identifier: Apache-2.0
api: DescribeLogDirs
key: 35
about: "Reports the log directories of a broker and the replicas and space in them."
listeners: [broker]
needs: [Describe Cluster]
routing: all
request:
  versions: 1-5
  flexible: 2+
  fields:
    - {name: Topics, type: "[]DescribableLogDirTopic", versions: 1+, nullable: 1+, about: "Topics to report on; null for all."}
    - DescribableLogDirTopic:
        - {name: Topic, type: string, versions: 1+, about: "Name of the topic."}
        - {name: Partitions, type: "[]int32", versions: 1+, about: "Numbers of the partitions."}
response:
  versions: 1-5
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 3+, ignorable: true, about: "Outcome of the operation; 0 means success."}
    - {name: Results, type: "[]DescribeLogDirsResult", versions: 1+, about: "Log directories of the broker."}
    - DescribeLogDirsResult:
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: LogDir, type: string, versions: 1+, about: "Absolute path of the log directory."}
        - {name: Topics, type: "[]DescribeLogDirsTopic", versions: 1+, about: "Topics with replicas in this directory."}
        - DescribeLogDirsTopic:
            - {name: Name, type: string, versions: 1+, about: "Name of the topic."}
            - {name: Partitions, type: "[]DescribeLogDirsPartition", versions: 1+, about: "Partitions of the topic, each with its own data."}
            - DescribeLogDirsPartition:
                - {name: PartitionIndex, type: int32, versions: 1+, about: "Zero-based number of the partition."}
                - {name: PartitionSize, type: int64, versions: 1+, about: "Total size in bytes of the replica's log segments."}
                - {name: OffsetLag, type: int64, versions: 1+, about: "Number of offsets by which this replica is behind."}
                - {name: IsFutureKey, type: bool, versions: 1+, about: "Whether this is a copy being moved here to replace the current replica."}
        - {name: TotalBytes, type: int64, versions: 4+, default: -1, ignorable: true, about: "Size in bytes of the volume that holds the directory; -1 if unknown."}
        - {name: UsableBytes, type: int64, versions: 4+, default: -1, ignorable: true, about: "Free bytes on the volume that holds the directory; -1 if unknown."}
        - {name: IsCordoned, type: bool, versions: 5+, ignorable: true, about: "Whether the log directory takes no new replicas."}
