# SPDX-License-Identifier: Apache-2.0
# docs/KUBERNETES.md explains each section.

image:
  repository: cairn
  tag: ""      # default: the chart's version
  digest: ""   # sha256:...; replaces the tag
  pullPolicy: IfNotPresent
  pullSecrets: []

# Brokers: 1, or at least 3. A lower number decommissions the last brokers first.
replicas: 3
controllers:
  count: 3           # the first brokers are also controllers
  dedicated: false   # true: they have pods of their own; cannot be changed later
  storageSize: 2Gi   # of a dedicated controller

# Any key of Kafka or Cairn, such as log.retention.hours: 48. Quote numbers with more than 15 digits.
config: {}

storage:
  size: 20Gi
  className: ""      # default: the cluster's
tieredStorage:
  url: ""            # s3://bucket/prefix?region=eu-west-1; enables topics with remote.storage.enable=true
  secret: ""         # has the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; not needed with a role
  serviceAccountAnnotations: {}  # for a role, such as eks.amazonaws.com/role-arn
backup:
  url: ""            # s3://bucket/prefix?region=eu-west-1; starts a Deployment that runs `cairn backup run`
  secret: ""         # has the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; not needed with a role
  serviceAccountAnnotations: {}  # for a role of its own, which the brokers do not have
  options: []        # such as [--exclude, "scratch-*"]
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 2Gi}

# Neither TLS nor authentication can be changed while the release is installed.
tls:
  enabled: false
  existingSecret: "" # with tls.crt, tls.key and ca.crt
  issuerRef: {}      # or a cert-manager issuer, such as {kind: ClusterIssuer, name: internal}
  caSecret: ""       # takes ca.crt from this Secret instead
auth:                # SCRAM and ACLs, with the super user admin; needs TLS
  enabled: false
  existingSecret: "" # with admin-password and node-password

# Clients outside Kubernetes.
external:
  type: ""           # NodePort, LoadBalancer, TLSRoute, or ClusterIP for port-forward and your own proxy
  host: ""           # advertised host; {id} stands for the broker ID. Default: that of the machine or load balancer
  hosts: []          # or one host for each broker
  port: 0            # advertised port of all brokers. Default: that of each Service
  firstPort: 0       # or this port plus the broker ID; also sets the node ports
  bootstrapNodePort: 0
  annotations: {}    # of the Services; {id} works here too
  parentRefs: []     # the Gateways of TLSRoute
  routeApiVersion: gateway.networking.k8s.io/v1alpha2

# A job applies these after each installation and upgrade. It never deletes anything.
topics: []           # {name: orders, partitions: 6, replicas: 3, config: {retention.ms: 3600000}}
users: []            # {name: billing, secret: billing-login, key: password}
acls: []             # {principal: billing, operations: [Read], topic: orders}

monitoring:
  serviceMonitor: false  # these two need the Prometheus operator
  rules: false
  dashboard: false       # a ConfigMap for Grafana's sidecar
  labels: {}
  tokenSecret: ""        # its key token is then required for /metrics, and the ServiceMonitor sends it

# From Kubernetes 1.35, a broker's rack is its zone. Before, name the node label; that needs a ClusterRole.
rackFromNodeLabel: ""
requireSpread: true      # false lets pods share a machine while another is empty, as pinned volumes may require
networkPolicy: true      # only the release's pods reach the replication and controller ports
restartDelaySeconds: 35  # a restarted pod is not ready, and gets no leaders, until clients' connection attempts have timed out
drainTimeoutSeconds: 3600  # how long a deleted pod waits until the cluster can do without it
stopped: []              # pods that wait instead of starting the server, for `cairn log rescue`

userId: 1000             # null on OpenShift
clusterDomain: cluster.local
fullnameOverride: ""
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
