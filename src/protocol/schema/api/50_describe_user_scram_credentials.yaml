# SPDX-License-Identifier: Apache-2.0
api: DescribeUserScramCredentials
key: 50
about: "Lists which SCRAM credentials users have, without secrets."
listeners: [broker, controller]
needs: [Describe Cluster]
routing: connection
authorization: custom
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: Users, type: "[]UserName", versions: 0+, nullable: 0+, about: "Users to describe; null or empty for all."}
    - UserName:
        - {name: Name, type: string, versions: 0+, about: "Name of the user."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
    - {name: Results, type: "[]DescribeUserScramCredentialsResult", versions: 0+, about: "Credentials of each user."}
    - DescribeUserScramCredentialsResult:
        - {name: User, type: string, versions: 0+, about: "Name of the user."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
        - {name: CredentialInfos, type: "[]CredentialInfo", versions: 0+, about: "Mechanism and iteration count of each credential the user has."}
        - CredentialInfo:
            - {name: Mechanism, type: int8, versions: 0+, about: "SCRAM mechanism: 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512."}
            - {name: Iterations, type: int32, versions: 0+, about: "Number of hash iterations the credential uses."}
