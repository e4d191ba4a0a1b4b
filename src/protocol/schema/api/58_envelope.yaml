# SPDX-License-Identifier: Apache-2.0
api: Envelope
key: 58
about: "Wraps a client request that a broker forwards to the controller."
listeners: [controller]
cluster_action: true
needs: [ClusterAction Cluster]
routing: connection
request:
  versions: 0
  flexible: 0+
  fields:
    - {name: RequestData, type: bytes, versions: 0+, about: "Forwarded request, header included."}
    - {name: RequestPrincipal, type: bytes, versions: 0+, nullable: 0+, about: "Serialized principal of the original client; null if not known."}
    - {name: ClientHostAddress, type: bytes, versions: 0+, about: "Address of the original client, as raw network bytes."}
response:
  versions: 0
  flexible: 0+
  fields:
    - {name: ResponseData, type: bytes, versions: 0+, nullable: 0+, default: null, about: "Response to the forwarded request; null if there is none."}
    - {name: ErrorCode, type: int16, versions: 0+, about: "Outcome of the forwarding itself; 0 means success."}
