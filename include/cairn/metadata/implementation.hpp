// SPDX-License-Identifier: Apache-2.0
// Whether a node runs Cairn or Apache Kafka, judged by the features that it registered. Cairn
// registers features named cairn.*, which are never finalized. Pure.
#pragma once

#include <cairn/metadata/features.hpp>

namespace cairn::metadata {

enum class Implementation : std::uint8_t { unknown, kafka, cairn };
/// "unknown", "kafka" or "cairn".
std::string_view name_of(Implementation implementation);

/// What a Cairn controller adds to its registration. For brokers, see flushing.hpp.
inline constexpr SupportedFeature controller_marker{"cairn.controller", {0, 0}};

Implementation implementation_of(const decltype(Broker::features)& features);
/// Unknown if the node has not registered in that role.
Implementation broker_implementation(const Image& image, BrokerId id);
Implementation controller_implementation(const Image& image, BrokerId id);
/// Fenced brokers count.
bool has_kafka_broker(const Image& image);

/// The cause and the remedy if Cairn cannot run with the finalized level; otherwise empty.
std::string why_cairn_cannot_join(std::string_view feature, std::int16_t level);
/// The same for the first such feature of the image.
std::string why_cairn_cannot_join(const Image& image);

}  // namespace cairn::metadata
