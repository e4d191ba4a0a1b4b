# SPDX-License-Identifier: Apache-2.0
"""Collects the names that scripts and configuration files use: commands, flags, keys, metrics, routes and JSON fields. It takes them
in the same way from a release's programs and from today's."""
import contextlib
import json
import os
import re
import runpy
import urllib.request

from cairn_process import ROOT, run
from findings import LONG_TIMEOUT
from released import HERE
from waiting import WAIT_SECONDS, eventually, wait_until


def file_of(commit):
    return HERE / f"stored/{commit}-interfaces.json"


def commands_and_flags(programs):
    read_program = runpy.run_path(str(ROOT / "scripts/reference"))["read_program"]
    return {f"flags of {command.name}": {flag for options in command.options.values() for option in options
                                         for flag in re.findall(r"(?:^|, )(-[\w-]+)", option.signature)}
            for program in ("cairn", "cairnd") for command in read_program(programs, program).walk()}


def fields_of(value, path=""):
    """Such as `topics[].name`."""
    if isinstance(value, dict):
        return {field for key, one in value.items() for field in (f"{path}{key}", *fields_of(one, f"{path}{key}."))}
    return {field for one in value for field in fields_of(one, path.rstrip(".") + "[].")} if isinstance(value, list) else set()


def is_complete(diagnosis):
    return diagnosis.get("backups") and diagnosis.get("tiers") and any(finding.get("later_steps") for finding in diagnosis["findings"])


def get(address, path):
    with urllib.request.urlopen(f"http://{address}{path}", timeout=WAIT_SECONDS) as response:
        return response.read().decode()


@contextlib.contextmanager
def interfaces_of(programs, sources, folder):
    """Yields {subject: names}, and a function that returns the metrics of a running node. Some of those appear with a delay."""
    found = commands_and_flags(programs)
    environment = {key: value for key, value in os.environ.items() if not key.startswith(("CAIRN_", "KAFKA_"))}
    environment |= {"XDG_DATA_HOME": str(folder), "XDG_CONFIG_HOME": str(folder)}
    url, wait = folder / "backup", ("--wait", WAIT_SECONDS)

    def cairn(*words, **options):
        return run(programs / "cairn", *LONG_TIMEOUT, *words, env=environment, **options)

    def fields(command, *words, **options):
        printed = json.loads(cairn(*command.split(), *words, "--json", **options) or "{}")
        found.setdefault(f"JSON of cairn {command}", set()).update(fields_of(printed))
        return printed

    try:
        node, = fields("local start", "--brokers", 1, "--port", 0, "--tiered", "--owner", os.getpid(), *wait,
                       "--override", "offsets.topic.num.partitions=1",
                       "--override", "rlmm.config.remote.log.metadata.topic.num.partitions=1")["nodes"]
        environment["CAIRN_BOOTSTRAP"] = node["clients"]
        cairn("topic", "create", "tiered", "-c", "remote.storage.enable=true")
        cairn("topic", "create", "deleted")
        cairn("produce", "tiered", stdin="one\ntwo\n")
        cairn("group", "reset", "billing", "--topic", "tiered", "--to", 1)
        eventually(lambda: fields("backup run", url, "--once"))  # a point is inexact while a partition loads
        cairn("topic", "delete", "deleted")
        eventually(lambda: fields("backup run", url, "--once"))
        fields("backup list", url, "--points")
        fields("backup verify", url)
        fields("backup prune", url)
        fields("restore", url, "--topic", "tiered", "--as", "restored")
        fields("topic protect", "restored")
        fields("topic unprotect", "restored")
        fields("topic trim", "restored", "--before", 1)
        fields("topic list")
        wait_until(lambda: any("topic" in risk for risk in fields("cluster can-stop", 1, check=False).get("risks", ())), "a risk")
        cairn("topic", "create", "unfinished", "-c", "cairn.import=source:1:0:0:0:cluster")  # gives a finding with later steps
        wait_until(lambda: is_complete(fields("doctor", "--sample", 0, check=False)), "the finding")
        eventually(lambda: fields("tiering claim"))
        eventually(lambda: fields("tiering rebuild"))
        cairn("-b", node["clients"], "profile", "set", "local")
        fields("profile list")
        fields("profile describe", "local")
        eventually(lambda: fields("local status"))

        found["broker keys"] = {line.split()[0] for line in run(programs / "cairnd", "--print-config", env=environment).splitlines()}
        for kind, name in (("topic", "tiered"), ("group", "billing")):
            found[f"{kind} keys"] = {entry["key"] for entry in json.loads(cairn("config", "get", kind, name, "--all", "--json"))}
        paths = json.loads(get(node["metrics"], "/console/api/v1/openapi.json"))["paths"]
        found["console routes"] = {f"{method.upper()} {path}" for path in paths for method in paths[path]}
        # The page also has the labels, and the metrics that only a fault or another configuration shows.
        rows = re.findall(r"^\| `(\w+)` \|(.*?)\|", (sources / "docs/METRICS.md").read_text(encoding="utf-8"), re.M)
        found["labels in METRICS.md"] = {f"{name}{{{label}}}" for name, labels in rows for label in re.findall(r"`(\w+)`", labels) or [""]}
        yield found, lambda: set(re.findall(r"^# TYPE (\w+ \w+)$", get(node["metrics"], "/metrics"), re.M))
        for command in ("pause", "resume", "kill", "stop"):
            fields(f"local {command}", "--all", *wait)
    finally:
        cairn("local", "kill", "--all", *wait, check=False)
