// SPDX-License-Identifier: Apache-2.0
// The handler of Envelope, in which a broker forwards a client's request to the active controller.
// Served only on controller listeners, on the controller's shard. Stateless; the Broker outlives
// it.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/protocol/messages/envelope.hpp>

namespace cairn::broker {

runtime::Task<protocol::EnvelopeResponse> handle(Broker&, const RequestContext&,
                                                 protocol::EnvelopeRequest);

}  // namespace cairn::broker
