# SPDX-License-Identifier: Apache-2.0
# Prometheus alerting rules for Cairn. Add this file to rule_files, and scrape /metrics of every node.
# The rules assume one scrape job per cluster. docs/OPERATIONS.md explains each alert.
groups:
  - name: cairn-availability
    rules:
      # The second operand selects the targets that were Cairn nodes, whatever their job is called.
      - alert: CairnNodeDown
        expr: up == 0 and on (job, instance) last_over_time(kafka_server_raft_metrics_current_epoch[1d])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape node {{ $labels.instance }}."
          action: "Run: cairn doctor"
      - alert: CairnNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has {{ $value }} active controllers instead of 1."
          action: "Start the missing controllers. Run: cairn cluster quorum"
      - alert: CairnPartitionsOffline
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader."
          action: "Start a broker from their ISR. Run: cairn doctor"
      - alert: CairnPartitionsUnderMinIsr
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions reject writes with acks=all."
          action: "Start the missing brokers. Run: cairn doctor"
      - alert: CairnUncleanLeaderElection
        expr: sum by (job) (increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "An out-of-sync replica became leader. Acknowledged records may be lost."
          action: "The active controller's log names the partition. Check unclean.leader.election.enable, and for lost disks."
      - alert: CairnBrokersFenced
        expr: max by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} registered brokers are fenced."
          action: "Start or unregister them. Run: cairn doctor"

  - name: cairn-replication
    rules:
      - alert: CairnPartitionsUnderReplicated
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have out-of-sync replicas."
          action: "Run: cairn doctor"
      - alert: CairnIsrShrinksRepeatedly
        expr: increase(kafka_server_replicamanager_isrshrinks_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Followers of {{ $labels.instance }} repeatedly leave the ISR."
          action: "Run: cairn doctor"
      - alert: CairnQuorumElectsRepeatedly
        expr: max by (job) (changes(kafka_server_raft_metrics_current_epoch[15m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "The quorum's epoch changed {{ $value }} times in 15 minutes."
          action: "Check the controllers' disks and network. Run: cairn cluster quorum"
      - alert: CairnMetadataLags
        expr: >-
          kafka_server_raft_metrics_log_end_offset
          < on (job) group_left () max by (job) (kafka_server_raft_metrics_high_watermark offset 2m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The metadata of {{ $labels.instance }} is more than 2 minutes old."
          action: "Check the node's disk and network. Run: cairn cluster quorum"
      - alert: CairnLeadersNotPreferred
        expr: max by (job) (kafka_controller_kafkacontroller_preferredreplicaimbalancecount) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are not led by their preferred replica."
          action: "Run: cairn cluster elect preferred --all"

  - name: cairn-storage
    rules:
      - alert: CairnDiskFull
        expr: cairn_log_directory_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects produce requests because {{ $labels.dir }} is full."
          action: "Free disk space. Run: cairn doctor"
      - alert: CairnDiskFullSoon
        expr: cairn_log_directory_seconds_until_full < 3600
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.dir }} on {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}."
          action: "Free disk space, or enlarge the disk. Run: cairn doctor"
      - alert: CairnDiskStalled
        expr: cairn_log_directory_state{state="stalled"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.dir }} on {{ $labels.instance }} does not respond."
          action: "Check the device and the kernel's log. Run: cairn doctor"
      - alert: CairnDiskSlow
        expr: cairn_log_directory_state{state="slow"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.dir }} on {{ $labels.instance }} flushes much more slowly than the others."
          action: "Check the device and its I/O limits. Run: cairn doctor"
      - alert: CairnReplicasCorrupt
        expr: cairn_log_corrupt_replicas > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} corrupt replicas that are not repaired."
          action: "Run: cairn doctor"
      # The second operand covers a truncation before the first scrape of a restarted node.
      - alert: CairnCommittedRecordsTruncated
        expr: >-
          increase(cairn_replica_committed_truncations_total[10m]) > 0
          or (cairn_replica_committed_truncations_total > 0 and on (job, instance) time() - process_start_time_seconds < 600)
        labels: {severity: critical}
        annotations:
          summary: "A follower on {{ $labels.instance }} has truncated committed records."
          action: "The finding names the file with the saved records. Run: cairn doctor"
      - alert: CairnLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} offline log directories."
          action: "Read the node's log, and replace the disk."
      - alert: CairnReplicasFailed
        expr: >-
          kafka_server_replicamanager_offlinereplicacount > 0
          or on (job, instance) sum by (job, instance) (kafka_server_replicafetchermanager_failedpartitionscount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} failed replicas."
          action: "Read the node's log: a log is corrupt, or its directory has failed."

  - name: cairn-tiered-storage
    rules:
      - alert: CairnRemoteStorageFailing
        expr: cairn_remote_storage_failing == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot use remote storage: remote reads fail, and its disks keep new segments."
          action: "The finding names the cause. Run: cairn doctor"
      - alert: CairnRemoteStorageReadOnly
        expr: cairn_remote_storage_read_only == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} uploads nothing, because remote storage belongs to another copy of the cluster."
          action: "Only if the other copy has stopped permanently, run: cairn tiering claim"
      - alert: CairnRemoteMetadataMissing
        expr: sum by (job) (cairn_remote_metadata_missing_partitions) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have remote records that __remote_log_metadata does not list."
          action: "Start any stopped brokers. If the alert remains, run: cairn tiering rebuild"
      # A failure of the whole store has its own alert.
      - alert: CairnRemoteRequestsFail
        expr: >-
          (increase(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic!=""}[10m]) > 0
          or increase(kafka_server_brokertopicmetrics_remotecopyerrors_total{topic!=""}[10m]) > 0
          or increase(kafka_server_brokertopicmetrics_remotedeleteerrors_total{topic!=""}[10m]) > 0)
          unless on (job, instance) cairn_remote_storage_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Remote reads, uploads or deletions of topic {{ $labels.topic }} fail repeatedly on {{ $labels.instance }}."
          action: "The finding names the object. Run: cairn doctor"
      # A backlog is normal with remote.copy.lag.ms. It matters when the disks could not take as much again.
      - alert: CairnRemoteUploadsLag
        expr: >-
          kafka_server_brokertopicmetrics_remotecopylagbytes{topic=""}
          > on (job, instance) sum by (job, instance) (cairn_log_directory_free_bytes)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B to upload, which is more than its free disk space."
          action: "Check the store's throughput and the copy quota. Run: cairn doctor"

  - name: cairn-clients
    rules:
      # The maximum keeps the alert's identity when the group's coordinator moves to another broker.
      # Releases before 0.3.0 have only the second metric, which also counts old event times.
      - alert: CairnGroupLags
        expr: max by (job, group, topic) (cairn_group_lag_wait_seconds or cairn_group_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in topic {{ $labels.topic }}."
          action: "Run: cairn why group GROUP"
      - alert: CairnTransactionsLate
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Open transactions on {{ $labels.instance }} block read_committed consumers."
          action: "Run: cairn transaction find-hanging"
      - alert: CairnProduceSlow
        expr: kafka_network_requestmetrics_totaltimems{request="Produce", quantile="0.99"} > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of produce requests on {{ $labels.instance }} is {{ $value }} ms."
          action: "Run: cairn doctor"

  - name: cairn-backups
    rules:
      - alert: CairnBackupOverdue
        expr: time() - max by (job, url) (cairn_backup_exact_point_timestamp_seconds{continuous="true"}) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup at {{ $labels.url }} has no recent exact restore point."
          action: "Run: cairn doctor"

  - name: cairn-security
    rules:
      - alert: CairnCertificateExpires
        expr: cairn_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires within 14 days."
          action: "Renew the certificate."
      - alert: CairnSecurityProblems
        expr: cairn_security_problems > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has an expired certificate or a rejected security setting."
          action: "Run: cairn cluster health"
