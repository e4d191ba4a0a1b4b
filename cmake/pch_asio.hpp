// SPDX-License-Identifier: Apache-2.0
// Precompiled for the modules above the purity line.
#pragma once
#include <coroutine>
#include <deque>

#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "pch_pure.hpp"

#ifndef CAIRN_PCH_LIBRARIES_ONLY
#  include <cairn/runtime/disk.hpp>
#  include <cairn/runtime/event.hpp>
#  include <cairn/runtime/network.hpp>
#  include <cairn/runtime/shard.hpp>
#  include <cairn/runtime/until.hpp>
#endif
