// SPDX-License-Identifier: Apache-2.0
// The schemas of ../../openapi.json, which documents their fields.
// scripts/console-types writes this file.
/* eslint-disable max-len, max-lines */

export interface Page<Item> {
  total: number;
  items: Item[];
}

export type Int64 = string;

export type Time = number;

export interface Failure {
  error: {
    code: string;
    message: string;
  };
}

export interface Session {
  login_required: boolean;
  user: string | null;
  changes_enabled: boolean;
  node_id: number;
  version: string;
}

export interface Finding {
  code: string;
  severity: "critical" | "warning" | "info";
  subject: {
    kind: "cluster" | "broker" | "topic" | "partition" | "group" | "client";
    name: string;
  };
  summary: string;
  cause: string;
  evidence: string[];
  since: Time | null;
  next_command: string;
  later_steps: {
    purpose: string;
    command: string;
  }[];
  record?: {
    topic: string;
    partition: number;
    offset: Int64;
  };
}

export interface Diagnosis {
  findings: Finding[];
  total: number;
  unavailable: string[];
  complete: boolean;
  notes: string[];
  backups?: {
    url: string;
    last_point: number;
    last_exact_point: number | null;
    continuous: boolean;
  }[];
  tiers?: {
    url: string;
    local_bytes: number;
    remote_bytes: number;
    backlog_segments: number;
    backlog_bytes: number;
  };
}

export interface ClusterEvent {
  kind: "isr_change" | "leader_change" | "rebalance" | "group" | "rejected_request" | "denial" | "failed_login" | "throttling" | "closed_connection" | "disconnection" | "producer_start" | "replication" | "reading" | "error_response" | "topic" | "node";
  code: string;
  first: Time;
  last: Time;
  count: number;
  reported_by: number;
  text: string;
  topic: string | null;
  partition: number | null;
  group: string | null;
  client_id: string | null;
  principal: string | null;
  host: string | null;
}

export interface TrafficPoint {
  time: Time;
  bytes_in: number;
  bytes_out: number;
  records_in: number;
  produce_p50_ms: number | null;
  produce_p99_ms: number | null;
}

export interface Overview {
  as_of: Time;
  cluster_id: string;
  controller: number | null;
  brokers: number;
  brokers_down: number;
  topics: number;
  partitions: number;
  under_replicated: number;
  offline: number;
  groups: number;
  diagnosis: Diagnosis;
  traffic: TrafficPoint[];
  events: ClusterEvent[];
  may_see_quorum: boolean;
  may_see_history: boolean;
}

export interface Disk {
  path: string;
  state: "online" | "full" | "offline";
  total_bytes: Int64 | null;
  usable_bytes: Int64 | null;
  log_bytes: Int64;
  health: "healthy" | "slow" | "stalled" | "full" | "failed" | null;
  seconds_until_full: number | null;
}

export interface Broker {
  id: number;
  address: string;
  rack: string | null;
  state: "running" | "recovering" | "fenced" | "unreachable";
  version: string | null;
  started: Time | null;
  leaders: number;
  replicas: number;
  out_of_sync: number;
  bytes_in: number | null;
  bytes_out: number | null;
  disks: Disk[];
}

export interface QuorumMember {
  id: number;
  role: "leader" | "voter" | "observer";
  log_end: Int64 | null;
  lag: Int64 | null;
  last_fetch: Time | null;
}

export interface Brokers {
  as_of: Time;
  items: Broker[];
  quorum: {
    leader: number | null;
    epoch: number | null;
    members: QuorumMember[];
    is_permitted: boolean;
  };
}

export interface Load {
  replicas: number;
  leaders: number;
  bytes: number;
  disk_percent: number | null;
}

export interface BrokerLoad {
  id: number;
  rack: string;
  state: "live" | "down" | "lost" | "draining";
  now: Load;
  planned: Load;
}

export interface Copy {
  topic: string;
  partition: number;
  from: number | null;
  to: number;
  bytes: number;
  bytes_left: number;
  reason: "drain" | "loss" | "full_disk" | "factor" | "racks" | "topic_replicas" | "replicas" | "bytes" | "leaders" | null;
}

export interface Move {
  topic: string;
  partition: number;
  from: number[];
  to: number[];
  bytes: number;
  reason: "drain" | "loss" | "full_disk" | "factor" | "racks" | "topic_replicas" | "replicas" | "bytes" | "leaders";
  text: string;
}

export interface DirectoryMove {
  topic: string;
  partition: number;
  broker: number;
  from: string;
  to: string;
  bytes: number;
  reason: "drain" | "loss" | "full_disk" | "factor" | "racks" | "topic_replicas" | "replicas" | "bytes" | "leaders";
  text: string;
}

