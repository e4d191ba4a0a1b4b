# SPDX-License-Identifier: Apache-2.0
api: StreamsGroupTopologyDescriptionUpdate
key: 93
about: "Stores the description of a streams group's topology (KIP-1331)."
listeners: [broker]
needs: [Read Group]
routing: group
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: MemberId, type: string, versions: 0+, about: "ID of the group member."}
    - {name: TopologyEpoch, type: int32, versions: 0+, about: "Epoch of the topology described."}
    - {name: TopologyDescription, type: TopologyDescription, versions: 0+, about: "Nodes of the topology."}
    - TopologyDescription:
        - {name: Subtopologies, type: "[]TopologyDescriptionSubtopology", versions: 0+, about: "Independent parts of the topology."}
        - TopologyDescriptionSubtopology:
            - {name: SubtopologyId, type: string, versions: 0+, about: "ID of the subtopology."}
            - {name: Nodes, type: "[]TopologyDescriptionNode", versions: 0+, about: "Nodes of the subtopology."}
            - TopologyDescriptionNode:
                - {name: Name, type: string, versions: 0+, about: "Name of the node."}
                - {name: NodeType, type: int8, versions: 0+, about: "Kind of the node: source, processor or sink."}
                - {name: SourceTopics, type: "[]string", versions: 0+, about: "Topics a source reads from."}
                - {name: SinkTopic, type: string, versions: 0+, nullable: 0+, default: null, about: "Topic a sink writes to; null if there is none or it is chosen for each record."}
                - {name: Stores, type: "[]string", versions: 0+, about: "State stores the node uses."}
                - {name: Successors, type: "[]string", versions: 0+, about: "Names of the nodes that receive its output."}
        - {name: GlobalStores, type: "[]TopologyDescriptionGlobalStore", versions: 0+, about: "Stores that each instance holds in full."}
        - TopologyDescriptionGlobalStore:
            - {name: Source, type: TopologyDescriptionNode, versions: 0+, about: "Node that reads the store's topic."}
            - {name: Processor, type: TopologyDescriptionNode, versions: 0+, about: "Node that fills the store."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
