// SPDX-License-Identifier: Apache-2.0
// What `cairn group describe` shows of a group of any type: its state, its epochs, and how far each
// member is from its target assignment.
#pragma once

#include <cairn/client/admin.hpp>

#include "core/output.hpp"

namespace cairn::cli {

/// The lines above the tables.
std::string summary_as_text(const client::GroupDescription& group, std::int64_t lag);
/// REQUIRES: the group has epochs.
std::string members_as_text(const client::GroupDescription& group);

/// Opens the group's object, and adds all fields but its partitions.
void begin_group(Json& json, const client::GroupDescription& group);

}  // namespace cairn::cli
