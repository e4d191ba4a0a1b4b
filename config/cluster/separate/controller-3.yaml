# Controller 3, one of three dedicated controllers: it stores the cluster metadata and no topics. On three
# machines, replace 127.0.0.1 with their addresses and use the same port on every controller.

node.id: 3
process.roles: controller

# All controllers; use the same list on every node, including brokers. All three must be running to form
# the cluster. After that, any two are a quorum.
controller.quorum.voters: 1@127.0.0.1:9093,2@127.0.0.1:9095,3@127.0.0.1:9097
listeners: CONTROLLER://127.0.0.1:9097
controller.listener.names: CONTROLLER

# The metadata log is small, but is flushed on every metadata change. A dedicated disk is recommended.
log.dirs: /tmp/cairn-separate/controller-3

# Defaults for new topics; the active controller applies them.
default.replication.factor: 3
min.insync.replicas: 2

cairn.http.listener: 127.0.0.1:9406
