# SPDX-License-Identifier: Apache-2.0
api: DescribeCluster
key: 60
about: "Lists the brokers or controllers of the cluster and its ID."
listeners: [broker, controller]
needs: [Alter Cluster]  # at a controller only
routing: connection
authorization: custom
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: IncludeClusterAuthorizedOperations, type: bool, versions: 0+, about: "Whether to report the operations the caller may perform on the cluster."}
    - {name: EndpointType, type: int8, versions: 1+, default: 1, about: "Kind of nodes to list: 1 brokers, 2 controllers."}
    - {name: IncludeFencedBrokers, type: bool, versions: 2+, about: "Whether to list fenced brokers too."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: EndpointType, type: int8, versions: 1+, default: 1, about: "Kind of nodes: 1 brokers, 2 controllers."}
    - {name: ClusterId, type: string, versions: 0+, about: "ID of the cluster."}
    - {name: ControllerId, type: int32, versions: 0+, default: -1, about: "Node ID of the controller; -1 if unknown."}
    - {name: Brokers, type: "[]DescribeClusterBroker", versions: 0+, about: "Nodes of the requested kind."}
    - DescribeClusterBroker:
        - {name: BrokerId, type: int32, versions: 0+, about: "ID of the broker."}
        - {name: Host, type: string, versions: 0+, about: "Host name or address of the endpoint."}
        - {name: Port, type: int32, versions: 0+, about: "TCP port of the endpoint."}
        - {name: Rack, type: string, versions: 0+, nullable: 0+, default: null, about: "Rack of the node; null if not set."}
        - {name: IsFenced, type: bool, versions: 2+, about: "Whether the broker is fenced."}
    - {name: ClusterAuthorizedOperations, type: int32, versions: 0+, default: -2147483648, about: "Bit set of cluster operations allowed to the caller; -2147483648 if not asked for."}
