# SPDX-License-Identifier: Apache-2.0
api: DeleteTopics
key: 20
about: "Deletes topics by name or ID."
listeners: [broker, controller]
forwarded: true
needs: [Delete Topic]  # on the cluster it holds for all topics
routing: connection
handler: controller
request:
  versions: 1-6
  flexible: 4+
  fields:
    - {name: Topics, type: "[]DeleteTopicState", versions: 6+, about: "Topics to delete, by name or ID, for version 6 and later."}
    - DeleteTopicState:
        - {name: Name, type: string, versions: 6+, nullable: 6+, default: null, about: "Name of the topic; null if given by ID."}
        - {name: TopicId, type: uuid, versions: 6+, about: "Unique ID of the topic; all zeros if given by name."}
    - {name: TopicNames, type: "[]string", versions: 1-5, ignorable: true, about: "Names of the topics to delete, for versions 1 to 5."}
    - {name: TimeoutMs, type: int32, versions: 1+, about: "Longest time in ms to wait for the operation to finish."}
response:
  versions: 1-6
  flexible: 4+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 1+, ignorable: true, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Responses, type: "[]DeletableTopicResult", versions: 1+, about: "Results, one per topic."}
    - DeletableTopicResult:
        - {name: Name, type: string, versions: 1+, nullable: 6+, about: "Name of the topic; null if it was given by an unknown ID."}
        - {name: TopicId, type: uuid, versions: 6+, ignorable: true, about: "Unique ID of the topic; all zeros if not known."}
        - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 5+, nullable: 5+, default: null, ignorable: true, about: "Text explaining the failure; null if there was none."}
