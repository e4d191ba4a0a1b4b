// SPDX-License-Identifier: Apache-2.0
// The codes of history events, by kind. Nodes of different versions exchange them, so a code never
// changes its meaning. The code of a rejected request, a rejected member or an error response is
// Kafka's error name, and that of throttling is the quota's key.
#pragma once

namespace cairn::event_code {

// isr_change and leader_change
inline constexpr char follower_lagged[] = "follower_lagged";
inline constexpr char follower_unavailable[] = "follower_unavailable";
inline constexpr char follower_disk_unhealthy[] = "follower_disk_unhealthy";
inline constexpr char follower_joined[] = "follower_joined";
inline constexpr char leader_elected[] = "leader_elected";
inline constexpr char leader_lost[] = "leader_lost";

// rebalance
inline constexpr char member_joined[] = "member_joined";
inline constexpr char member_left[] = "member_left";
inline constexpr char last_member_left[] = "last_member_left";
inline constexpr char session_expired[] = "session_expired";
inline constexpr char rebalance_timeout[] = "rebalance_timeout";
inline constexpr char poll_interval_exceeded[] = "poll_interval_exceeded";
inline constexpr char subscription_changed[] = "subscription_changed";
inline constexpr char metadata_changed[] = "metadata_changed";

// group
inline constexpr char offsets_reset[] = "offsets_reset";
inline constexpr char offsets_expired[] = "offsets_expired";

// denial, failed_login and producer_start
inline constexpr char access_denied[] = "access_denied";
inline constexpr char login_failed[] = "login_failed";
inline constexpr char producer_started[] = "producer_started";
inline constexpr char producer_id_issued[] = "producer_id_issued";  // without a transactional ID

// closed_connection
inline constexpr char invalid_frame[] = "invalid_frame";
inline constexpr char tls_handshake[] = "tls_handshake";
inline constexpr char connection_limit[] = "connection_limit";
inline constexpr char unsupported_request[] = "unsupported_request";
inline constexpr char client_timeout[] = "client_timeout";

// disconnection
inline constexpr char after_work[] = "after_work";
inline constexpr char after_metadata[] = "after_metadata";
inline constexpr char after_loopback_address[] = "after_loopback_address";

// replication
inline constexpr char fetch_failed[] = "fetch_failed";
inline constexpr char corruption_found[] = "corruption_found";
inline constexpr char replica_repaired[] = "replica_repaired";
inline constexpr char repair_failed[] = "repair_failed";
inline constexpr char records_lost[] = "records_lost";
inline constexpr char resumed_from_remote[] = "resumed_from_remote";
inline constexpr char committed_truncated[] = "committed_truncated";
inline constexpr char epoch_behind_log[] = "epoch_behind_log";

// reading; the detail of an offset outside the log is where that starts or ends
inline constexpr char reread[] = "reread";
inline constexpr char offset_below_start[] = "offset_below_start";
inline constexpr char offset_beyond_end[] = "offset_beyond_end";
inline constexpr char fetch_waited[] = "fetch_waited";  // the detail is "MIN_BYTES MAX_WAIT_MS"

// topic
inline constexpr char topic_deleted[] = "topic_deleted";
inline constexpr char topic_auto_created[] = "topic_auto_created";
inline constexpr char partitions_added[] = "partitions_added";
inline constexpr char expired_on_arrival[] = "expired_on_arrival";  // the detail is the timestamp

// node
inline constexpr char broker_fenced[] = "broker_fenced";
inline constexpr char broker_unfenced[] = "broker_unfenced";
inline constexpr char stalled[] = "stalled";
inline constexpr char paused[] = "paused";  // a stall that is too long for a busy machine
inline constexpr char request_memory[] = "request_memory";

}  // namespace cairn::event_code
