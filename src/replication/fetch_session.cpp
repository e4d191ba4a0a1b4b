// SPDX-License-Identifier: Apache-2.0

#include <cairn/base/assert.hpp>
#include <cairn/replication/fetch_session.hpp>

namespace cairn::replication {

std::size_t FetchKeyHash::operator()(const FetchKey& key) const {
  const std::size_t topic = key.topic_id.is_zero() ? std::hash<std::string>{}(key.topic)
                                                   : std::hash<Uuid>{}(key.topic_id);
  return topic * 31 + static_cast<std::size_t>(key.partition.value());
}

bool FetchSession::must_answer(FetchPartition& partition, const FetchAnswer& answer) {
  bool must = answer.has_records || answer.redirects;
  if (partition.answered_high_watermark != answer.high_watermark) {
    partition.answered_high_watermark = answer.high_watermark;
    must = true;
  }
  if (partition.answered_log_start != answer.log_start) {
    partition.answered_log_start = answer.log_start;
    must = true;
  }
  if (answer.error != ErrorCode::none || answer.diverging) {
    // A follower that must cut its log takes nothing of this either (L4): next time it is news.
    partition.answered_high_watermark = no_offset;
    must = true;
  }
  return must;
}

// ---- a partition, and who moves it ----

void SessionPartition::leave() {
  if (watchers_ != nullptr) watchers_->all_.erase(in_watchers_);
  watchers_ = nullptr;
}

void FetchWatchers::add(SessionPartition& one) {
  if (one.watchers_ == this) return;
  one.leave();
  one.watchers_ = this;
  one.in_watchers_ = all_.insert(all_.end(), &one);
}

void FetchWatchers::on_move(Moved what) {
  for (SessionPartition* one : all_) one->session_.on_move(*one, what);
}

void FetchWatchers::prompt(BrokerId follower) {
  for (const SessionPartition* one : all_) {
    const FetchSession& session = one->session_;
    if (session.latest_.reader.replica == follower && session.listener_ != nullptr) {
      session.listener_->on_prompt();
    }
  }
}

void FetchWatchers::release() {
  on_move(Moved::state);
  while (!all_.empty()) all_.front()->leave();
}

// ---- what is due ----

FetchSession::FetchSession(FetchReader reader, std::vector<FetchPartition> partitions)
    : latest_{.reader = reader} {
  for (FetchPartition& partition : partitions) add(std::move(partition));
}

SessionPartition& FetchSession::add(FetchPartition partition) {
  SessionPartition& one = due_.emplace_back(*this, std::move(partition));
  one.self_ = std::prev(due_.end());
  return one;
}

void FetchSession::rest(SessionPartition& one) {
  ASSERT(one.watchers_ != nullptr, "what rests is watched");
  if (!std::exchange(one.due_, false)) return;
  resting_.splice(resting_.end(), due_, one.self_);
}

void FetchSession::make_due(SessionPartition& one) {
  if (std::exchange(one.due_, true)) return;
  due_.splice(due_.end(), resting_, one.self_);
}

void FetchSession::on_move(SessionPartition& one, Moved what) {
  if (what == Moved::log_end && !latest_.reader.to_log_end) return;
  make_due(one);
  if (!std::exchange(one.has_moved_, true)) moved_.push_back(&one);
  const Moved awaited = latest_.reader.to_log_end ? Moved::log_end : Moved::high_watermark;
  const bool wakes = what == awaited || what == Moved::state;
  if (wakes && listener_ != nullptr) listener_->on_move();
}

std::vector<SessionPartition*> FetchSession::take_moved() {
  for (SessionPartition* one : moved_) one->has_moved_ = false;
  return std::exchange(moved_, {});
}

// ---- what is asked ----

bool FetchSession::begin(const SessionRequest& request, std::vector<FetchPartition> partitions,
                         const std::vector<FetchKey>& forgotten) {
  if (request.number <= latest_.number) return false;
  static_cast<void>(take_moved());
  listener_ = nullptr;
  // Another reader may be told other things of what rests.
  while (request.reader != latest_.reader && !resting_.empty()) make_due(resting_.front());
  latest_ = request;
  for (const FetchKey& key : forgotten) forget(key);
  for (FetchPartition& partition : partitions) put(std::move(partition));
  return true;
}

void FetchSession::put(FetchPartition partition) {
  const auto found = index_.find(partition.key);
  if (found == index_.end()) {
    SessionPartition& one = add(std::move(partition));
    index_.emplace(one.asked.key, &one);
    return;
  }
  // The name outlives the topic, and what was answered stays: the client still knows it. A follower
  // that is in another leader epoch has begun anew.
  FetchPartition& known = found->second->asked;
  if (partition.key.topic.empty()) partition.key.topic = std::move(known.key.topic);
  if (partition.current_leader_epoch == known.current_leader_epoch) {
    partition.answered_high_watermark = known.answered_high_watermark;
    partition.answered_log_start = known.answered_log_start;
  }
  partition.rank = known.rank;
  known = std::move(partition);
  make_due(*found->second);
}

void FetchSession::forget(const FetchKey& key) {
  const auto found = index_.find(key);
  if (found == index_.end()) return;
  SessionPartition& one = *found->second;
  index_.erase(found);
  (one.due_ ? due_ : resting_).erase(one.self_);
}

}  // namespace cairn::replication
