// SPDX-License-Identifier: Apache-2.0
#include "consume_arguments.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

#include <cairn/base/required.hpp>

#include "core/program.hpp"
#include "with_schemas.hpp"

namespace cairn::cli {

namespace {

/// One pattern for all: a topic matches if it matches any.
std::expected<std::string, std::string> any_of(const std::vector<std::string>& patterns) {
  std::string any;
  for (const auto& pattern : patterns) {
    const re2::RE2 alone(pattern, re2::RE2::Quiet);
    if (!alone.ok()) {
      return std::unexpected(fmt::format("--regex: '{}' is not a valid regular expression: {}",
                                         pattern, alone.error()));
    }
    any += (any.empty() ? "(?:" : "|(?:") + pattern + ")";
  }
  return any;
}

/// Null if the assignors suit the group protocol.
const char* why_wrong_assignors(const ConsumeArguments& arguments) {
  const auto& names = arguments.assignors;
  if (arguments.group_protocol == "classic") {
    const bool has_uniform = std::ranges::find(names, "uniform") != names.end();
    return has_uniform ? "--assignor uniform requires --group-protocol consumer" : nullptr;
  }
  if (names.empty() || (names.size() == 1 && (names[0] == "uniform" || names[0] == "range")))
    return nullptr;
  return "with --group-protocol consumer, --assignor must be uniform or range, given once";
}

client::ConsumerOptions options_of(const ConsumeArguments& arguments, const StartPoint& start) {
  client::ConsumerOptions options;
  options.group_id = arguments.group;
  options.group_instance_id = arguments.instance_id;
  options.auto_commit = false;
  options.max_poll_records = 5000;
  options.fetch_max_bytes = 4 << 20;  // a response must arrive within --timeout on a slow link
  options.offset_reset = start.kind == StartPoint::Kind::end ? client::OffsetReset::latest
                                                             : client::OffsetReset::earliest;
  options.isolation = arguments.isolation == "committed" ? client::Isolation::read_committed
                                                         : client::Isolation::read_uncommitted;
  options.session_timeout = duration_of(arguments.session_seconds);
  if (arguments.group_protocol == "consumer") {
    options.group_protocol = client::GroupProtocol::consumer;
    if (!arguments.assignors.empty()) options.remote_assignor = arguments.assignors.front();
    return options;
  }
  if (!arguments.assignors.empty()) options.assignors.clear();
  for (const auto& name : arguments.assignors) {
    options.assignors.push_back(required(group::assignor_named(name)));
  }
  return options;
}

Result<> select_range(const ConsumeArguments& arguments, WallTime now, ConsumePlan& plan) {
  using Kind = StartPoint::Kind;
  const auto range = parse_position_range(arguments.start, now);
  if (!range) return invalid(fmt::format("--offset: {}", range.error().why));
  plan.start = range->from;
  plan.until = range->until;
  if (arguments.until && plan.until) return invalid("--offset has an end already: omit --until");
  if (arguments.until) {
    TRY(plan.until, parse_start_point(*arguments.until, now));
  }
  if (!plan.until) return {};
  if (!arguments.share.empty()) return invalid("a share group cannot read a range");
  const StartPoint &from = plan.start, &until = *plan.until;
  const bool is_reversed =
      from.kind == Kind::before_end ? until.number > from.number : until.number < from.number;
  // Relative times are compared once the time is known.
  if (from.kind == until.kind && is_reversed && (from.kind != Kind::time || now != WallTime()))
    return invalid("the end of the range lies before its start");
  return {};
}

Result<> select_content(const ConsumeArguments& arguments, ConsumePlan& plan) {
  TRY(plan.filters, arguments.filters.filters());
  if (plan.filters.empty()) return {};
  if (!arguments.share.empty() || (!arguments.group.empty() && arguments.commit != "never")) {
    return invalid(
        "with a filter, the group would lose the records that do not match: omit --group and "
        "--share, or use --group with --commit never");
  }
  plan.matches = [filters = plan.filters, has_warned = false](
                     const client::PolledRecords&, const record::RecordView& record) mutable {
    constexpr std::size_t framed_size = 5;
    const std::string_view value = as_text(record.value.value_or(BytesView()));
    if (value.size() > framed_size && value.starts_with(std::string_view("\0\0", 2)) &&
        !std::exchange(has_warned, true)) {
      fmt::print(stderr,
                 "cairn: warning: the filter searches binary values; decode them with "
                 "--schema-registry or --value-form\n");
    }
    return matches_all(filters, {record});
  };
  return {};
}

void declare_selection(CLI::App& command, ConsumeArguments& arguments) {
  command
      .add_option("-p,--partition", arguments.partitions,
                  "Consume only these partitions, such as 0 or 0,2; repeatable; not with --group; "
                  "default: all partitions")
      ->delimiter(',')
      ->check(not_negative);
  command
      .add_option("-o,--offset", arguments.start,
                  fmt::format("Start position in each partition: {}; START:END also sets --until; "
                              "with --group, only beginning or end, used if no offset is committed",
                              position_forms))
      ->capture_default_str();
  // CLI11 would take an empty position for an absent one.
  command
      .add_option_function<std::string>(
          "--until", [&arguments](const std::string& text) { arguments.until = text; },
          "Exit before this position, which has the same forms, or at the current end if that "
          "comes first")
      ->check(check_position);
  arguments.filters.declare(command);
}

void declare_share_options(CLI::App& command, ConsumeArguments& arguments) {
  auto* share = command.add_option(
      "--share", arguments.share,
      "Consume as a member of this share group; --offset applies only to topics that are new to "
      "the group");
  share->check(
      [](const std::string& id) { return std::string(id.empty() ? "the group ID is empty" : ""); });
  for (const char* other :
       {"--group", "--regex", "--partition", "--exit", "--isolation", "--instance-id", "--assignor",
        "--group-protocol", "--commit", "--session-timeout"}) {
    share->excludes(other);
  }
  command
      .add_option("--ack", arguments.acknowledge,
                  "How to acknowledge each printed record with --share: accept it, release it for "
                  "another delivery (which counts towards the group's limit), or reject it")
      ->check(CLI::IsMember({"accept", "release", "reject"}))
      ->needs(share)
      ->capture_default_str();
}

}  // namespace

std::expected<ConsumePlan, std::string> ConsumeArguments::plan(WallTime now) const {
  ConsumePlan plan;
  Result<> selected = select_range(*this, now, plan);
  if (selected) selected = select_content(*this, plan);
  if (!selected) return std::unexpected(selected.error().message());
  if (format == "json") return std::unexpected("--format json would print that word: use --json");
  std::string why;
  auto parsed = RecordFormat::parse(format, why);
  if (!parsed) return std::unexpected("--format: " + why);
  plan.print = [format = *std::move(parsed)](std::string& to, const client::PolledRecords& among,
                                             const record::RecordView& record) {
    format.append(to, among.partition, record);
  };
  if (registry_url.empty() && (forms.key == Form::schema || forms.value == Form::schema))
    return std::unexpected("the form schema needs --schema-registry");
  if (idle_seconds) plan.idle_limit = duration_of(*idle_seconds);
  if (regex) {
    auto any = any_of(topics);
    if (!any) return std::unexpected(any.error());
    plan.pattern = *std::move(any);
  }
  if (!group.empty() && !partitions.empty()) {
    return std::unexpected(
        "--partition and --group are mutually exclusive: the group assigns the partitions");
  }
  if (const char* why = why_wrong_assignors(*this)) return std::unexpected(why);
  using Kind = StartPoint::Kind;
  if (!group.empty() && plan.start.kind != Kind::beginning && plan.start.kind != Kind::end) {
    return std::unexpected(
        "with --group, --offset must be beginning or end, and applies only to partitions without a "
        "committed offset (use `cairn group reset` for other positions)");
  }
  if (!group.empty() && commit != "never") {
    plan.commit = commit == "before" ? CommitWhen::before_output : CommitWhen::after_output;
  }
  if (acknowledge == "release") plan.acknowledge = client::Acknowledge::release;
  if (acknowledge == "reject") plan.acknowledge = client::Acknowledge::reject;
  plan.options = options_of(*this, plan.start);
  return plan;
}

void ConsumeArguments::declare(CLI::App& command) {
  command.add_option("TOPIC", topics, "Topics to consume, or regular expressions with --regex")
      ->required();
  command.add_flag(
      "--regex", regex,
      "Treat each TOPIC as a regular expression (RE2) that must match the whole topic name");
  declare_selection(command, *this);
  command.add_flag("-e,--exit", exit_at_end,
                   "Exit at the end of the partitions instead of waiting for new records");
  command.add_option("-c,--count", count, "Exit after this many records; default: no limit")
      ->check(not_negative);
  command
      .add_option("--idle", idle_seconds,
                  "Exit when no record has arrived for this many seconds; default: no limit")
      ->check(positive);
  command
      .add_option(
          "-f,--format", format,
          "Output format of each record: %t topic, %p partition, %o offset, %k key, %s value, %T "
          "timestamp in ms, %D timestamp as a date in UTC, %h headers, %K key length, %S value "
          "length; escapes: \\n \\t \\xHH")
      ->capture_default_str();
  command
      .add_option("--isolation", isolation,
                  "Isolation level; committed hides the records of open and aborted transactions")
      ->check(CLI::IsMember({"uncommitted", "committed"}))
      ->capture_default_str();
  command.add_option("-g,--group", group,
                     "Consume as a member of this consumer group; default: no group");
  command.add_option("--instance-id", instance_id,
                     "Static member ID within the group (group.instance.id)");
  command
      .add_option(
          "--assignor", assignors,
          "Partition assignment strategy of the group; classic protocol: repeatable, in order of "
          "preference, default range; consumer protocol: uniform or range, default chosen by the "
          "broker")
      ->check(CLI::IsMember({"range", "roundrobin", "sticky", "cooperative-sticky", "uniform"}));
  command
      .add_option("--group-protocol", group_protocol,
                  "Rebalance protocol (group.protocol); consumer falls back to classic if the "
                  "broker does not offer it")
      ->check(CLI::IsMember({"classic", "consumer"}))
      ->capture_default_str();
  command
      .add_option("--commit", commit,
                  "When to commit offsets with --group: after printing (at least once), before "
                  "printing (at most once) or never")
      ->check(CLI::IsMember({"after", "before", "never"}))
      ->capture_default_str();
  command
      .add_option("--session-timeout", session_seconds,
                  "Session timeout of the group member, in seconds; classic protocol only")
      ->check(positive)
      ->capture_default_str();
  add_registry_option(command, registry_url,
                      "Print the keys and values that name a schema of this registry as JSON");
  forms.declare(command, Forms::Use::consume);
  declare_share_options(command, *this);
}

}  // namespace cairn::cli
