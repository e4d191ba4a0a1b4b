// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <limits>

#include <cairn/share/sessions.hpp>

namespace cairn::share {
namespace {

Result<ShareSessions::Partitions> session_list(std::vector<SessionPartition> partitions) {
  std::ranges::sort(partitions);
  partitions.erase(std::ranges::unique(partitions).begin(), partitions.end());
  if (partitions.size() > ShareSessions::most_partitions) {
    return fail(ErrorCode::invalid_request, "A share session has at most 100,000 partitions.");
  }
  return std::make_shared<const std::vector<SessionPartition>>(std::move(partitions));
}

}  // namespace

Result<ShareSessions::Partitions> ShareSessions::open(const SessionKey& key,
                                                      ConnectionId connection,
                                                      std::vector<SessionPartition> partitions) {
  if (sessions_.size() >= limit_ && !sessions_.contains(key)) {
    return fail(ErrorCode::share_session_limit_reached,
                "The broker has reached group.share.max.share.sessions.");
  }
  TRY(Partitions list, session_list(std::move(partitions)));
  sessions_[key] = {.connection = connection, .partitions = list};
  return list;
}

Result<ShareSessions::Partitions> ShareSessions::advance(const SessionKey& key, std::int32_t epoch,
                                                         const std::vector<SessionPartition>& added,
                                                         std::vector<SessionPartition> forgotten) {
  const auto found = sessions_.find(key);
  if (found == sessions_.end()) {
    return fail(ErrorCode::share_session_not_found, "The share session does not exist.");
  }
  if (epoch == closing_epoch) return sessions_.extract(found).mapped().partitions;
  Session& session = found->second;
  if (epoch != session.next_epoch) {
    return fail(ErrorCode::invalid_share_session_epoch, "The share session has another epoch.");
  }
  const auto is_known = [&](const SessionPartition& one) {
    return std::ranges::binary_search(*session.partitions, one);
  };
  if (!forgotten.empty() || !std::ranges::all_of(added, is_known)) {
    std::vector<SessionPartition> next = *session.partitions;
    next.insert(next.end(), added.begin(), added.end());
    std::ranges::sort(forgotten);
    std::erase_if(next,
                  [&](const auto& one) { return std::ranges::binary_search(forgotten, one); });
    TRY(session.partitions, session_list(std::move(next)));
  }
  session.next_epoch = epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
  return session.partitions;
}

std::vector<SessionKey> ShareSessions::disconnect(ConnectionId connection) {
  std::vector<SessionKey> ended;
  std::erase_if(sessions_, [&](const auto& entry) {
    if (entry.second.connection == connection) ended.push_back(entry.first);
    return entry.second.connection == connection;
  });
  return ended;
}

}  // namespace cairn::share
