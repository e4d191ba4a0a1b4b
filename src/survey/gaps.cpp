// SPDX-License-Identifier: Apache-2.0
// What a survey has not found out. A gap that may hide a problem makes the facts inconclusive.
#include <algorithm>

#include <cairn/base/display.hpp>

#include "inquiry.hpp"

namespace cairn::survey {
namespace {

using diagnosis::GroupFacts;
using diagnosis::Subject;

bool is_denial(ErrorCode code) {
  return code == ErrorCode::cluster_authorization_failed ||
         code == ErrorCode::topic_authorization_failed ||
         code == ErrorCode::group_authorization_failed ||
         code == ErrorCode::transactional_id_authorization_failed;
}

bool is_topic_in_question(const Subject& subject, std::string_view topic) {
  return subject.kind == Subject::Kind::cluster || subject.topic() == topic;
}

/// Whether a finding about the group's lag would be shown for the subject.
bool is_group_in_question(const Subject& subject, const GroupFacts& group) {
  if (subject.kind == Subject::Kind::cluster) return true;
  if (subject.kind == Subject::Kind::group) return subject.name == group.id();
  if (subject.kind == Subject::Kind::client) {
    return std::ranges::any_of(group.description.members, [&](const client::GroupMember& member) {
      return member.client_id == subject.name || member.host == "/" + subject.name;
    });
  }
  return std::ranges::any_of(group.offsets, [&](const diagnosis::GroupOffset& offset) {
    return offset.partition.topic == subject.topic();
  });
}

/// The groups in question that have unread records of an unknown age, by the reason.
struct UnknownAges {
  std::set<std::string> denied = {}, failed = {}, skipped = {}, unread = {};

