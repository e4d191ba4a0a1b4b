# SPDX-License-Identifier: Apache-2.0
api: StreamsGroupDescribe
key: 89
about: "Describes streams groups, their topology and their members."
listeners: [broker]
needs: [Describe Group]
routing: group
request:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: GroupIds, type: "[]string", versions: 0+, about: "IDs of the groups to describe."}
    - {name: IncludeAuthorizedOperations, type: bool, versions: 0+, about: "Whether to report the operations the caller may perform on each group."}
    - {name: IncludeTopologyDescription, type: bool, versions: 1+, about: "Whether to add the stored description of each group's topology."}
response:
  versions: 0-1
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Groups, type: "[]DescribedGroup", versions: 0+, about: "Descriptions of the requested groups."}
    - DescribedGroup:
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
        - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
        - {name: GroupState, type: string, versions: 0+, about: "State of the group, by name."}
        - {name: GroupEpoch, type: int32, versions: 0+, about: "Current epoch of the group."}
        - {name: AssignmentEpoch, type: int32, versions: 0+, about: "Group epoch for which the target assignment was computed."}
        - {name: Topology, type: Topology, versions: 0+, nullable: 0+, default: null, about: "Processing topology of the group; null if not sent or not known."}
        - Topology:
            - {name: Epoch, type: int32, versions: 0+, about: "Epoch of the topology."}
            - {name: Subtopologies, type: "[]Subtopology", versions: 0+, nullable: 0+, default: null, about: "Independent parts of the topology; null if not known."}
            - Subtopology:
                - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
                - {name: SourceTopics, type: "[]string", versions: 0+, about: "Topics the subtopology reads from."}
                - {name: RepartitionSinkTopics, type: "[]string", versions: 0+, about: "Internal repartition topics the subtopology writes to."}
                - {name: StateChangelogTopics, type: "[]TopicInfo", versions: 0+, about: "Changelog topics that back the subtopology's state stores."}
                - TopicInfo:
                    - {name: Name, type: string, versions: 0+, about: "Name of the topic."}
                    - {name: Partitions, type: int32, versions: 0+, about: "Task partition numbers, or the topic's partition count."}
                    - {name: ReplicationFactor, type: int16, versions: 0+, about: "Number of replicas per partition; 0 for the default."}
                    - {name: TopicConfigs, type: "[]KeyValue", versions: 0+, about: "Configuration entries the topic needs."}
                    - KeyValue:
                        - {name: Key, type: string, versions: 0+, about: "Name of the client tag or configuration entry."}
                        - {name: Value, type: string, versions: 0+, about: "Value of the client tag or configuration entry."}
                - {name: RepartitionSourceTopics, type: "[]TopicInfo", versions: 0+, about: "Internal repartition topics the subtopology reads from."}
        - {name: Members, type: "[]Member", versions: 0+, about: "Members of the group."}
        - Member:
            - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
            - {name: MemberEpoch, type: int32, versions: 0+, about: "Current epoch of the member."}
            - {name: InstanceId, type: string, versions: 0+, nullable: 0+, default: null, about: "Fixed ID of a static member; null for a dynamic or unchanged one."}
            - {name: RackId, type: string, versions: 0+, nullable: 0+, default: null, about: "Rack of the client; null or empty if not set."}
            - {name: ClientId, type: string, versions: 0+, about: "Name the client gives itself."}
            - {name: ClientHost, type: string, versions: 0+, about: "Host from which the client connected."}
            - {name: TopologyEpoch, type: int32, versions: 0+, about: "Epoch of the topology the member runs."}
            - {name: ProcessId, type: string, versions: 0+, about: "ID of the process that hosts the Streams client."}
            - {name: UserEndpoint, type: Endpoint, versions: 0+, nullable: 0+, default: null, about: "Host and port at which the application answers queries; null if not set."}
            - Endpoint:
                - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
                - {name: Port, type: uint16, versions: 0+, about: "TCP port of the endpoint."}
            - {name: ClientTags, type: "[]KeyValue", versions: 0+, about: "Labels of the client, used to spread standby tasks."}
            - {name: TaskOffsets, type: "[]TaskOffset", versions: 0+, about: "Offset each task's state has been restored to."}
            - TaskOffset:
                - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
                - {name: Partition, type: int32, versions: 0+, about: "Partition number of the task."}
                - {name: Offset, type: int64, versions: 0+, about: "Changelog offset of the task."}
            - {name: TaskEndOffsets, type: "[]TaskOffset", versions: 0+, about: "End offset of each task's changelog, as last seen by the member."}
            - {name: Assignment, type: Assignment, versions: 0+, about: "Tasks the member holds now."}
            - Assignment:
                - {name: ActiveTasks, type: "[]TaskIds", versions: 0+, about: "Tasks that process records on this member."}
                - TaskIds:
                    - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
                    - {name: Partitions, type: "[]int32", versions: 0+, about: "Task partition numbers, or the topic's partition count."}
                - {name: StandbyTasks, type: "[]TaskIds", versions: 0+, about: "Tasks whose state this member keeps as a spare copy."}
                - {name: WarmupTasks, type: "[]TaskIds", versions: 0+, about: "Tasks this member restores so as to take them over later."}
            - {name: TargetAssignment, type: Assignment, versions: 0+, about: "Tasks the member is meant to end up with."}
            - {name: IsClassic, type: bool, versions: 0+, about: "Whether the member still uses the classic group protocol."}
        - {name: AuthorizedOperations, type: int32, versions: 0+, default: -2147483648, about: "Bit set of operations the caller may perform; -2147483648 if not asked for."}
        - {name: TopologyDescription, type: TopologyDescription, versions: 1+, nullable: 1+, default: null, about: "Nodes of the topology as the application described them; null if there is no description."}
        - TopologyDescription:
            - {name: Subtopologies, type: "[]TopologyDescriptionSubtopology", versions: 1+, about: "Independent parts of the topology."}
            - TopologyDescriptionSubtopology:
                - {name: SubtopologyId, type: string, versions: 1+, about: "ID of the subtopology."}
                - {name: Nodes, type: "[]TopologyDescriptionNode", versions: 1+, about: "Nodes of the subtopology."}
                - TopologyDescriptionNode:
                    - {name: Name, type: string, versions: 1+, about: "Name of the node."}
                    - {name: NodeType, type: int8, versions: 1+, about: "Kind of the node: source, processor or sink."}
                    - {name: SourceTopics, type: "[]string", versions: 1+, about: "Topics a source reads from."}
                    - {name: SinkTopic, type: string, versions: 1+, nullable: 1+, default: null, about: "Topic a sink writes to; null if there is none or it is chosen for each record."}
                    - {name: Stores, type: "[]string", versions: 1+, about: "State stores the node uses."}
                    - {name: Successors, type: "[]string", versions: 1+, about: "Names of the nodes that receive its output."}
            - {name: GlobalStores, type: "[]TopologyDescriptionGlobalStore", versions: 1+, about: "Stores that each instance holds in full."}
            - TopologyDescriptionGlobalStore:
                - {name: Source, type: TopologyDescriptionNode, versions: 1+, about: "Node that reads the store's topic."}
                - {name: Processor, type: TopologyDescriptionNode, versions: 1+, about: "Node that fills the store."}
        - {name: TopologyDescriptionStatus, type: int8, versions: 1+, about: "State of the description: 0 not asked for, 1 none stored, 2 failed to read, 3 present."}
        - {name: AssignorName, type: string, versions: 1+, nullable: 1+, default: null, ignorable: true, about: "Name of the assignor that spreads the tasks; null on errors."}
