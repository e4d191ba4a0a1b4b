# SPDX-License-Identifier: Apache-2.0
"""Steps with Kafka's command-line tools, whose output kafka_tools_test and kafka_names_test compare with a transcript.
The output is normalised: times, IDs, ports and measurements (NORMAL and the `extra` of a step) are replaced."""
import difflib
import re

from transcripts import assert_same_as_kafka

# Said by clients that a tool has left behind in its process, also in the midst of a line.
LEFT_BEHIND = re.compile(r"WARN org\.apache\.kafka\.clients\.NetworkClient.*\n?")
NORMAL = [
    (re.compile(r"console-consumer-\d+(?![\w-])"), "console-consumer-N"),
    (re.compile(r"127\.0\.0\.1:\d+"), "ADDRESS"),
    (re.compile(r"localhost/127\.0\.0\.1:\d+|localhost:\d+|/127\.0\.0\.1"), "ADDRESS"),
    (re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}"), "UUID"),
    (re.compile(r"(?<![\w-])[A-Za-z0-9_-]{22}(?![\w-])"), "ID"),
    (re.compile(r"/tmp/[\w./-]+"), "PATH"),
    (re.compile(r"\b1[6-9]\d{11}\b"), "TIME"),
    (re.compile(r"(LastFetchTimestamp|LastCaughtUpTimestamp)\s*:?\s*\S+"), r"\1"),
    (re.compile(r"[ \t]+"), " "),
    (re.compile(r"(?m)^\[\d{4}-\d\d-\d\d.*$\n?"), ""),
    (LEFT_BEHIND, ""),
    # Stack frames depend on the version of Java. Some tools print the exception by which the Toolbox ends them.
    (re.compile(r"(?m)^( at \S+\(.*\)| \.\.\. \d+ more|null\nTools\$Ended)$\n?"), ""),
    (re.compile(r"(?m) $"), ""),
]

# What Cairn prints, and what Kafka does in its place: Cairn flushes before it acknowledges.
NEVER = 9223372036854775807
ON_PURPOSE = [
    ("flush.messages=1 sensitive=false synonyms={DEFAULT_CONFIG:log.flush.interval.messages=1}",
     f"flush.messages={NEVER} sensitive=false synonyms={{DEFAULT_CONFIG:log.flush.interval.messages={NEVER}}}"),
    ("log.flush.interval.messages=1 sensitive=false synonyms={DEFAULT_CONFIG:log.flush.interval.messages=1}",
     f"log.flush.interval.messages={NEVER} sensitive=false synonyms={{DEFAULT_CONFIG:log.flush.interval.messages={NEVER}}}"),
]
NUMBER = r"\d+(?:\.\d+)?"
# Settings that the tests' Kafka has, and that the tools print.
LIKE_KAFKA = {f"{topic}.{key}": 1 for topic in ("transaction.state.log", "share.coordinator.state.topic")
              for key in ("replication.factor", "min.isr")}


def normalise(text, extra=()):
    for pattern, replacement in [*NORMAL, *extra]:
        text = pattern.sub(replacement, text)
    return text.strip()


class Recording:
    """The exit status and the output of each step against one broker. `run(name, *arguments, stdin)` runs a tool.
    A part is a function that makes steps; it needs the state that the parts before it have left."""

    def __init__(self, broker, run, parts, is_kafka, extra=(), order=False):
        self.broker, self.run, self.parts, self.is_kafka, self.extra, self.order = broker, run, parts, is_kafka, extra, order
        self.outputs = {}

    def up_to(self, last):
        """{step: (exit status, text)} of this part and of those before it. Each part runs once."""
        for part in self.parts[len(self.outputs):self.parts.index(last) + 1]:
            self.part = part.__name__
            self.outputs[self.part] = {}
            part(self)
        return {label: output for steps in self.outputs.values() for label, output in steps.items()}

    def step(self, name, *arguments, stdin=None, extra=(), order=False, flag="--bootstrap-server", on_purpose=()):
        """{bootstrap} in an argument is the broker's address. Each difference in `on_purpose` must be there."""
        filled = [str(one).format(bootstrap=self.broker.bootstrap) for one in arguments]
        status, printed = self.run(name, *([flag, self.broker.bootstrap] if flag else []), *filled, stdin=stdin)
        text = printed
        for cairns, kafkas in on_purpose:
            assert (kafkas if self.is_kafka else cairns) in text, f"the deliberate difference {cairns!r} is no longer printed"
            text = text.replace(cairns, kafkas)
        text = normalise(text, [*self.extra, *extra])
        label = " ".join([name, *map(str, arguments)]).replace(f"{self.broker.directory}/", "")
        self.note(label, status, "\n".join(sorted(text.splitlines())) if order or self.order else text)
        return printed

    def note(self, label, status, text):
        steps = self.outputs[self.part]
        steps[f"{self.part} {len(steps) + 1}: {label}"] = (status, text)

    def file(self, name, text):
        path = self.broker.directory / name
        path.write_text(text)
        return path

    def assert_matches(self, transcript, part):
        def of_part(steps):
            return {label: output for label, output in steps.items() if label.startswith(f"{part.__name__} ")}
        assert_same_output(of_part(self.up_to(part)), of_part(transcript))


