# SPDX-License-Identifier: Apache-2.0
api: AlterPartition
key: 56
about: "Lets a partition leader ask the controller to change the in-sync replicas."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
handler: controller
request:
  versions: 2-3
  flexible: 2+
  fields:
    - {name: BrokerId, type: int32, versions: 2+, about: "ID of the leader that sends the request, or of a replica in the ISR."}
    - {name: BrokerEpoch, type: int64, versions: 2+, default: -1, about: "Epoch of that broker's registration; -1 if unknown."}
    - {name: Topics, type: "[]TopicData", versions: 2+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicId, type: uuid, versions: 2+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: LeaderEpoch, type: int32, versions: 2+, about: "Leader epoch under which the change is asked for."}
            - {name: NewIsr, type: "[]int32", versions: 2, about: "Wanted in-sync replicas, by broker ID."}
            - {name: NewIsrWithEpochs, type: "[]BrokerState", versions: 3+, about: "Wanted in-sync replicas, by broker ID and broker epoch."}
            - BrokerState:
                - {name: BrokerId, type: int32, versions: 3+, about: "ID of the leader that sends the request, or of a replica in the ISR."}
                - {name: BrokerEpoch, type: int64, versions: 3+, default: -1, about: "Epoch of that broker's registration; -1 if unknown."}
            - {name: LeaderRecoveryState, type: int8, versions: 2+, about: "State of the leader after an unclean election: 0 recovered, 1 recovering."}
            - {name: PartitionEpoch, type: int32, versions: 2+, about: "Partition epoch the change is based on."}
response:
  versions: 2-3
  flexible: 2+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 2+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 2+, about: "Outcome of the operation; 0 means success."}
    - {name: Topics, type: "[]TopicData", versions: 2+, about: "Topics, each with its own data."}
    - TopicData:
        - {name: TopicId, type: uuid, versions: 2+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: Partitions, type: "[]PartitionData", versions: 2+, about: "Partitions of the topic, each with its own data."}
        - PartitionData:
            - {name: PartitionIndex, type: int32, versions: 2+, about: "Zero-based number of the partition."}
            - {name: ErrorCode, type: int16, versions: 2+, about: "Outcome of the operation; 0 means success."}
            - {name: LeaderId, type: int32, versions: 2+, about: "Broker ID of the partition leader."}
            - {name: LeaderEpoch, type: int32, versions: 2+, about: "Epoch of the partition leader, raised by each election; -1 if unknown."}
            - {name: Isr, type: "[]int32", versions: 2+, about: "Brokers whose replicas are in sync with the leader."}
            - {name: LeaderRecoveryState, type: int8, versions: 2+, ignorable: true, about: "State of the leader after an unclean election: 0 recovered, 1 recovering."}
            - {name: PartitionEpoch, type: int32, versions: 2+, about: "Epoch of the partition, raised by every change to it; -1 if not set."}
