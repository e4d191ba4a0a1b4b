# SPDX-License-Identifier: Apache-2.0
api: DescribeDelegationToken
key: 41
about: "Lists delegation tokens, optionally by owner."
listeners: [broker, controller]
needs: [Describe DelegationToken, DescribeTokens User]  # either, for tokens of others
routing: connection
request:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: Owners, type: "[]DescribeDelegationTokenOwner", versions: 1+, nullable: 1+, about: "Principals whose tokens are wanted; null for all."}
    - DescribeDelegationTokenOwner:
        - {name: PrincipalType, type: string, versions: 1+, about: "Type of the owner, such as User."}
        - {name: PrincipalName, type: string, versions: 1+, about: "Name of the owner."}
response:
  versions: 1-3
  flexible: 2+
  fields:
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: Tokens, type: "[]DescribedDelegationToken", versions: 1+, about: "Delegation tokens."}
    - DescribedDelegationToken:
        - {name: PrincipalType, type: string, versions: 1+, about: "Type of the owner or the renewer, such as User."}
        - {name: PrincipalName, type: string, versions: 1+, about: "Name of the owner or the renewer."}
        - {name: TokenRequesterPrincipalType, type: string, versions: 3+, about: "Type of the principal that asked for the token."}
        - {name: TokenRequesterPrincipalName, type: string, versions: 3+, about: "Name of the principal that asked for the token."}
        - {name: IssueTimestamp, type: int64, versions: 1+, about: "Time the token was issued, in ms since the Unix epoch."}
        - {name: ExpiryTimestamp, type: int64, versions: 1+, about: "Time the token expires unless renewed, in ms since the Unix epoch."}
        - {name: MaxTimestamp, type: int64, versions: 1+, about: "Time past which the token cannot be renewed, in ms since the Unix epoch."}
        - {name: TokenId, type: string, versions: 1+, about: "ID of the delegation token."}
        - {name: Hmac, type: bytes, versions: 1+, about: "Secret code (HMAC) that proves possession of the delegation token."}
        - {name: Renewers, type: "[]DescribedDelegationTokenRenewer", versions: 1+, about: "Principals that may renew the token besides its owner."}
        - DescribedDelegationTokenRenewer:
            - {name: PrincipalType, type: string, versions: 1+, about: "Type of the owner or the renewer, such as User."}
            - {name: PrincipalName, type: string, versions: 1+, about: "Name of the owner or the renewer."}
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
