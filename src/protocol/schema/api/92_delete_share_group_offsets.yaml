# SPDX-License-Identifier: Apache-2.0
api: DeleteShareGroupOffsets
key: 92
about: "Deletes a share group's offsets for topics."
listeners: [broker]
needs: [Delete Group, Read Topic]
routing: group
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: GroupId, type: string, versions: 0+, about: "ID of the group."}
    - {name: Topics, type: "[]DeleteShareGroupOffsetsRequestTopic", versions: 0+, about: "Topics, each with its own data."}
    - DeleteShareGroupOffsetsRequestTopic:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
    - {name: Responses, type: "[]DeleteShareGroupOffsetsResponseTopic", versions: 0+, about: "Results, one per topic."}
    - DeleteShareGroupOffsetsResponseTopic:
        - {name: TopicName, type: string, versions: 0+, about: "Name of the topic."}
        - {name: TopicId, type: uuid, versions: 0+, about: "Unique ID of the topic; all zeros if not known."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, default: null, about: "Text explaining the failure; null if there was none."}
