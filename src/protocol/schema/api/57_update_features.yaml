# SPDX-License-Identifier: Apache-2.0
api: UpdateFeatures
key: 57
about: "Raises or lowers the finalized levels of cluster features."
listeners: [broker, controller]
forwarded: true
cluster_action: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: TimeoutMs, type: int32, versions: 0+, default: 60000, about: "Longest time in ms to wait for the operation to finish."}
    - {name: FeatureUpdates, type: "[]FeatureUpdateKey", versions: 0+, about: "Feature levels to change."}
    - FeatureUpdateKey:
        - {name: Feature, type: string, versions: 0+, about: "Name of the cluster feature."}
        - {name: MaxVersionLevel, type: int16, versions: 0+, about: "Level to finalize for the feature; below 1 removes it."}
        - {name: AllowDowngrade, type: bool, versions: 0, about: "Whether the feature level may be lowered."}
        - {name: UpgradeType, type: int8, versions: 1+, default: 1, about: "Kind of change: 1 upgrade, 2 safe downgrade, 3 unsafe downgrade."}
    - {name: ValidateOnly, type: bool, versions: 1+, about: "True to check the request without carrying it out."}
response:
  versions: 0-2
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: Results, type: "[]UpdatableFeatureResult", versions: 0-1, ignorable: true, about: "Outcome for each feature."}
    - UpdatableFeatureResult:
        - {name: Feature, type: string, versions: 0-1, about: "Name of the cluster feature."}
        - {name: ErrorCode, type: int16, versions: 0-1, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0-1, nullable: 0-1, about: "Text explaining the failure; null if there was none."}
