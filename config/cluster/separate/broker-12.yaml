# Broker 12, one of three broker-only nodes: it stores topics and serves clients. On three machines,
# replace 127.0.0.1 with their addresses and use the same port on every broker. Node IDs must be unique
# across brokers and controllers.

node.id: 12
process.roles: broker

# The controllers. The broker gets the cluster ID from them.
controller.quorum.voters: 1@127.0.0.1:9093,2@127.0.0.1:9095,3@127.0.0.1:9097
controller.listener.names: CONTROLLER

# Listener for clients and other brokers. If it binds to all interfaces (0.0.0.0 or an empty host), also
# set the address they should use: advertised.listeners: PLAINTEXT://broker-12.example:9092
listeners: PLAINTEXT://127.0.0.1:9094

# If brokers set a rack (zone), the replicas of a partition are spread across racks.
# broker.rack: rack-2

# One directory per disk. A new partition is placed in the directory with the fewest partitions.
log.dirs: /tmp/cairn-separate/broker-12

# Three replicas; an acks=all write is acknowledged once at least two have it on disk.
default.replication.factor: 3
min.insync.replicas: 2

cairn.http.listener: 127.0.0.1:9408
