# SPDX-License-Identifier: Apache-2.0
api: RemoveRaftVoter
key: 81
about: "Removes a voter from the metadata quorum."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ClusterId, type: string, versions: 0+, nullable: 0+, about: "ID of the cluster the request is meant for; null skips the check."}
    - {name: VoterId, type: int32, versions: 0+, about: "Node ID of the voter."}
    - {name: VoterDirectoryId, type: uuid, versions: 0+, about: "Log directory ID of the voter; all zeros if unknown."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, ignorable: true, about: "Text explaining the failure; null if there was none."}
