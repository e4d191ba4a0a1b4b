// SPDX-License-Identifier: Apache-2.0
// The one list of Kafka's tools, and `cairn kafka-tools`, which prints it.
#include "tool_list.hpp"

#include <algorithm>

#include "core/output.hpp"
#include "core/program.hpp"

namespace cairn::cli::kafka {

namespace {

/// A tool that cairn does not implement.
constexpr Tool missing(std::string_view name, std::string_view what, std::string_view instead) {
  return {.name = name, .what = what, .instead = instead, .commands = "", .options = {}};
}

constexpr std::string_view needs_java =
    "It runs on Java: take it from Kafka; it works with cairnd.";

constexpr Tool missing_tools[] = {
    missing("connect-distributed", "runs workers of Kafka Connect", needs_java),
    missing("connect-mirror-maker", "copies topics between clusters", needs_java),
    missing("connect-plugin-path", "lists plug-ins of Kafka Connect", needs_java),
    missing("connect-standalone", "runs one worker of Kafka Connect", needs_java),
    missing("kafka-acls", "manages permissions", "The nearest is `cairn acl`."),
    missing("kafka-client-metrics", "says what clients shall measure",
            "Clients are not asked for their metrics; `cairn config` has the other settings."),
    missing("kafka-console-share-consumer", "prints records as a member of a share group",
            "The nearest is `cairn consume TOPIC --share GROUP`."),
    missing("kafka-delegation-tokens", "manages delegation tokens",
            "The nearest is `cairn token`."),
    missing("kafka-dump-log", "prints the files of a partition",
            "The nearest is `cairn log dump FILE`."),
    missing("kafka-e2e-latency", "measures how long a record is on its way",
            "The nearest is `cairn perf latency TOPIC`."),
    missing("kafka-jmx", "prints what a Java process measures",
            "cairnd has its metrics at http://127.0.0.1:9404/metrics."),
    missing("kafka-metadata-shell", "looks into the metadata log",
            "The nearest is `cairn log dump DIR/__cluster_metadata-0`."),
    missing("kafka-replica-verification", "compares replicas",
            "The nearest is `cairn cluster health`."),
    missing("kafka-share-consumer-perf-test", "measures share groups",
            "The nearest is `cairn perf consume TOPIC --group GROUP`."),
    missing("kafka-share-groups", "manages share groups", "The nearest is `cairn group`."),
    missing("kafka-streams-application-reset", "resets an application of Kafka Streams",
            "The nearest is `cairn group reset GROUP`, and `cairn topic delete` for its topics."),
    missing("kafka-streams-groups", "manages groups of Kafka Streams",
            "The nearest is `cairn group`."),
    missing("kafka-verifiable-consumer", "consumes for Kafka's own tests", needs_java),
    missing("kafka-verifiable-producer", "produces for Kafka's own tests", needs_java),
};

constexpr const Tool* own_tools[] = {&cub_tool,
                                     &broker_api_versions_tool,
                                     &cluster_tool,
                                     &configs_tool,
                                     &console_consumer_tool,
                                     &console_producer_tool,
                                     &consumer_groups_tool,
                                     &consumer_perf_tool,
                                     &delete_records_tool,
                                     &features_tool,
                                     &get_offsets_tool,
                                     &groups_tool,
                                     &leader_election_tool,
                                     &log_dirs_tool,
                                     &metadata_quorum_tool,
                                     &producer_perf_tool,
                                     &kafka_ready_tool,
                                     &reassign_partitions_tool,
                                     &run_class_tool,
                                     &server_start_tool,
                                     &server_stop_tool,
                                     &storage_tool,
                                     &topics_tool,
                                     &transactions_tool};

std::vector<const Tool*> sorted_tools() {
  std::vector<const Tool*> all(std::begin(own_tools), std::end(own_tools));
  for (const Tool& tool : missing_tools) all.push_back(&tool);
  std::ranges::sort(all, {}, [](const Tool* tool) { return tool->name; });
  return all;
}

}  // namespace

std::span<const Tool* const> tools() {
  static const std::vector<const Tool*> all = sorted_tools();
  return all;
}

}  // namespace cairn::cli::kafka

namespace cairn::cli {

void add_kafka_tools(CLI::App& app, Program& program) {
  auto names = std::make_shared<bool>(false);
  auto* command = add_command(app, "kafka-tools", "List the Kafka tools that cairn emulates",
                              "cairn kafka-tools --names\n"
                              "  cairn kafka-topics --bootstrap-server 127.0.0.1:9092 --list\n"
                              "  ln -s $(which cairn) /usr/local/bin/kafka-topics.sh");
  command->add_flag("--names", *names, "Print only the names, one per line");
  command->callback([&program, names] {
    Printer out;
    Table table({"NAME", "WHAT IT DOES", "CAIRN'S OWN COMMAND"});
    for (const auto* tool : kafka::tools()) {
      if (*names) out.line(tool->name);
      if (!tool->exists()) continue;
      table.add({std::string(tool->name), std::string(tool->what), std::string(tool->instead)});
    }
    if (!*names) out.buffer() = table.text();
    program.chosen = nullptr;
  });
}

}  // namespace cairn::cli
