// SPDX-License-Identifier: Apache-2.0
// What `cairn group describe` adds for a group of the consumer protocol (KIP-848): its epochs, and
// how far each member is from its target assignment.
#pragma once

#include <cairn/client/admin.hpp>

#include "core/output.hpp"

namespace cairn::cli {

/// REQUIRES, for both: the group has epochs.
std::string epochs_as_text(const client::GroupDescription& group);
std::string members_as_text(const client::GroupDescription& group);

/// Adds the group's type to the open object, and its epochs if it has any.
void add_epochs(Json& json, const client::GroupDescription& group);
void add_progress(Json& json, const client::GroupMember& member);

}  // namespace cairn::cli
