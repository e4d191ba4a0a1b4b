// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <cairn/metadata/balancer_state.hpp>
#include <cairn/metadata/handovers.hpp>

#include "new_records.hpp"

namespace cairn::metadata {
namespace {

constexpr std::string_view settings_prefix = "cairn.balancer.";

/// The entry that repeats a setting from the active controller's file.
std::string published_key(const config::Option& option) {
  return fmt::format("cairn.balancer.file.{}", option.name.substr(settings_prefix.size()));
}

balance::Mode mode_of(const Image& image, const balance::Entries& entries, BrokerId controller,
                      bool all_brokers_do) {
  bool all_controllers_do = true;
  for (const auto& [id, unused] : image.controllers) all_controllers_do &= runs_balancer(image, id);
  if (controller == no_broker ? !all_controllers_do : !runs_balancer(image, controller)) {
    return balance::Mode::unavailable;
  }
  if (const auto enable = balance::Settings::decode(entries).enable) {
    return *enable ? balance::Mode::on : balance::Mode::paused;
  }
  const bool acts =
      all_brokers_do && all_controllers_do && balance::State::decode(entries).is_new_cluster;
  return acts ? balance::Mode::on : balance::Mode::proposing;
}

/// Calls change(state) only if the balancer has anything that an operator could override.
template <class Change>
void change_for_operator(const Image& image, std::vector<Record>& records, Change change) {
  balance::State state = balance::State::decode(*balancer_entries(image));
  if (!state.has_round() && state.moves.empty()) return;
  change(state);
  std::ranges::move(state_records(image, state), std::back_inserter(records));
}

}  // namespace

bool controller_declares(const Image& image, BrokerId controller, std::string_view feature) {
  if (const auto* registration = image.controllers.find(controller)) {
    return std::ranges::any_of(registration->features,
                               [feature](const auto& one) { return one.name == feature; });
  }
  // Controllers register only from metadata.version 3.7 on.
  const Broker* broker = image.broker(controller);
  return broker != nullptr && broker->features.contains(feature);
}

bool runs_balancer(const Image& image, BrokerId controller) {
  return controller_declares(image, controller, balancer_feature.name);
}

ConfigResource balancer_resource() { return {ResourceType::broker, "-1"}; }

std::shared_ptr<const Overrides> balancer_entries(const Image& image) {
  return image.overrides(ResourceType::broker, balancer_resource().name);
}

balance::Entries describe_balancer(const Image& image, const config::ServerConfig& server,
                                   BrokerId controller) {
  balance::Entries entries = *balancer_entries(image);
  const auto dynamic = image.overrides(ResourceType::broker, "");
  // Only the active controller's file counts. An earlier release does not publish it.
  const bool is_published =
      controller != server.node_id && controller_orders_handovers(image, controller);
  for (const config::Option& option : config::options(config::Scope::broker)) {
    if (!option.name.starts_with(settings_prefix)) continue;
    std::string value = option.default_value;
    const auto published = entries.extract(published_key(option));
    const config::Setting* configured = server.settings.find(option.name);
    if (is_published && published) value = published.mapped();
    if (!is_published && configured != nullptr) value = configured->value;
    if (const auto set = dynamic->find(option.name); set != dynamic->end()) value = set->second;
    entries[std::string(option.name)] = std::move(value);
  }
  std::set<BrokerId> agents;
  for (const auto& [id, broker] : image.brokers) {
    if (broker.features.contains(balancer_feature.name)) agents.insert(id);
  }
  const balance::Mode mode =
      mode_of(image, entries, controller, agents.size() == image.brokers.size());
  return balance::Status::encode(mode, agents, std::move(entries));
}

balance::Status balancer_status(const Image& image, const config::ServerConfig& server,
                                BrokerId controller) {
  return balance::Status::decode(describe_balancer(image, server, controller));
}

std::vector<Record> publish_balancer_settings(const Image& image,
                                              const config::ServerConfig& server) {
  const auto entries = balancer_entries(image);
  std::vector<Record> records;
  for (const config::Option& option : config::options(config::Scope::broker)) {
    if (!option.name.starts_with(settings_prefix)) continue;
    const std::string key = published_key(option);
    std::optional<std::string> published, configured;
    if (const auto found = entries->find(key); found != entries->end()) published = found->second;
    if (const config::Setting* own = server.settings.find(option.name)) configured = own->value;
    if (published != configured)
      records.push_back(config_record(balancer_resource(), key, std::move(configured)));
  }
  return records;
}

std::set<BrokerId> drained_brokers(const Image& image) {
  const auto dynamic = image.overrides(ResourceType::broker, "");
  std::set<BrokerId> ids;
  if (!dynamic->contains(balance::drain_key)) return ids;
  const balance::Settings settings = balance::Settings::decode(*dynamic);
  for (const balance::Drain& drain : settings.drains) {
    if (drain.directory.empty()) ids.insert(drain.broker);
  }
  return ids;
}

std::vector<Record> state_records(const Image& image, const balance::State& state) {
  // Entries that a later version has written are kept.
  const balance::Entries before = balance::State::decode(*balancer_entries(image)).encode();
  const balance::Entries after = state.encode();
  std::vector<Record> records;
  for (const auto& [key, value] : before) {
    if (!after.contains(key))
      records.push_back(config_record(balancer_resource(), key, std::nullopt));
  }
  for (const auto& [key, value] : after) {
    const auto old = before.find(key);
    if (old == before.end() || old->second != value)
      records.push_back(config_record(balancer_resource(), key, value));
  }
  return records;
}

std::vector<Record> with_new_cluster_mark(std::vector<Record> records) {
  std::ranges::move(state_records(Image(), {.is_new_cluster = true}), std::back_inserter(records));
  return records;
}

void note_events(const Image& image, const balance::Settings& settings, balance::State& state) {
  std::erase_if(state.members,
                [&](const auto& member) { return image.broker(member.first) == nullptr; });
  std::erase_if(state.receivers.ids, [&](BrokerId id) {
    return image.broker(id) == nullptr || settings.drains_broker(id);
  });
  for (const auto& [id, broker] : image.brokers) {
    if (settings.drains_broker(id)) continue;
    const std::size_t directories = std::max<std::size_t>(broker.log_dirs.size(), 1);
    const auto member = state.members.find(id);
    if (member != state.members.end() && (member->second == 0 || member->second >= directories))
      continue;
    state.members[id] = directories;
    state.manual.clear();  // an operator's placement stays until the next event
    if (!image.topics.empty() && !state.receivers.all) state.receivers.ids.insert(id);
  }
  if (settings.requested != state.served && !settings.requested.empty()) {
    state.receivers = {.all = true};
    state.manual.clear();
  }
  state.served = settings.requested;
  if (!state.has_round()) state.end_round();
}

void note_manual(const Image& image,
                 const protocol::AlterPartitionReassignmentsRequest& /*request*/,
                 Decision<protocol::AlterPartitionReassignmentsResponse>& decision) {
  change_for_operator(image, decision.records, [&](balance::State& state) {
    for (const auto& topic : decision.response.responses) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != ErrorCode::none) continue;
        const balance::PartitionKey key(image.topic(topic.name)->id,
                                        PartitionIndex(partition.partition_index));
        state.moves.erase(key);
        state.add_manual(key);
      }
    }
  });
}

void note_manual(const Image& image, const protocol::CreateTopicsRequest& request,
                 Decision<protocol::CreateTopicsResponse>& decision) {
  std::set<std::string_view> assigned;
  for (const auto& topic : request.topics) {
    if (!topic.assignments.empty()) assigned.insert(topic.name);
  }
  if (assigned.empty() || decision.records.empty()) return;
  change_for_operator(image, decision.records, [&](balance::State& state) {
    for (const auto& topic : decision.response.topics) {
      if (topic.error_code == ErrorCode::none && assigned.contains(topic.name)) {
        state.add_manual({topic.topic_id, balance::whole_topic});
      }
    }
  });
}

void note_manual(const Image& image, const protocol::CreatePartitionsRequest& request,
                 Decision<protocol::CreatePartitionsResponse>& decision) {
  if (decision.records.empty()) return;
  change_for_operator(image, decision.records, [&](balance::State& state) {
    for (const auto& wanted : request.topics) {
      const Topic* topic = image.topic(wanted.name);
      if (topic != nullptr && wanted.assignments)
        state.add_manual({topic->id, balance::whole_topic});
    }
  });
}

}  // namespace cairn::metadata