def assert_same_output(cairn, kafka):
    """Each is {step: (exit status, text)}. The texts are long, so the lines that differ are printed first."""
    for label in cairn:
        if label in kafka and cairn[label] != kafka[label]:
            lines = (steps[label][1].splitlines() for steps in (kafka, cairn))
            print(label, *difflib.unified_diff(*lines, "Kafka", "Cairn", "", "", 1), sep="\n")
    assert cairn, "no step has run"
    assert_same_as_kafka(cairn, kafka)


def topics(c):
    c.step("topics", "--create", "--topic", "t1", "--partitions", 3, "--config", "retention.ms=3600000")
    c.step("topics", "--create", "--topic", "t2", "--partitions", 2, "--config", "cleanup.policy=compact")
    c.step("topics", "--create", "--topic", "t1")
    c.step("topics", "--create", "--topic", "no/good")
    c.step("topics", "--create", "--topic", "t3", "--replication-factor", 2)
    c.step("topics", "--create", "--topic", "t3", "--partitions", 0)
    c.step("topics", "--create", "--topic", "t3", "--config", "no.such.config=1")
    c.step("topics", "--create", "--topic", "t3", "--config", "retention.ms=soon")
    c.step("topics", "--list")
    c.step("topics", "--describe")
    c.step("topics", "--describe", "--topic", "missing")
    c.step("topics", "--alter", "--topic", "t2", "--partitions", 4)
    c.step("topics", "--alter", "--topic", "t2", "--partitions", 2)
    c.step("topics", "--describe", "--topic", "t2")


def configs(c):
    of_t1 = ("--entity-type", "topics", "--entity-name", "t1")
    c.step("configs", "--describe", *of_t1)
    c.step("configs", "--alter", *of_t1, "--add-config", "segment.bytes=1048576,max.message.bytes=2000000")
    c.step("configs", "--alter", *of_t1, "--delete-config", "retention.ms")
    c.step("configs", "--describe", *of_t1)
    c.step("configs", "--alter", *of_t1, "--add-config", "segment.bytes=none")
    c.step("configs", "--describe", "--all", *of_t1, on_purpose=ON_PURPOSE[:1])
    # How the quorum's voters are found is configured differently in the two.
    quorum = [(re.compile(r"(?m)^ *controller\.quorum\.(voters|bootstrap\.servers)=.*$\n?"), "")]
    c.step("configs", "--describe", "--all", "--entity-type", "brokers", "--entity-name", 1, extra=quorum,
           on_purpose=ON_PURPOSE[1:])
    of_broker, of_all = ("--entity-type", "brokers", "--entity-name", 1), ("--entity-type", "brokers", "--entity-default")
    c.step("configs", "--alter", *of_broker, "--add-config", "max.connections=5000,log.retention.ms=86400000")
    c.step("configs", "--alter", *of_all, "--add-config", "log.retention.ms=172800000,message.max.bytes=2000000")
    for entity in (of_broker, of_all, of_t1):
        c.step("configs", "--describe", *entity)
    c.step("configs", "--describe", "--all", *of_t1, on_purpose=ON_PURPOSE[:1])
    c.step("configs", "--alter", *of_broker, "--add-config", "num.partitions=7")
    c.step("configs", "--alter", *of_broker, "--add-config", "log.retention.ms=soon")
    c.step("configs", "--alter", *of_broker, "--delete-config", "max.connections,log.retention.ms")
    c.step("configs", "--alter", *of_all, "--delete-config", "log.retention.ms,message.max.bytes")
    for entity in (of_broker, of_all):
        c.step("configs", "--describe", *entity)


