// SPDX-License-Identifier: Apache-2.0
#include <cairn/replication/fetch_sessions.hpp>

#include "handlers/data/data.hpp"
#include "scatter_gather.hpp"
#include "shared_fetch_session.hpp"

namespace cairn::broker {

using protocol::FetchRequest;
using protocol::FetchResponse;

namespace {

/// The parts of one fetch, on the shard of its connection.
class FetchInParts {
 public:
  FetchInParts(Broker& here, SharedFetchSession& session) : here_(here), session_(session) {}

  runtime::Task<FetchResponse> send(const RequestContext& context, Parts<FetchRequest> parts) {
    const auto count = static_cast<std::int32_t>(parts.size());
    for (auto& part : parts) part.request.max_bytes /= count;
    const auto send_one = [this](SentPart<FetchRequest> part) {
      RequestResources& lent = part.context.lent;
      lent.gather = nullptr;
      if (part.request.max_wait_ms > 0) {
        lent.now = std::make_shared<AnswerNow>();
        waiting_.emplace_back(&part.there, lent.now);
      }
      return cross_and_tell(part);
    };
    ScatterGather whole(here_, context, parts.size());
    co_return co_await send_out(whole, parts, send_one);
  }

 private:
  /// Once one part is answered, the others have waited long enough.
  runtime::Task<> cross_and_tell(SentPart<FetchRequest> part) {
    co_await submit_to(here_, part, serve_part<FetchRequest>);
    session_.hear(part.there.share.index, part.answer);
    const std::shared_ptr<AnswerNow>& now = part.context.lent.now;
    if (now == nullptr) co_return;
    for (const auto& [there, other] : std::exchange(waiting_, {})) {
      if (other != now) runtime::post(there->shard, [other] { other->say(); });
    }
  }

  Broker& here_;
  SharedFetchSession& session_;
  std::vector<std::pair<Broker*, std::shared_ptr<AnswerNow>>> waiting_;
};

}  // namespace

runtime::Task<FetchResponse> fetch_in_parts(Broker& here, const RequestContext& context,
                                            FetchRequest request) {
  const ShardOwners owners(here.share, here.image());
  // One that neither goes on with a session nor ends one leaves that of its connection alone.
  const bool stands_alone =
      request.session_id == 0 && request.session_epoch == replication::FetchSessions::final_epoch;
  std::shared_ptr<SharedFetchSession> session = context.lent.kept->fetch_session;
  if (stands_alone || session == nullptr) session = std::make_shared<SharedFetchSession>();
  if (!stands_alone) context.lent.kept->fetch_session = session;
  auto parts = session->begin(std::move(request), owners);
  if (!parts) co_return FetchResponse{.error_code = parts.error().code};
  note_owners(context, *parts);
  FetchResponse answer;
  if (parts->size() == 1) {
    const int shard = parts->front().shard;
    answer = co_await answer_in_parts(here, context, *std::move(parts));
    session->hear(shard, answer);
  } else {
    FetchInParts fetch(here, *session);
    answer = co_await fetch.send(context, *std::move(parts));
  }
  session->end(answer);
  co_return answer;
}

}  // namespace cairn::broker
