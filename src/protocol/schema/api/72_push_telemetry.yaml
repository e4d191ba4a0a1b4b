# SPDX-License-Identifier: Apache-2.0
# Advertised only where something receives telemetry.
api: PushTelemetry
key: 72
about: "Delivers a client's metrics to the broker."
listeners: [broker]
telemetry: true
needs: []
routing: connection
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: ClientInstanceId, type: uuid, versions: 0+, about: "Unique ID of the client, as given by the broker."}
    - {name: SubscriptionId, type: int32, versions: 0+, about: "ID of the client's current set of metric subscriptions."}
    - {name: Terminating, type: bool, versions: 0+, about: "Whether this is the client's last push before it closes."}
    - {name: CompressionType, type: int8, versions: 0+, about: "Codec of the metrics: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd."}
    - {name: Metrics, type: bytes, versions: 0+, about: "Serialized metrics in OpenTelemetry format, compressed if a codec is set."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ThrottleTimeMs, type: int32, versions: 0+, about: "Time in ms the request was delayed to enforce a quota; 0 if not delayed."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the operation; 0 means success."}
