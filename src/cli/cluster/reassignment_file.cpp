// SPDX-License-Identifier: Apache-2.0
#include "reassignment_file.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <cairn/base/text.hpp>

#include "core/output.hpp"

namespace cairn::cli {

namespace {

using Refusal = std::unexpected<std::string>;

using Value = nlohmann::json;

/// A member of an object; null if this is none, or has no such member.
const Value* member(const Value& object, const char* name) {
  if (!object.is_object()) return nullptr;
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

const Value* list(const Value& object, const char* name) {
  const Value* found = member(object, name);
  return found && found->is_array() ? found : nullptr;
}

std::optional<std::int32_t> number_of(const Value* value) {
  if (!value || !value->is_number_unsigned()) return std::nullopt;
  const auto number = value->get<std::uint64_t>();
  if (number > std::numeric_limits<std::int32_t>::max()) return std::nullopt;
  return static_cast<std::int32_t>(number);
}

bool has_duplicates(std::vector<BrokerId> ids) {
  std::ranges::sort(ids);
  return std::ranges::adjacent_find(ids) != ids.end();
}

std::expected<std::vector<BrokerId>, std::string> replicas_from(const Value& entry,
                                                                const TopicPartition& id) {
  const Value* replicas = list(entry, "replicas");
  if (!replicas || replicas->empty()) {
    return Refusal(fmt::format("{}: \"replicas\" must be a list of broker IDs", id));
  }
  std::vector<BrokerId> out;
  for (const Value& value : *replicas) {
    const auto number = number_of(&value);
    if (!number) return Refusal(fmt::format("{}: \"replicas\" must contain only broker IDs", id));
    out.emplace_back(*number);
  }
  if (has_duplicates(out)) return Refusal(fmt::format("{}: \"replicas\" lists a broker twice", id));
  return out;
}

/// False unless "log_dirs" is absent, or has a path or "any" for each replica.
bool add_directories(const Value& entry, const TopicPartition& id,
                     const std::vector<BrokerId>& replicas, PlannedDirectories& directories) {
  const Value* paths = list(entry, "log_dirs");
  if (!paths) return true;
  if (std::ranges::all_of(*paths, [](const Value& each) { return each == "any"; })) return true;
  if (paths->size() != replicas.size()) return false;
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const Value& path = (*paths)[i];
    if (!path.is_string()) return false;
    if (path != "any") directories[{id, replicas[i]}] = path.get<std::string>();
  }
  return true;
}

}  // namespace

std::expected<ReassignmentFile, std::string> read_reassignment(std::string_view text) {
  Value root;
  try {
    root = Value::parse(text);
  } catch (const Value::exception& error) {
    const std::string_view what = error.what();  // "[its number] in words"
    return Refusal(fmt::format("invalid JSON: {}", what.substr(what.find("] ") + 2)));
  }
  const Value* version = member(root, "version");
  if (version && number_of(version) != 1) return Refusal("only version 1 is supported");
  const Value* entries = list(root, "partitions");
  if (!entries) return Refusal("the \"partitions\" array is missing");
  Plan plan;
  PlannedDirectories directories;
  for (const Value& entry : *entries) {
    const Value* topic = member(entry, "topic");
    const std::string name = topic && topic->is_string() ? topic->get<std::string>() : "";
    const auto index = number_of(member(entry, "partition"));
    if (name.empty() || !index) {
      return Refusal("each entry of \"partitions\" needs \"topic\" and \"partition\"");
    }
    const TopicPartition id{name, PartitionIndex(*index)};
    auto replicas = replicas_from(entry, id);
    if (!replicas) return Refusal(replicas.error());
    if (!add_directories(entry, id, *replicas, directories)) {
      return Refusal(fmt::format(R"({}: "log_dirs" needs a path or "any" for each replica)", id));
    }
    if (!plan.emplace(id, *std::move(replicas)).second) {
      return Refusal(fmt::format("{}: the partition is listed twice", id));
    }
  }
  if (plan.empty()) return Refusal("the \"partitions\" array is empty");
  return ReassignmentFile{std::move(plan), std::move(directories)};
}

std::string write_reassignment(const Plan& plan) {
  Json json;
  json.begin_object().field("version", std::int64_t{1}).key("partitions").begin_array();
  for (const auto& [id, replicas] : plan) {
    json.begin_object().field("topic", id.topic).field("partition", id.partition.value());
    json.key("replicas").begin_array();
    for (const auto replica : replicas) json.value(replica.value());
    json.end_array().end_object();
  }
  return std::move(json.end_array().end_object().text());
}

std::optional<std::vector<BrokerId>> read_broker_ids(std::string_view text) {
  std::vector<BrokerId> out;
  for (const std::string_view word : text::split(text, ',')) {
    const std::int32_t number = text::number<std::int32_t>(word).value_or(-1);
    if (number < 0) return std::nullopt;
    out.emplace_back(number);
  }
  if (has_duplicates(out)) return std::nullopt;
  return out;
}

}  // namespace cairn::cli
