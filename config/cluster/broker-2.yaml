# Node 2 of a three-node cluster on one machine. Start each node with its own file. On three machines,
# replace 127.0.0.1 with their addresses and use the same ports on every node.

node.id: 2
process.roles: broker,controller
controller.quorum.voters: 1@127.0.0.1:9093,2@127.0.0.1:9095,3@127.0.0.1:9097

listeners: PLAINTEXT://127.0.0.1:9094,CONTROLLER://127.0.0.1:9095
controller.listener.names: CONTROLLER
log.dirs: /tmp/cairn-cluster/2

# Three replicas; an acks=all write is acknowledged once at least two have it on disk.
default.replication.factor: 3
min.insync.replicas: 2

cairn.http.listener: 127.0.0.1:9405
