# SPDX-License-Identifier: Apache-2.0
api: ExpireDelegationToken
key: 40
about: "Changes when a delegation token expires, or ends it at once."
listeners: [broker, controller]
forwarded: true
needs: []  # the owner and the renewers of the token may
routing: connection
handler: controller
request:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: Hmac, type: bytes, versions: 1+, about: "Secret code (HMAC) of the token to expire."}
    - {name: ExpiryTimePeriodMs, type: int64, versions: 1+, about: "Time in ms from now until the token expires; negative expires it at once."}
response:
  versions: 1-2
  flexible: 2+
  fields:
    - {name: ErrorCode, type: int16, versions: 1+, about: "Outcome of the operation; 0 means success."}
    - {name: ExpiryTimestampMs, type: int64, versions: 1+, about: "Time the token expires unless renewed, in ms since the Unix epoch."}
    - {name: ThrottleTimeMs, type: int32, versions: 1+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