def quotas(c):
    user, client, both = ("--entity-type", "users", "--entity-name", "u"), ("--entity-type", "clients", "--entity-name", "c"), \
        ("--entity-type", "users", "--entity-name", "u", "--entity-type", "clients", "--entity-name", "c")
    address, others = ("--entity-type", "ips", "--entity-name", "192.0.2.1"), ("--entity-type", "users", "--entity-default")
    c.step("configs", "--alter", *user, "--add-config", "producer_byte_rate=1024,consumer_byte_rate=2048")
    c.step("configs", "--alter", *both, "--add-config", "request_percentage=12.5")
    c.step("configs", "--alter", *others, "--add-config", "producer_byte_rate=4096")
    c.step("configs", "--alter", "--client-defaults", "--add-config", "controller_mutation_rate=0.5")
    c.step("configs", "--alter", *address, "--add-config", "connection_creation_rate=1000")
    for entity in (user, client, both, others, address, ("--entity-type", "users"), ("--entity-type", "clients"), ("--ip-defaults",)):
        c.step("configs", "--describe", *entity, order=True)
    for wrong in ("producer_byte_rate=1.5", "producer_byte_rate=0", "connection_creation_rate=5", "nothing=1", "producer_byte_rate=x"):
        c.step("configs", "--alter", *user, "--add-config", wrong)
    c.step("configs", "--alter", *address, "--add-config", "producer_byte_rate=5")
    c.step("configs", "--alter", *user, "--delete-config", "consumer_byte_rate")
    c.step("configs", "--alter", *user, "--delete-config", "consumer_byte_rate")
    c.step("configs", "--describe", *user)
    c.step("configs", "--alter", *user, "--delete-config", "producer_byte_rate")
    c.step("configs", "--alter", *both, "--delete-config", "request_percentage")
    c.step("configs", "--alter", *others, "--delete-config", "producer_byte_rate")
    c.step("configs", "--alter", "--client-defaults", "--delete-config", "controller_mutation_rate")
    c.step("configs", "--alter", *address, "--delete-config", "connection_creation_rate")
    c.step("configs", "--describe", "--entity-type", "users")


def produce_and_consume(c):
    lines = "".join(f"k{i % 5}:value {i}\n" for i in range(100))
    c.step("console-producer", "--topic", "t1", "--property", "parse.key=true", "--property", "key.separator=:",
           stdin=lines)
    for codec in ("gzip", "snappy", "lz4", "zstd"):
        c.step("console-producer", "--topic", "t2", "--compression-codec", codec, "--property", "parse.key=true",
               "--property", "key.separator=:", stdin=lines)
    c.step("console-consumer", "--topic", "t1", "--from-beginning", "--max-messages", 100, "--property",
           "print.key=true", "--property", "print.partition=true", "--group", "g1",
           "--command-property", "auto.commit.interval.ms=3600000", order=True)  # one commit, however long it takes
    c.step("console-consumer", "--topic", "t1", "--partition", 1, "--offset", 5, "--max-messages", 3, "--property",
           "print.offset=true")
    c.step("console-consumer", "--topic", "t2", "--from-beginning", "--max-messages", 400, order=True)
    c.step("get-offsets", "--topic", "t1")
    c.step("get-offsets", "--topic", "t1", "--time", "earliest")
    c.step("topics", "--create", "--topic", "times", "--partitions", 1)
    for value in ("one", "two", "three"):  # each in a batch of its own, at a time of its own
        c.step("console-producer", "--topic", "times", stdin=f"{value}\n")
    for time_ in ("max-timestamp", "latest", "earliest", "earliest-local", "latest-tiered", 0, 4102444800000):
        c.step("get-offsets", "--topic", "times", "--time", time_)


def groups(c):
    c.step("consumer-groups", "--list", order=True)  # by ids that are drawn
    c.step("consumer-groups", "--describe", "--group", "g1")
    c.step("consumer-groups", "--describe", "--group", "g1", "--state")
    c.step("consumer-groups", "--describe", "--group", "nobody")
    c.step("consumer-groups", "--reset-offsets", "--group", "g1", "--topic", "t1", "--to-offset", 2, "--execute")
    c.step("consumer-groups", "--reset-offsets", "--group", "g1", "--topic", "t1:0", "--shift-by", 3, "--execute")
    c.step("consumer-groups", "--describe", "--group", "g1")
    c.step("consumer-groups", "--delete-offsets", "--group", "g1", "--topic", "t1")
    c.step("consumer-groups", "--delete", "--group", "g1")
    c.step("consumer-groups", "--list", order=True)  # by ids that are drawn


def records_and_directories(c):
    request = c.file("delete.json", '{"partitions":[{"topic":"t1","partition":0,"offset":3}],"version":1}')
    c.step("delete-records", "--offset-json-file", request)
    c.step("get-offsets", "--topic", "t1", "--time", "earliest")
    size = [(re.compile(r'"size":\d+'), '"size":N')]
    c.step("log-dirs", "--describe", "--topic-list", "t1", extra=size)


def quorum(c):
    # How many records the log has; epoch, lag, voters, observers, roles and their layout are compared.
    c.step("metadata-quorum", "describe", "--status", extra=[(re.compile(r"HighWatermark: \d+"), "HighWatermark: N")])
    c.step("metadata-quorum", "describe", "--replication", extra=[(re.compile(r"(?m)^(1 \S+) \d+ "), r"\1 N ")])
    c.step("topics", "--delete", "--topic", "t2")
    c.step("topics", "--list")
