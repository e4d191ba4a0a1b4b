# SPDX-License-Identifier: Apache-2.0
api: AlterUserScramCredentials
key: 51
about: "Sets and removes SCRAM credentials of users."
listeners: [broker, controller]
forwarded: true
needs: [Alter Cluster]
routing: connection
handler: controller
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: Deletions, type: "[]ScramCredentialDeletion", versions: 0+, about: "SCRAM credentials to remove."}
    - ScramCredentialDeletion:
        - {name: Name, type: string, versions: 0+, about: "Name of the user."}
        - {name: Mechanism, type: int8, versions: 0+, about: "SCRAM mechanism: 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512."}
    - {name: Upsertions, type: "[]ScramCredentialUpsertion", versions: 0+, about: "SCRAM credentials to set."}
    - ScramCredentialUpsertion:
        - {name: Name, type: string, versions: 0+, about: "Name of the user."}
        - {name: Mechanism, type: int8, versions: 0+, about: "SCRAM mechanism: 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512."}
        - {name: Iterations, type: int32, versions: 0+, about: "Number of hash iterations the credential uses."}
        - {name: Salt, type: bytes, versions: 0+, about: "Random bytes mixed into the password before hashing."}
        - {name: SaltedPassword, type: bytes, versions: 0+, about: "Password after salting and hashing."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: Results, type: "[]AlterUserScramCredentialsResult", versions: 0+, about: "Outcome for each user."}
    - AlterUserScramCredentialsResult:
        - {name: User, type: string, versions: 0+, about: "Name of the user."}
        - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
        - {name: ErrorMessage, type: string, versions: 0+, nullable: 0+, about: "Text explaining the failure; null if there was none."}
