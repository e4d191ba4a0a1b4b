# SPDX-License-Identifier: Apache-2.0
api: DeleteRecords
key: 21
about: "Deletes all records before a given offset in each partition."
listeners: [broker]
needs: [Delete Topic]
routing: partition
request:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: Topics, type: "[]DeleteRecordsTopic", versions: 0+, about: "Topics, each with its own data."}
    - DeleteRecordsTopic:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]DeleteRecordsPartition", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - DeleteRecordsPartition:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: Offset, type: int64, versions: 0+, about: "Offset before which to delete; -1 for the high watermark."}
    - {name: TimeoutMs, type: int32, versions: 0+, about: "Longest time in ms to wait for the operation to finish."}
response:
  versions: 0-2
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Topics, type: "[]DeleteRecordsTopicResult", versions: 0+, about: "Topics, each with its own data."}
    - DeleteRecordsTopicResult:
        - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
        - {name: Partitions, type: "[]DeleteRecordsPartitionResult", versions: 0+, about: "Partitions of the topic, each with its own data."}
        - DeleteRecordsPartitionResult:
            - {name: PartitionIndex, type: int32, versions: 0+, about: "Zero-based number of the partition."}
            - {name: LowWatermark, type: int64, versions: 0+, about: "First offset left after the deletion; -1 if it failed."}
            - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
