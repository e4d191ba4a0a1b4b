// SPDX-License-Identifier: Apache-2.0
// The functions that serve each API, as the generator declares them from src/protocol/schema:
// handle() in handlers/, with one file for each API; authorize() in authorization/; and split(),
// merge() and restore_order() in sharding/split.cpp. They own nothing, and a Broker outlives them.
#pragma once

#include <cairn/broker/broker.hpp>
#include <cairn/broker/request_context.hpp>
#include <cairn/coordinator/shard_owners.hpp>

#include "sharding/request_order.hpp"

namespace cairn::broker {

class Access;
template <class Response>
struct Permit;
template <class Request>
struct Part;

}  // namespace cairn::broker

#include <cairn/broker/api_declarations.hpp>
