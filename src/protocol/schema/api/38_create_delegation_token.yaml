# SPDX-License-Identifier: Apache-2.0
api: CreateDelegationToken
key: 38
about: "Issues a delegation token to a user."
listeners: [broker, controller]
forwarded: true
needs: [CreateTokens User]  # for a token of another owner
routing: connection
handler: controller
request:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: OwnerPrincipalType, type: string, versions: 3+, nullable: 3+, about: "Principal type of the token's owner; null for the requester."}
    - {name: OwnerPrincipalName, type: string, versions: 3+, nullable: 3+, about: "Name of the token's owner; null for the requester."}
    - {name: Renewers, type: "[]CreatableRenewers", versions: 1+, about: "Principals that may renew the token besides its owner."}
    - CreatableRenewers:
        - {name: PrincipalType, type: string, versions: 1+, about: "Type of the principal that may renew the token."}
        - {name: PrincipalName, type: string, versions: 1+, about: "Name of the principal that may renew the token."}
    - {name: MaxLifetimeMs, type: int64, versions: 1+, about: "Longest life of the token in ms; -1 for the server's default."}
response:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: PrincipalType, type: string, versions: 1+, about: "Type of the token's owner, such as User."}
    - {name: PrincipalName, type: string, versions: 1+, about: "Name of the token's owner."}
    - {name: TokenRequesterPrincipalType, type: string, versions: 3+, about: "Type of the principal that asked for the token."}
    - {name: TokenRequesterPrincipalName, type: string, versions: 3+, about: "Name of the principal that asked for the token."}
    - {name: IssueTimestampMs, type: int64, versions: 1+, about: "Time the token was issued, in ms since the Unix epoch."}
    - {name: ExpiryTimestampMs, type: int64, versions: 1+, about: "Time the token expires unless renewed, in ms since the Unix epoch."}
    - {name: MaxTimestampMs, type: int64, versions: 1+, about: "Time past which the token cannot be renewed, in ms since the Unix epoch."}
    - {name: TokenId, type: string, versions: 1+, about: "ID of the delegation token."}
    - {name: Hmac, type: bytes, versions: 1+, about: "Secret code (HMAC) that proves possession of the delegation token."}
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
