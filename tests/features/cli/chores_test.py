# SPDX-License-Identifier: Apache-2.0
"""A developer's daily chores with the `cairn` command, against Cairn and against Kafka: listing, copying, ranges, filters,
trimming, and the hints after a typo."""
import base64
import datetime
import json
import random
import socket
import subprocess
import urllib.request

import pytest

from command_line import Cli
from waiting import WAIT_SECONDS, eventually

SETTINGS = {"shared": True, "offsets_topic_num_partitions": 2, "group_initial_rebalance_delay_ms": 0}
pytestmark = [pytest.mark.cluster(**SETTINGS), pytest.mark.kafka(**SETTINGS), pytest.mark.seconds(30)]
AN_HOUR_MS = 3_600_000


@pytest.fixture(params=["cluster", pytest.param("kafka", marks=[pytest.mark.with_clients, pytest.mark.staged])], ids=["cairn", "kafka"])
def cairn(request):
    return Cli(request.getfixturevalue(request.param).bootstrap)


def create(cairn, topic, partitions=1, *options):
    cairn("topic", "create", topic, "-p", partitions, *options)
    cairn("consume", topic, "--exit")  # waits until the leaders serve


def write(cairn, topic, records, *options):
    cairn("produce", topic, "--json", *options, stdin="".join(json.dumps(record) + "\n" for record in records))


def values(cairn, topic, *options):
    return cairn("consume", topic, "--exit", *options).split()


