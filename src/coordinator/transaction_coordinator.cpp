// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/coordinator/shard_owners.hpp>
#include <cairn/coordinator/transaction_coordinator.hpp>
#include <cairn/metadata/features.hpp>
#include <cairn/partition/leadership_check.hpp>

namespace cairn::coordinator {

using runtime::Task;
using namespace transaction;

namespace {

constexpr int most_tries_for_an_id = 3;

ActorOptions transaction_actor_options(const config::ServerConfig& server) {
  ActorOptions options;
  options.load_bytes = static_cast<std::size_t>(server.transaction.load_buffer_size);
  options.commit_timeout = server.offsets.commit_timeout;
  return options;
}

/// Whether a client will rely on the reply. That includes rejections, because most of them are
/// fatal to a producer. A stale success of Verify is harmless: the verification guard and the
/// producer epoch still protect the log.
bool is_relied_on(const Request& request, const Reply& reply) {
  if (const auto* granted = std::get_if<Granted>(&reply)) {
    return granted->error != ErrorCode::concurrent_transactions;
  }
  const auto* added = std::get_if<Added>(&reply);
  if (added == nullptr || added->error == ErrorCode::concurrent_transactions) return false;
  const bool succeeds = added->error == ErrorCode::none && added->missing.empty();
  return !succeeds || !std::holds_alternative<Verify>(request);
}

/// Converts an error to a reply of the expected type.
template <class Alternative>
Alternative reply_as(Result<Reply> reply) {
  if (reply) return std::get<Alternative>(*std::move(reply));
  return Alternative{coordinator_error(reply.error().code)};
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(runtime::Shard& shard, runtime::Network& network,
                                               const config::ServerConfig& config,
                                               MarkerWriter& markers_here)
    : shard_(shard),
      config_(config),
      actors_(shard, transactions_topic, transaction_actor_options(config)),
      markers_(shard, network, config, markers_here) {}

TransactionCoordinator::~TransactionCoordinator() = default;

void TransactionCoordinator::start(FreshProducerId fresh) {
  fresh_ = std::move(fresh);
  actors_.start();
}

Task<> TransactionCoordinator::stop() {
  co_await actors_.stop();
  co_await markers_.stop();
}

Rules TransactionCoordinator::rules() const {
  return {
      .id_expiration = config_.transaction.id_expiration,
      .expiry_interval = config_.transaction.id_expiry_interval,
      .level = image_ ? image_->feature(metadata::transaction_version_feature) : std::int16_t{0}};
}

void TransactionCoordinator::on_leading(const std::shared_ptr<partition::Partition>& partition,
                                        Epoch epoch) {
  if (!actors_.is_of_topic(*partition)) return;
  const PartitionIndex index = partition->id().partition;
  actors_.lead(partition, epoch, Machine(rules()), [this, index](std::vector<Decided> decided) {
    if (!decided.empty()) send_markers(index, std::move(decided));
  });
}

void TransactionCoordinator::on_resigned(const std::shared_ptr<partition::Partition>& partition) {
  if (actors_.is_of_topic(*partition)) actors_.resign(*partition);
}

void TransactionCoordinator::apply(std::shared_ptr<const metadata::Image> image) {
  const std::int16_t before = rules().level;
  image_ = std::move(image);
  markers_.apply(image_);
  if (rules().level == before) return;
  for (const auto& [index, led] : actors_.all()) {
    led.actor->inform([rules = rules()](Machine& machine, RequestId, Now, Random&) {
      machine.configure(rules);
      return Machine::Decision{};
    });
  }
}

void TransactionCoordinator::send_markers(PartitionIndex index, std::vector<Decided> decided) {
  const auto found = actors_.all().find(index);
  if (found == actors_.all().end()) return;
  const Actors::Led& led = found->second;
  for (Decided& one : decided) {
    std::vector<TopicPartition> to(one.partitions.begin(), one.partitions.end());
    auto epoch = [actor = std::weak_ptr(led.actor),
                  partition = led.partition]() -> std::optional<std::int32_t> {
      const auto there = actor.lock();
      if (!there || there->state() == Actors::Actor::State::stopped) return std::nullopt;
      return partition->leader_epoch().value();
    };
    auto done = [actor = std::weak_ptr(led.actor), id = one.id,
                 at = one.decided_at](const std::vector<TopicPartition>& partitions) {
      const auto there = actor.lock();
      if (!there) return;
      there->inform([id, at, partitions](Machine& machine, RequestId, Now now, Random&) {
        return machine.marked(id, at, partitions, now);
      });
    };
    markers_.send(one.marker, std::move(to), std::move(epoch), std::move(done));
  }
}

TransactionCoordinator& TransactionCoordinator::owner_of(std::string_view transactional_id) {
  if (sharers_.size() == 1) return *this;
  const auto here = std::ranges::find(sharers_, this) - sharers_.begin();
  const ShardOwners owners(
      {.index = static_cast<int>(here), .shards = static_cast<int>(sharers_.size())}, image_);
  return *sharers_[static_cast<std::size_t>(owners.of_transaction(transactional_id))];
}

bool TransactionCoordinator::is_ready_for(std::string_view transactional_id) const {
  const auto led = actors_.of(transactional_id, image_.get());
  return led && led->actor->check();
}

Task<Result<Reply>> TransactionCoordinator::submit(std::string transactional_id, Request request,
                                                   Duration timeout) {
  for (int tries = 0; tries < most_tries_for_an_id; ++tries) {
    CO_TRY(const auto led, actors_.of(transactional_id, image_.get()));
    const auto actor = led.actor;
    Actors::Actor::Input input = [transactional_id, request, timeout](
                                     Machine& machine, RequestId id, Now now, Random&) {
      return machine.submit(id, transactional_id, request, now, timeout);
    };
    const Offset end_before = led.partition->log().log_end();
    CO_TRY(Reply reply, co_await actor->perform(std::move(input)));
    // A commit since the request arrived proves that this broker leads. Without one, a replaced
    // coordinator would treat the request as a retry of the last one that it saw, or reject it.
    if (!led.partition->is_committed(end_before) && is_relied_on(request, reply) &&
        !MUTANT("T10")) {
      partition::LeadershipCheck leadership(shard_.clock());
      CO_TRY(co_await leadership.confirm(*led.partition));
    }
    const auto* const needs = std::get_if<NeedsProducerId>(&reply);
    if (!needs) co_return reply;
    CO_TRY(const ProducerId fresh, co_await fresh_());
    if (auto* one = std::get_if<InitProducerId>(&request)) {
      one->known = needs->known;
      one->fresh = fresh;
    }
    if (auto* one = std::get_if<End>(&request)) one->fresh = fresh;
  }
  co_return fail(ErrorCode::concurrent_transactions,
                 "too many concurrent changes to the transaction");
}

Task<Granted> TransactionCoordinator::take_over(std::string transactional_id,
                                                InitProducerId request) {
  co_return reply_as<Granted>(
      co_await submit(std::move(transactional_id), std::move(request), marker_wait));
}

Task<Granted> TransactionCoordinator::end(std::string transactional_id, End request) {
  const int commits = request.outcome == Outcome::commit ? 1 : 0;
  if (commits > 0 && hold_.is_held(shard_.clock().now()))
    co_await hold_released_.wait_until(shard_.clock(), hold_.end());
  commits_being_decided_ += commits;
  Result<Reply> reply =
      co_await submit(std::move(transactional_id), std::move(request), marker_wait);
  commits_being_decided_ -= commits;
  co_return reply_as<Granted>(std::move(reply));
}

Task<> TransactionCoordinator::hold_commits() {
  runtime::Clock& clock = shard_.clock();
  hold_.begin(clock.now());
  while (hold_.is_held(clock.now()) && has_unfinished_commit()) {
    if (!co_await clock.sleep_for(std::chrono::milliseconds(1))) co_return;
  }
  // The backup must find each CompleteCommit below the high watermark.
  std::vector<std::pair<std::shared_ptr<partition::Partition>, Offset>> ends;
  for (const auto& [index, led] : actors_.all())
    ends.emplace_back(led.partition, led.partition->log().log_end());
  for (const auto& [partition, end] : ends)
    (void)co_await partition->wait_committed(end - 1, partition->leader_epoch(), hold_.end());
}

void TransactionCoordinator::release_commits() {
  hold_.release(shard_.clock().now());
  hold_released_.set();
}

bool TransactionCoordinator::has_unfinished_commit() const {
  if (commits_being_decided_ > 0) return true;
  protocol::ListTransactionsRequest request;
  request.state_filters.emplace_back(to_string(State::prepare_commit));
  return !list(request).transaction_states.empty();
}

/// A partition that is missing from the image would count as deleted and get no marker, so its
/// transaction would stay open. Leaders can learn of new partitions before this broker does.
bool TransactionCoordinator::knows(const std::vector<TopicPartition>& partitions) const {
  return image_ && std::ranges::all_of(partitions, [this](const TopicPartition& one) {
           const metadata::Topic* topic = image_->topic(one.topic);
           return topic && topic->partition(one.partition);
         });
}

Task<Added> TransactionCoordinator::add(std::string transactional_id, AddPartitions request,
                                        Duration timeout) {
  if (!knows(request.partitions)) co_return Added{ErrorCode::unknown_topic_or_partition};
  co_return reply_as<Added>(
      co_await submit(std::move(transactional_id), std::move(request), timeout));
}

Task<Added> TransactionCoordinator::verify(std::string transactional_id, Verify request) {
  co_return reply_as<Added>(
      co_await submit(std::move(transactional_id), std::move(request), Duration(0)));
}

TransactionCoordinator::Described TransactionCoordinator::describe(
    const std::string& transactional_id) const {
  const auto question = [&](const Machine& machine) { return machine.describe(transactional_id); };
  Described refused;
  refused.transactional_id = transactional_id;
  const auto led = actors_.of(transactional_id, image_.get());
  refused.error_code = code_of(led);
  if (!led) return refused;
  auto described = led->actor->ask(question);
  if (described) return *std::move(described);
  refused.error_code = coordinator_error(described.error().code);
  return refused;
}

protocol::ListTransactionsResponse TransactionCoordinator::list(
    const protocol::ListTransactionsRequest& request) const {
  protocol::ListTransactionsResponse response;
  const machine::Now now{shard_.clock().now(), shard_.clock().wall()};
  for (const auto& [index, led] : actors_.all()) {
    auto listed =
        led.actor->ask([&](const Machine& machine) { return machine.list(request, now); });
    if (listed) {
      std::ranges::move(*listed, std::back_inserter(response.transaction_states));
    } else if (listed.error().code != ErrorCode::not_coordinator) {
      protocol::ListTransactionsResponse refused;
      refused.error_code = coordinator_error(listed.error().code);
      return refused;
    }
  }
  return response;
}

std::string TransactionCoordinator::load_failure() const {
  const std::string why = actors_.load_failure();
  return why.empty() ? why : "the transactions in " + why;
}

void TransactionCoordinator::expose(Metrics& metrics) {
  actors_.expose_load_times(metrics, "kafka_server_transaction_coordinator_metrics");
  metrics.observe("kafka_coordinator_transaction_transactionmarkerchannelmanager_markers_under_way",
                  "Transactions for which this coordinator is writing commit or abort markers.", {},
                  [this] { return static_cast<double>(markers_.under_way()); });
}

}  // namespace cairn::coordinator