  void add(const Inquiry& inquiry, const GroupFacts& group, const diagnosis::GroupOffset& offset) {
    if (offset.lag == 0 || offset.first_unread) return;
    const client::TopicMetadata* const topic = inquiry.facts.topic(offset.partition.topic);
    if (topic == nullptr || inquiry.facts.log(offset.partition) == nullptr) return;  // deleted
    if (!offset.lag) {
      failed.insert(group.id());
    } else if (inquiry.skipped_ages.contains({offset.partition, offset.committed})) {
      skipped.insert(group.id());
    } else {
      (inquiry.may(AclOperation::read, *topic) ? unread : denied).insert(group.id());
    }
  }
};

void note_unknown_ages(Inquiry& inquiry, const Subject& subject) {
  UnknownAges unknown;
  for (const GroupFacts& group : inquiry.facts.groups) {
    if (!is_group_in_question(subject, group)) continue;
    for (const diagnosis::GroupOffset& offset : group.offsets) {
      if (subject.topic().empty() || subject.topic() == offset.partition.topic)
        unknown.add(inquiry, group, offset);
    }
  }
  const auto of = [](const char* what, const std::set<std::string>& groups) {
    return fmt::format("{} of {}", what, counted(std::ssize(groups), "group"));
  };
  if (!unknown.denied.empty()) {
    inquiry.note_unavailable(
        of("the age of the lag", unknown.denied),
        fail(ErrorCode::topic_authorization_failed, "it needs the Read permission on their topics")
            .error());
  }
  if (!unknown.failed.empty()) {
    inquiry.note_unavailable(
        of("the lag", unknown.failed),
        fail(ErrorCode::leader_not_available, "no leader has returned the end offset").error());
  }
  if (!unknown.skipped.empty()) {
    inquiry.facts.exceeds_limits = true;
    inquiry.facts.unavailable.push_back(
        of("the progress", unknown.skipped) +
        ": the survey reached its limit of time or bytes before it had read the oldest unread "
        "records");
  }
  if (!unknown.unread.empty()) {
    inquiry.facts.unavailable.push_back(
        of("the age of the lag", unknown.unread) +
        ": it needs record timestamps, and each survey reads only a limited number of records");
  }
}

template <class Predicate>
std::vector<std::string> first_examined(Facts& facts, std::vector<std::string> names,
                                        std::size_t most, const char* noun,
                                        Predicate may_hide_finding) {
  if (names.size() <= most) return names;
  facts.exceeds_limits |= std::ranges::any_of(std::span(names).subspan(most), may_hide_finding);
  facts.unavailable.push_back(
      fmt::format("the details of {} {}: one survey examines {}; use `cairn why` for another",
                  names.size() - most, noun, most));
  names.resize(most);
  return names;
}

}  // namespace

/// A broker that lacks a feature, such as Apache Kafka, has nothing more to report.
void Inquiry::note_unavailable(std::string_view what, const Error& error) {
  facts.lacks_permission |= is_denial(error.code);
  facts.is_complete &= is_denial(error.code) || error.code == ErrorCode::unsupported_version;
  facts.unavailable.push_back(fmt::format("{}: {}", what, error.message()));
}

/// An application's user may examine its own topic or group without permissions on the cluster.
void note_permissions(Inquiry& inquiry, const diagnosis::Question& question) {
  Facts& facts = inquiry.facts;
  facts.knows_quorum = inquiry.may(AclOperation::describe);
  facts.knows_reports = inquiry.may(AclOperation::describe_configs);
  const bool is_own =
      !question.subject.topic().empty() || question.subject.kind == Subject::Kind::group;
  facts.lacks_permission |= !is_own && (!facts.knows_quorum || !facts.knows_reports);
  if (!facts.knows_quorum)
    facts.unavailable.emplace_back(
        "the quorum, disks and reassignments: they need the Describe permission on the cluster");
  if (!facts.knows_reports)
    facts.unavailable.emplace_back(
        "the brokers' histories: they need the DescribeConfigs permission on the cluster");
}

void note_silent_brokers(Inquiry& inquiry) {
  Facts& facts = inquiry.facts;
  facts.timeout = inquiry.cluster.options().api_timeout;
  for (const auto& [id, why] : facts.status.silent) {
    facts.is_complete = false;
    facts.unavailable.push_back(
        fmt::format("the groups, offsets and history of broker {}: {}", id,
                    facts.timed_out.contains(id)
                        ? "no response within the timeout of " + human_duration(facts.timeout)
                        : why));
  }
}

void note_unknown_store_owners(Inquiry& inquiry) {
  Facts& facts = inquiry.facts;
  std::map<BrokerId, const status::Report*> reports;
  for (const auto& [id, broker] : facts.brokers) reports[id] = &broker.report;
  const diagnosis::StorageStatus storage = diagnosis::merge_storage(facts.status.cluster, reports);
  for (const auto& [id, one] : storage.stores) {
    if (!one.awaits_owner || !one.store.error.empty()) continue;  // an error is a finding
    facts.is_complete = false;
    facts.unavailable.push_back(
        fmt::format("the owner of {}: broker {} has not confirmed it yet", one.store.url, id));
  }
}

void note_unknown_topics(Inquiry& inquiry, const diagnosis::Question& question) {
  for (const client::TopicMetadata& topic : inquiry.undescribed) {
    if (topic.error == ErrorCode::unknown_topic_or_partition) continue;  // deleted meanwhile
    if (is_topic_in_question(question.subject, topic.name))
      inquiry.note_unavailable("topic " + topic.name, rejected(topic.error).error());
  }
  const auto is_denied = [&](const std::string& topic) {
    return is_topic_in_question(question.subject, topic);
  };
  if (std::ranges::none_of(inquiry.unreadable_transactions, is_denied)) return;
  inquiry.note_unavailable(
      "the open transactions",
      fail(ErrorCode::topic_authorization_failed, "they need the Read permission on their topics")
          .error());
}

void note_unknown_groups(Inquiry& inquiry, const diagnosis::Question& question) {
  std::map<ErrorCode, std::int64_t> counts;
  for (const auto& [id, code] : inquiry.group_errors) {
    const GroupFacts* const group = inquiry.facts.group(id);
    if (group != nullptr && is_group_in_question(question.subject, *group)) ++counts[code];
  }
  for (const auto& [code, count] : counts) {
    inquiry.note_unavailable(fmt::format("the members and offsets of {}", counted(count, "group")),
                             rejected(code).error());
  }
  note_unknown_ages(inquiry, question.subject);
}

std::vector<std::string> limit_groups(Inquiry& inquiry, const diagnosis::Question& question,
                                      std::size_t most) {
  Facts& facts = inquiry.facts;
  const auto may_hide_finding = [&](const std::string& id) {
    const GroupFacts* const group = facts.group(id);
    return group != nullptr && is_group_in_question(question.subject, *group) &&
           depends_on_details(facts, *group, question);
  };
  return first_examined(facts, groups_to_examine(facts, question), most, "groups",
                        may_hide_finding);
}

std::vector<std::string> limit_topics(Inquiry& inquiry, const diagnosis::Question& question,
                                      std::size_t most) {
  Facts& facts = inquiry.facts;
  const auto may_hide_finding = [&](const std::string& name) {
    const client::TopicMetadata* const topic = facts.topic(name);
    return topic != nullptr && is_topic_in_question(question.subject, name) &&
           depends_on_details(facts, *topic);
  };
  return first_examined(facts, topics_to_examine(facts, question), most, "topics",
                        may_hide_finding);
}

/// A request that names such a topic would be logged as a denial, so the topics are listed again,
/// which shows those that were only created during the survey.
runtime::Task<Result<>> check_hidden_topics(Inquiry& inquiry) {
  std::set<std::string> hidden;
  for (const auto& [id, response] : inquiry.log_dirs) {
    for (const auto& directory : response.results) {
      for (const auto& topic : directory.topics) {
        if (inquiry.facts.topic(topic.name) == nullptr) hidden.insert(topic.name);
      }
    }
  }
  if (hidden.empty()) co_return Result<>();
  Inquiry later{inquiry.cluster};
  CO_TRY(co_await add_topics(later, std::nullopt));
  for (const client::TopicMetadata& topic : later.facts.status.topics) hidden.erase(topic.name);
  if (hidden.empty()) co_return Result<>();
  co_return fail(ErrorCode::topic_authorization_failed, "the user may not describe all topics",
                 fmt::format("the user lacks the Describe permission on {}",
                             counted(std::ssize(hidden), "topic")));
}

}  // namespace cairn::survey
