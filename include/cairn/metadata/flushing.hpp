// SPDX-License-Identifier: Apache-2.0
// Whether a broker acknowledges only what it has flushed, and so keeps its records through a power
// loss. A Cairn broker declares that in its registration, as two supported features that are never
// finalized; Kafka's controller stores them like any others. The controller trusts a process only
// by what that process declared: Kafka brokers declare nothing. Pure.
#pragma once

#include <vector>

#include <cairn/config/server_config.hpp>
#include <cairn/metadata/features.hpp>

namespace cairn::metadata {

/// As a leader, the broker accepts early fetches and flush reports (ADR 0020).
inline constexpr SupportedFeature early_fetch_feature{"cairn.early.fetch", {0, 0}};

/// What a broker with this static configuration adds to the features of its registration.
std::vector<SupportedFeature> flush_declaration(const config::ServerConfig& server);

/// Whether the process of this registration counts only flushed records of the topic.
bool flushes_before_ack(const Image& image, const Topic& topic, const Broker& process);

/// The records that must accompany a change of a resource's configuration. A broker that is fenced
/// while flushing is turned on has not flushed under the new value, so its registration is amended
/// to declare nothing until it registers again.
std::vector<Record> withdraw_declarations(const Image& image, const ConfigResource& resource,
                                          const Overrides& after);

}  // namespace cairn::metadata
