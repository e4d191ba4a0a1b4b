# A single node that is both broker and controller, listening on loopback. Keys are Apache Kafka's, not
# nested; numbers have no units. `cairnd` without a file uses the same settings.
# `cairnd --print-config` prints the effective value of every key.

node.id: 1
process.roles: broker,controller

# Port 0 selects a free port. For remote clients, also set advertised.listeners to the address they
# should use. Any client that can reach a PLAINTEXT listener may read and write all data.
listeners: PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
controller.listener.names: CONTROLLER

# Directories for topic data and metadata. Default: "cairn" in the user's data directory.
# log.dirs: /var/lib/cairn

# Defaults for new topics.
num.partitions: 1
auto.create.topics.enable: true

# Segments older than this are deleted; -1 means unlimited. Topics can override it (retention.ms).
log.retention.hours: 168

# 1: an acks=all write is acknowledged after it is flushed to disk. 9223372036854775807 leaves flushing
# to the operating system, which is Kafka's default.
log.flush.interval.messages: 1

# Metrics (/metrics), health checks (/health/live, /health/ready) and the web console (/console/);
# empty disables them.
cairn.http.listener: 127.0.0.1:9404

# The console shows records, so on other addresses than loopback it is off until it is enabled.
# cairn.console.enable: true
# cairn.console.changes.enable: true
