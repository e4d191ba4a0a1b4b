# SPDX-License-Identifier: Apache-2.0
api: RenewDelegationToken
key: 39
about: "Extends the life of a delegation token."
listeners: [broker, controller]
forwarded: true
needs: []  # the owner and the renewers of the token may
routing: connection
handler: controller
request:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: Hmac, type: bytes, versions: 1+, about: "Secret code (HMAC) of the token to renew."}
    - {name: RenewPeriodMs, type: int64, versions: 1+, about: "Time in ms by which to extend the token; -1 for the server's default."}
response:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ExpiryTimestampMs, type: int64, versions: 1+, about: "Time the token expires unless renewed, in ms since the Unix epoch."}
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
