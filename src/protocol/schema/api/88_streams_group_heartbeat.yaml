# SPDX-License-Identifier: Apache-2.0
api: StreamsGroupHeartbeat
key: 88
about: "Joins, keeps alive or leaves a streams group and delivers the member's tasks."
listeners: [broker]
needs: [Read Group, Describe Topic]
routing: group
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: MemberEpoch, type: int32, versions: 0+, about: "Epoch of the member; 0 to join, -1 to leave, -2 for a static member's pause."}
    - {name: EndpointInformationEpoch, type: int32, versions: 0+, about: "Version of the endpoint information, used to send it only when it changes."}
    - {name: InstanceId, type: string, versions: 0+, nullable: 0+, default: null, about: "Fixed ID of a static member; null for a dynamic or unchanged one."}
    - {name: RackId, type: string, versions: 0+, nullable: 0+, default: null, about: "Rack of the client; null or empty if not set."}
    - {name: RebalanceTimeoutMs, type: int32, versions: 0+, default: -1, about: "Time in ms the member may take to complete a rebalance; -1 if unset or unchanged."}
    - {name: Topology, type: Topology, versions: 0+, nullable: 0+, default: null, about: "Topology of the application; null except when joining."}
    - Topology:
        - {name: Epoch, type: int32, versions: 0+, about: "Epoch of the topology."}
        - {name: Subtopologies, type: "[]Subtopology", versions: 0+, about: "Independent parts of the topology."}
        - Subtopology:
            - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
            - {name: SourceTopics, type: "[]string", versions: 0+, about: "Topics the part reads from; in a copartition group, positions in that list."}
            - {name: SourceTopicRegex, type: "[]string", versions: 0+, about: "Source topic expressions; in a copartition group, positions in that list."}
            - {name: StateChangelogTopics, type: "[]TopicInfo", versions: 0+, about: "Changelog topics that back the subtopology's state stores."}
            - TopicInfo:
                - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
                - {name: Partitions, type: int32, versions: 0+, about: "Task partition numbers, or the topic's partition count."}
                - {name: ReplicationFactor, type: int16, versions: 0+, about: "Number of replicas per partition; 0 for the default."}
                - {name: TopicConfigs, type: "[]KeyValue", versions: 0+, about: "Configuration entries the topic needs."}
                - KeyValue:
                    - {name: Key, type: string, versions: 0+, about: "Name of the client tag or configuration entry."}
                    - {name: Value, type: string, versions: 0+, about: "Value of the client tag or configuration entry."}
            - {name: RepartitionSinkTopics, type: "[]string", versions: 0+, about: "Internal repartition topics the subtopology writes to."}
            - {name: RepartitionSourceTopics, type: "[]TopicInfo", versions: 0+, about: "Repartition topics read from; in a copartition group, positions in that list."}
            - {name: CopartitionGroups, type: "[]CopartitionGroup", versions: 0+, about: "Sets of source topics that must have equal partition counts."}
            - CopartitionGroup:
                - {name: SourceTopics, type: "[]int16", versions: 0+, about: "Topics the part reads from; in a copartition group, positions in that list."}
                - {name: SourceTopicRegex, type: "[]int16", versions: 0+, about: "Source topic expressions; in a copartition group, positions in that list."}
                - {name: RepartitionSourceTopics, type: "[]int16", versions: 0+, about: "Repartition topics read from; in a copartition group, positions in that list."}
    - {name: ActiveTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Active tasks the member holds now; null if unchanged."}
    - TaskIds:
        - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
        - {name: Partitions, type: "[]int32", versions: 0+, about: "Task partition numbers, or the topic's partition count."}
    - {name: StandbyTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Standby tasks the member holds now; null if unchanged."}
    - {name: WarmupTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Warm-up tasks the member holds now; null if unchanged."}
    - {name: ProcessId, type: string, versions: 0+, nullable: 0+, default: null, about: "ID of the process that hosts the client; null if unchanged."}
    - {name: UserEndpoint, type: Endpoint, versions: 0+, nullable: 0+, default: null, about: "Host and port at which the application answers queries; null if unset or unchanged."}
    - Endpoint:
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
    - {name: ClientTags, type: "[]KeyValue", versions: 0+, nullable: 0+, default: null, about: "Labels of the client, used to spread standby tasks; null if unchanged."}
    - {name: TaskOffsets, type: "[]TaskOffset", versions: 0+, nullable: 0+, default: null, about: "Offset each task's state is restored to; null if not reported now."}
    - TaskOffset:
        - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
        - {name: Partition, type: int32, versions: 0+, about: "Partition number of the task."}
        - {name: Offset, type: int64, versions: 0+, about: "Changelog offset of the task."}
    - {name: TaskEndOffsets, type: "[]TaskOffset", versions: 0+, nullable: 0+, default: null, about: "End offset of each task's changelog; null if not reported now."}
    - {name: ShutdownApplication, type: bool, versions: 0+, about: "Whether to make all instances of the application stop."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: MemberEpoch, type: int32, versions: 0+, about: "Current epoch of the member."}
    - {name: HeartbeatIntervalMs, type: int32, versions: 0+, about: "Time in ms the member should leave between heartbeats."}
    - {name: AcceptableRecoveryLagLegacy, type: int32, versions: 0, about: "Lag, in offsets, below which a task counts as caught up; always 0."}
    - {name: TaskOffsetIntervalMs, type: int32, versions: 0+, about: "Time in ms the member should leave between reports of task offsets."}
    - {name: AcceptableRecoveryLag, type: int64, versions: 1+, default: -1, ignorable: true, about: "Lag, in offsets, below which a task counts as caught up; -1 on errors."}
    - {name: Status, type: "[]Status", versions: 0+, nullable: 0+, about: "Conditions the member should know of; null or empty if none."}
    - Status:
        - {name: StatusCode, type: int8, versions: 0+, about: "Code of the condition."}
        - {name: StatusDetail, type: string, versions: 0+, about: "Text explaining the condition."}
    - {name: ActiveTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Active tasks the member should hold; null if unchanged."}
    - TaskIds:
        - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
        - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
    - {name: StandbyTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Standby tasks the member should hold; null if unchanged."}
    - {name: WarmupTasks, type: "[]TaskIds", versions: 0+, nullable: 0+, default: null, about: "Warm-up tasks the member should hold; null if unchanged."}
    - {name: TopologyDescriptionRequired, type: bool, versions: 1+, about: "Whether the member should send the description of its topology."}
    - {name: EndpointInformationEpoch, type: int32, versions: 0+, about: "Version of the endpoint information, used to send it only when it changes."}
    - {name: PartitionsByUserEndpoint, type: "[]EndpointToPartitions", versions: 0+, nullable: 0+, default: null, about: "Partitions found at each member's endpoint; null if unchanged."}
    - EndpointToPartitions:
        - {name: UserEndpoint, type: Endpoint, versions: 0+, about: "Host and port at which the member answers queries."}
        - Endpoint:
            - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
            - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
        - {name: ActivePartitions, type: "[]TopicPartition", versions: 0+, about: "Partitions of the active tasks running at this endpoint."}
        - TopicPartition:
            - {name: Topic, type: string, versions: 0+, about: "Name of the topic."}
            - {name: Partitions, type: "[]int32", versions: 0+, about: "Numbers of the partitions."}
        - {name: StandbyPartitions, type: "[]TopicPartition", versions: 0+, about: "Partitions of the standby tasks kept at this endpoint."}
