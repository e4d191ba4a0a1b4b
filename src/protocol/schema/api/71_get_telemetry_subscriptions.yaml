# SPDX-License-Identifier: Apache-2.0
# Advertised only where something receives telemetry.
api: GetTelemetrySubscriptions
key: 71
about: "Tells a client which metrics it should push, and how often."
listeners: [broker]
telemetry: true
needs: []
routing: connection
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ClientInstanceId, type: uuid, versions: 0+, about: "Unique ID of the client; all zeros to be given one."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
    - {name: ClientInstanceId, type: uuid, versions: 0+, about: "Unique ID of the client instance."}
    - {name: SubscriptionId, type: int32, versions: 0+, about: "ID of the client's current set of metric subscriptions."}
    - {name: AcceptedCompressionTypes, type: "[]int8", versions: 0+, about: "Codecs the broker accepts for pushed metrics, best first; empty means none."}
    - {name: PushIntervalMs, type: int32, versions: 0+, about: "Time in ms the client should leave between pushes."}
    - {name: TelemetryMaxBytes, type: int32, versions: 0+, about: "Upper limit in bytes on one push of metrics."}
    - {name: DeltaTemporality, type: bool, versions: 0+, about: "True if counters are pushed as changes, false if as running totals."}
    - {name: RequestedMetrics, type: "[]string", versions: 0+, about: "Name prefixes of wanted metrics; empty for none, one empty string for all."}
