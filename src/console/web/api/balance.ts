// SPDX-License-Identifier: Apache-2.0
// The schemas of /balance in ../../openapi.json, which documents their fields.
import type { Time } from "./types";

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

interface PartitionMove {
  topic: string;
  partition: number;
  bytes: number;
}

export interface Balance {
  as_of: Time;
  mode: "unavailable" | "proposing" | "paused" | "on";
  explanation: string;
  balancing: boolean;
  drains: string[];
  brokers: BrokerLoad[];
  in_progress: (PartitionMove &
    { from: number | null; to: number; bytes_left: number; reason: string | null })[];
  moves: (PartitionMove & { from: number[]; to: number[]; text: string })[];
  directory_moves: (PartitionMove & { broker: number; from: string; to: string; text: string })[];
  total_in_progress: number;
  total_planned: number;
  bytes_left: number;
  obstacles: { temporary: boolean; goal: string; text: string }[];
}
