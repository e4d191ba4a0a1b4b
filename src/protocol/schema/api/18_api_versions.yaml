# SPDX-License-Identifier: Apache-2.0
# The response always has header version 0, so that a client of any age can read it.
api: ApiVersions
key: 18
about: "Tells a client which APIs, versions and features the server supports."
listeners: [broker, controller]
needs: []
routing: connection
request:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: ClientSoftwareName, type: string, versions: 3+, ignorable: true, about: "Name of the client library."}
    - {name: ClientSoftwareVersion, type: string, versions: 3+, ignorable: true, about: "Version of the client library."}
    - {name: ClusterId, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "ID of the cluster that the client believes it talks to; null if it does not know."}
    - {name: NodeId, type: int32, versions: 5+, default: -1, ignorable: true, about: "ID of the node that the client believes it talks to; -1 if it does not know."}
response:
  versions: 0-5
  flexible: 3+
  fields:
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ApiKeys, type: "[]ApiVersion", versions: 0+, about: "APIs the server supports, each with its version range."}
    - ApiVersion:
        - {name: ApiKey, type: int16, versions: 0+, about: "Number of the API."}
        - {name: MinVersion, type: int16, versions: 0+, about: "Lowest supported version of the API or feature."}
        - {name: MaxVersion, type: int16, versions: 0+, about: "Highest supported version of the API or feature."}
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: SupportedFeatures, type: "[]SupportedFeatureKey", versions: 3+, tag: 0, ignorable: true, about: "Features the server supports, each with its level range."}
    - SupportedFeatureKey:
        - {name: Name, type: string, versions: 3+, about: "Name of the cluster feature."}
        - {name: MinVersion, type: int16, versions: 3+, about: "Lowest supported version of the API or feature."}
        - {name: MaxVersion, type: int16, versions: 3+, about: "Highest supported version of the API or feature."}
    - {name: FinalizedFeaturesEpoch, type: int64, versions: 3+, tag: 1, default: -1, ignorable: true, about: "Version of the finalized feature set; -1 if unknown."}
    - {name: FinalizedFeatures, type: "[]FinalizedFeatureKey", versions: 3+, tag: 2, ignorable: true, about: "Features in force across the cluster, each with its levels."}
    - FinalizedFeatureKey:
        - {name: Name, type: string, versions: 3+, about: "Name of the cluster feature."}
        - {name: MaxVersionLevel, type: int16, versions: 3+, about: "Highest finalized level of the feature."}
        - {name: MinVersionLevel, type: int16, versions: 3+, about: "Lowest finalized level of the feature."}
    - {name: ZkMigrationReady, type: bool, versions: 3+, tag: 3, ignorable: true, about: "Whether the controller is ready to migrate from ZooKeeper."}