export interface Obstacle {
  goal: "drain" | "loss" | "full_disk" | "factor" | "racks" | "topic_replicas" | "replicas" | "bytes" | "leaders";
  cause: string;
  broker: number | null;
  partition: string | null;
  partitions: number;
  temporary: boolean;
  text: string;
}

export interface Balance {
  as_of: Time;
  mode: "unavailable" | "proposing" | "paused" | "on";
  explanation: string;
  balancing: boolean;
  drains: string[];
  brokers: BrokerLoad[];
  in_progress: Copy[];
  moves: Move[];
  directory_moves: DirectoryMove[];
  total_in_progress: number;
  total_planned: number;
  bytes_left: number;
  obstacles: Obstacle[];
}

export interface BrokerDetail {
  as_of: Time;
  broker: Broker;
  traffic: TrafficPoint[];
  may_see_history: boolean;
}

export interface Config {
  name: string;
  value: string | null;
  source: "topic" | "dynamic broker" | "dynamic cluster" | "file" | "default" | "other";
  sensitive: boolean;
  read_only: boolean;
  documentation: string;
}

export interface Topic {
  name: string;
  internal: boolean;
  partitions: number;
  replication_factor: number;
  under_replicated: number;
  offline: number;
  size: Int64 | null;
  records_in: number | null;
  bytes_in: number | null;
  bytes_out: number | null;
  records: Int64 | null;
  protected_by: string | null;
}

export interface Partition {
  index: number;
  leader: number | null;
  replicas: number[];
  isr: number[];
  offline: number[];
  adding: number[];
  start: Int64 | null;
  end: Int64 | null;
  size: Int64 | null;
  tiers?: {
    local_start: Int64;
    remote_size: Int64;
    backlog_size: Int64;
  };
}

export interface Group {
  id: string;
  type: "classic" | "consumer" | "share" | "streams";
  state: string;
  members: number;
  coordinator: number;
  topics: string[];
  lag: Int64 | null;
  lag_seconds: number | null;
  lag_rate: number | null;
  wait_seconds: number | null;
}

export interface TopicDetail {
  as_of: Time;
  topic: Topic;
  brokers: number[];
  lost_on_deletion: string | null;
  tiers?: {
    remote_size: Int64;
    backlog_size: Int64;
  };
  partitions: {
    total: number;
    items: Partition[];
  };
}

export interface Member {
  id: string;
  instance_id: string | null;
  client_id: string;
  host: string;
  partition_count: number;
  partitions: string[];
}

export interface GroupOffset {
  topic: string;
  partition: number;
  committed: Int64 | null;
  end: Int64 | null;
  lag: Int64 | null;
  lag_seconds: number | null;
  owner: string | null;
  wait_seconds: number | null;
}

export interface GroupDetail {
  as_of: Time;
  group: Group;
  assignor: string;
  trend: {
    time: Time;
    lag: Int64;
  }[];
}

export interface Content {
  size: number;
  base64: string;
  truncated: boolean;
  schema?: {
    id: string;
    format?: "AVRO" | "PROTOBUF" | "JSON";
    json?: string;
    truncated?: boolean;
    error?: string;
  };
}

export interface TopicRecord {
  partition: number;
  offset: Int64;
  timestamp: Int64;
  key: Content | null;
  value: Content | null;
  headers: {
    name: string;
    value: Content | null;
  }[];
  transaction?: "committed" | "aborted" | "open" | "unknown";
  truncated: boolean;
}

export interface Records {
  items: TopicRecord[];
  cursor: string;
  at_end: boolean;
  scanned: number;
  remaining: Int64;
  problems: string[];
}

export interface Connection {
  broker: number;
  client_id: string;
  software: string;
  principal: string;
  host: string;
  port: number;
  listener: string;
  opened: Time;
  last_request: Time | null;
  requests: Int64;
  bytes_in: Int64;
  bytes_out: Int64;
  throttled_ms: Int64;
}

export interface Transaction {
  transactional_id: string | null;
  producer_id: Int64;
  topic: string;
  partition: number;
  start_offset: Int64;
  started: Time | null;
  last_write: Time | null;
  state: "open" | "overdue" | "hanging" | "unknown";
  blocked_groups: string[];
  command: string;
}

export interface User {
  name: string;
  mechanism: string;
  source: "metadata" | "configuration";
}

export interface Acl {
  principal: string;
  host: string;
  permission: string;
  operation: string;
  resource_type: string;
  pattern: string;
  name: string;
}

export interface Quota {
  entity: string;
  key: string;
  value: number;
}

export interface Permission {
  allowed: boolean;
  explanation: string;
  command: string;
}

export interface Change {
  applied: boolean;
  command: string;
  message: string;
  offsets: {
    topic: string;
    partition: number;
    from: Int64 | null;
    to: Int64;
  }[];
}