def hourly(cairn, topic):
    """Values 0 to 9, the last of which is half an hour old. Returns their times."""
    now = int(datetime.datetime.now(datetime.UTC).timestamp()) * 1000
    times = [now - (9 - n) * AN_HOUR_MS - AN_HOUR_MS // 2 for n in range(10)]
    create(cairn, topic)
    write(cairn, topic, [{"value": str(n), "timestamp": time} for n, time in enumerate(times)])
    return [datetime.datetime.fromtimestamp(time / 1000, datetime.UTC) for time in times]


def errors(cairn, *words, code=0, **options):
    done = cairn.attempt(*words, **options)
    assert done.returncode == code, done
    return done.stderr


def test_lists_show_counts_sizes_members_and_lag(cairn):
    create(cairn, "counted", 2)
    cairn("produce", "counted", "-p", 1, stdin="record\n" * 10)
    cairn("topic", "trim", "counted", "-p", 1, "--before", 3)
    cairn("group", "reset", "counting", "--topic", "counted:1", "--to", 4)
    [listed] = [topic for topic in cairn.json("topic", "list") if topic["topic"] == "counted"]
    assert listed["records"] == 7 and listed["size_bytes"] > 100, listed
    partitions = cairn.json("topic", "describe", "counted")[0]["partitions"]
    assert [(one["start"], one["end"], one["records"]) for one in partitions] == [(0, 0, 0), (3, 10, 7)]
    assert cairn("topic", "describe", "counted").splitlines()[-1].split()[4:8] == ["-", "3", "10", "7"]

    def figures():
        return next((group["members"], group["lag"]) for group in cairn.json("group", "list") if group["group"] == "counting")
    assert figures() == (0, 6)

    def has_read_all():
        assert figures() == (1, 0)
    with cairn.in_background("consume", "counted", "-g", "counting"):
        eventually(has_read_all)


def test_json_copies_records_exactly(cairn):
    chance = random.Random(78)

    def content(name):
        noise = chance.randbytes(chance.randrange(1, 40))
        return chance.choice([{name: None}, {name: ""}, {name: "null"}, {name: "\0\r\n\\\"é\u2028"},
                              {f"{name}_base64": base64.b64encode(b"\xff" + noise).decode()}])
    records = [{"partition": n % 3, "timestamp": 1_700_000_000_000 + chance.randrange(10**9), **content("key"), **content("value"),
                "headers": [{"key": chance.choice(["", "a", "a=b,c"]), **content("value")} for _ in range(n % 4)]} for n in range(300)]
    records.append({"partition": 0, "timestamp": 0, "headers": [], "key": None,
                    "value": "\1" * 900_000})
    for topic in ("original", "copy"):
        create(cairn, topic, 3, "-c", "retention.ms=-1")
    write(cairn, "original", records, "--keep-partitions")
    cairn("produce", "copy", "--json", "--keep-partitions", stdin=cairn("consume", "original", "--exit", "--json"))
    copied = [json.loads(line) for line in cairn("consume", "copy", "--exit", "--json").split("\n")[:-1]]
    for record in copied:
        del record["topic"], record["offset"]
    assert sorted(copied, key=lambda one: one["partition"]) == sorted(records, key=lambda one: one["partition"])


def test_json_stops_at_a_line_that_is_no_record(cli):
    create(cli, "strict")
    said = errors(cli, "produce", "strict", "--json", stdin='{"value":"a"}\r\n\r\n{"id":7}\n{"value":"b"}\n', code=1)
    assert "line 3" in said and "omit it" in said and values(cli, "strict") == ["a"], said


def test_a_file_is_one_record(cli, folder):
    create(cli, "whole")
    content = b'\xef\xbb\xbf{\r\n  "id": 7\r\n}\n' + bytes(range(256)) * 2000
    (folder / "file").write_bytes(content)
    cli("produce", "whole", folder / "file", "--whole", "-k", "key")
    cli("produce", "whole", "--whole")
    printed = subprocess.run(cli.command("consume", "whole", "-e", "-f", "%k|%S|%s"), capture_output=True, check=True).stdout
    assert printed == b"key|%d|" % len(content) + content + b"|0|"
    assert "--max-request-size" in errors(cli, "produce", "whole", "--whole", stdin="x" * 3_000_000, code=1)
    assert "--whole" in errors(cli, "produce", "whole", stdin='{\n  "id": 7\n}\n')


def test_blank_lines_are_counted_or_skipped(cli):
    create(cli, "blank")
    assert "1 of 3 lines were blank" in errors(cli, "produce", "blank", stdin="a\n\nb\n")
    assert errors(cli, "produce", "blank", "--skip-blank", stdin="c\n\nd\n") == ""
    assert cli("consume", "blank", "-e") == "a\n\nb\nc\nd\n"


def test_the_invalid_record_of_a_batch_is_named(cairn):
    create(cairn, "keyed", 1, "-c", "cleanup.policy=compact")
    assert "line 2" in errors(cairn, "produce", "keyed", "-K", ":", "--linger", 500, stdin="k:1\nnokey\nk:3\n", code=1)


def test_ranges_of_offsets_and_times(cairn):
    times = hourly(cairn, "ranged")
    east = datetime.timezone(datetime.timedelta(hours=5, minutes=30))
    assert values(cairn, "ranged", "-o", "-2h") == ["8", "9"]
    assert cairn("consume", "ranged", "-o", "5:8").split() == ["5", "6", "7"]
    assert cairn("consume", "ranged", "-o", f"@{times[2]:%Y-%m-%d %H:%M:%S} UTC", "--until",
                 times[4].astimezone(east).isoformat()).split() == ["2", "3"]
    assert cairn("consume", "ranged", "-o", "-3", "--until", "-1").split() == ["7", "8"]
    assert cairn("consume", "ranged", "-o", 8, "--until", 1000).split() == ["8", "9"]
    assert cairn("consume", "ranged", "--until", "-1w") == ""
    assert "before its start" in errors(cairn, "consume", "ranged", "-o", "-1h", "--until", "-2h", code=2)
    assert cairn("consume", "ranged", "-n", 1, "-f", "%D %v") == f"{times[0]:%Y-%m-%dT%H:%M:%S}.000Z 0"
    assert cairn.json("group", "seek", "ranging", "--topic", "ranged", "--to", "3 hours ago")[0]["to"] == 7
    for until, printed, committed in ((3, [], 7), (9, ["7", "8"], 9)):
        assert cairn("consume", "ranged", "-g", "ranging", "--until", until).split() == printed
        assert cairn.json("group", "describe", "ranging")[0]["partitions"][0]["committed"] == committed
    assert cairn.json("group", "reset", "cloned", "--to-group", "ranging")[0]["to"] == 9


def test_filters(cli):
    create(cli, "filtered")
    write(cli, "filtered", [{"key": f"order-{n}", "value": {"user": {"id": n % 3}}, "headers": [{"key": "trace", "value": f"t{n}"}][:n % 2]}
                            for n in range(12)])

    def offsets(*options):
        return [int(offset) for offset in values(cli, "filtered", "-f", r"%o\n", *options)]
    assert offsets("--filter-key", "order-1") == [1, 10, 11]
    assert offsets("--filter-key", "^order-1$", "--filter-regex") == [1]
    assert offsets("--filter-header", "trace", "--filter-field", "user.id=0") == [3, 9]
    assert offsets("--filter-header", "trace=t5") == offsets("--filter", "t5") == [5]
    assert offsets("--filter-value", ": 2", "--count", 2) == [2, 5]
    assert offsets("--filter-key", "6f726465722d37", "--key-form", "hex") == [7]
    assert "would lose" in errors(cli, "consume", "filtered", "--filter", "x", "-g", "filtering", code=2)


def test_trim(cairn):
    hourly(cairn, "trimmed")
    assert cairn.json("topic", "trim", "trimmed", "--before", "end", "--dry-run")[0]["deleted"] == 10
    assert "ends at offset 10" in errors(cairn, "topic", "trim", "trimmed", "--before", 11, code=1)
    assert "no partition 1" in errors(cairn, "topic", "trim", "trimmed", "--before", 1, "-p", 1, code=1)
    assert len(values(cairn, "trimmed")) == 10
    for before, left in (("-7h", 7), (1, 7), (-2, 2), ("end", 0)):
        assert cairn.json("topic", "trim", "trimmed", "--before", before)[0]["remaining"] == left == len(values(cairn, "trimmed"))


def test_trim_spares_protected_compacted_and_internal_topics(cli):
    create(cli, "precious")
    create(cli, "state", 1, "-c", "cleanup.policy=compact")
    cli("topic", "protect", "precious")
    for topic in ("precious", "state"):
        cli("produce", topic, "-k", "key", stdin="record\n")
    cli("consume", "precious", "-g", "keeper", "-e")
    for topic, why in (("precious", "unprotect"), ("state", "cleanup.policy"), ("__consumer_offsets", "internal")):
        assert why in errors(cli, "topic", "trim", topic, "--before", "end", code=1)
    assert values(cli, "precious") == values(cli, "state") == ["record"]


def test_a_typo_that_creates_something_says_so(cairn):
    create(cairn, "invoices")
    assert errors(cairn, "produce", "invoices", stdin="x\n") == ""
    assert "did you mean invoices?" in errors(cairn, "consume", "invoises", "-e", code=1)
    said = errors(cairn, "produce", "invocies", stdin="x\n")
    assert said == "cairn: created topic invocies, which did not exist; did you mean invoices?\n"
    cairn("consume", "invoices", "-g", "billing", "-e")
    cluster = f"cairn: using the cluster at {cairn.bootstrap}\n"
    assert errors(cairn, "group", "reset", "billing", "--to", "end") == cluster
    said = errors(cairn, "group", "reset", "biling", "--topic", "invoices", "--to", "end")
    assert said == cluster + "cairn: created group biling, which did not exist; did you mean billing?\n"
    assert "creating group billling; did you mean billing?" in errors(cairn, "consume", "invoices", "-g", "billling", "-e")


def test_a_rejected_setting_gets_advice(cairn):
    create(cairn, "advised")
    for command in (("topic", "create", "unborn", "-c"), ("topic", "alter", "advised", "-c"), ("config", "set", "topic", "advised")):
        assert "use 604800000" in errors(cairn, *command, "retention.ms=7d", code=1)
        assert "did you mean retention.ms?" in errors(cairn, *command, "retention.mss=1", code=1)
    assert "quotes" in errors(cairn, "topic", "list", "-X", 'security.protocol="PLAINTEXT"', code=2)


def test_habits_from_rpk_work_or_get_a_hint(cli):
    create(cli, "habit")
    cli("topic", "produce", "habit", stdin="a\nb\n")
    assert Cli("unused:1").attempt("version").stdout.startswith("cairn ")
    done = subprocess.run([cli.program, "topic", "consume", "habit", "--brokers", cli.bootstrap, "-n", "1"],
                          capture_output=True, timeout=WAIT_SECONDS)
    assert done.stdout == b"a\n", done
    cli("group", "seek", "habitual", "--topic", "habit", "--to", "end", "-n")
    assert "habitual" not in cli("group", "list")
    for words, hint in ((("acl", "add"), "cairn acl allow"), (("user", "create"), "cairn user set"),
                        (("get", "topics"), "cairn topic list")):
        assert hint in errors(cli, *words, code=2)


@pytest.mark.cluster(shared=False, start=False)
def test_a_listener_for_another_network_is_named(node):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        advertised = f"127.0.0.1:{closed.getsockname()[1]}"
        node.settings["advertised.listeners"] = f"PLAINTEXT://{advertised}"
        node.start()
        cairn = Cli(node.bootstrap, "--timeout", 5)
        cairn("topic", "create", "far")
        for command in (("consume", "far", "-e"), ("produce", "far")):
            said = errors(cairn, *command, stdin="record\n", code=1)
            assert f"broker 1 advertises {advertised}" in said and "listener" in said and "may have been written" not in said, said


@pytest.mark.cluster(shared=False, start=False)
def test_monitoring_is_not_counted_as_consumer_traffic(node):
    node.settings["cairn.http.listener"] = f"127.0.0.1:{node.http_port}"
    node.start()
    cairn = Cli(node.bootstrap)
    cairn("produce", "watched", "--timestamp", "-1h", stdin="record\n" * 10)
    cairn("group", "reset", "watcher", "--topic", "watched", "--to", 1)
    cairn.attempt("doctor", "--sample", 0)

    def check():
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=WAIT_SECONDS) as response:
            lines = response.read().decode().splitlines()
        assert any(line.startswith("cairn_group_lag_seconds{") for line in lines)
        return {line.split()[-1] for line in lines if line.startswith("kafka_server_brokertopicmetrics_bytesout_total")}
    assert eventually(check) == {"0"}
    # An application may send fetches of the same form.
    cairn.attempt("-X", "client.id=application", "doctor", "--sample", 0)
    assert "0" not in check()
