# SPDX-License-Identifier: Apache-2.0
"""Under a real systemd, the services write no data where their sandbox would hide or delete it."""
import re

import pytest
from booted_systemd import booted

from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.staged, pytest.mark.seconds(60)]
BOTH_FORMS = pytest.mark.parametrize("form", ["debian", "archive"])
REFUSAL = "which systemd deletes whenever the service stops"
RECORDS = "".join(f"{number}\n" for number in range(100))


@pytest.fixture
def machine(folder):
    with booted(folder / "root") as running:
        yield running


def start(machine, settings):
    machine.write("/etc/cairn/cairn.yaml", settings + "\n")
    machine.shell("systemctl reset-failed; systemctl restart cairnd")
    machine.cairn("cluster", "health", "--wait", WAIT_SECONDS)


def write_records(machine):
    machine.cairn("topic", "create", "orders")
    machine.cairn("produce", "orders", stdin=RECORDS)


def expect_records(machine):
    assert machine.cairn("consume", "orders", "--exit") == RECORDS


def refusal(machine, unit):
    """What the service prints before it fails."""
    machine.shell(f"systemctl stop {unit}; systemctl reset-failed; : > /var/log/{unit}; systemctl start {unit}")
    wait_until(lambda: re.search("^(ready|point) ", machine.log(unit), re.M) or
               machine.shell(f"systemctl show --value -p ExecMainStatus {unit}") != "0\n", "the end of the start")
    status = machine.shell(f"systemctl show --value -p ExecMainStatus {unit}; systemctl stop {unit}")
    assert status != "0\n", f"{unit} runs"
    return machine.log(unit)


def node_refusal(machine, settings):
    machine.write("/etc/cairn/cairn.yaml", settings + "\n")
    return refusal(machine, "cairnd")


@BOTH_FORMS
def test_a_node_refuses_each_path_in_its_private_tmp_before_it_writes(machine, form):
    machine.install(form)
    machine.shell("mkdir /tmp/kafka-logs /srv; ln -s ../tmp/kafka-logs /srv/logs; ln -s /var/tmp /srv/scratch; ln -s scratch/a /srv/twice")
    for key, value, real in [("log.dirs", "/tmp/kafka-logs", "/tmp/kafka-logs"), ("log.dir", "/var/tmp", "/var/tmp"),
                             ("log.dirs", "/var/lib/cairn/a,/var/../tmp/b", "/tmp/b"), ("log.dirs", "/srv/logs", "/tmp/kafka-logs"),
                             ("log.dirs", "/srv/twice/logs", "/var/tmp/a/logs"), ("metadata.log.dir", "/srv/scratch/m", "/var/tmp/m"),
                             ("cairn.remote.storage.url", "file:///var/tmp/tier", "/var/tmp/tier"),
                             ("cairn.audit.log", "/tmp/audit", "/tmp/audit")]:
        printed = node_refusal(machine, f"{key}: {value}")
        assert f"cairnd: {key}" in printed and REFUSAL in printed and f"BindPaths={real};" in printed, printed
    assert machine.shell("find /var/lib/cairn/ /tmp /var/tmp -type f") == ""


@BOTH_FORMS
def test_the_remedy_keeps_the_data_in_place(machine, form):
    machine.install(form)
    machine.shell("id cairn || useradd --system --user-group cairn; install -d -o cairn /tmp/kafka-logs")
    settings = "log.dirs: /tmp/kafka-logs"
    remedy = re.findall(r"BindPaths=[^;]+", node_refusal(machine, settings))[0]
    machine.override("cairnd", f"User=cairn\n{remedy}")
    start(machine, settings)
    write_records(machine)
    start(machine, settings)
    expect_records(machine)
    machine.shell("systemctl stop cairnd; test -d /tmp/kafka-logs/orders-0")


@BOTH_FORMS
def test_the_backup_refuses_a_folder_in_its_private_tmp(machine, form):
    machine.install(form)
    start(machine, "node.id: 1")
    machine.shell("ln -s /var/tmp /scratch")
    for url in ("/var/tmp/backup", "file:///tmp/backup", "/scratch/backup"):
        machine.write("/etc/cairn/backup.env", f"CAIRN_BACKUP_URL={url}\nCAIRN_BOOTSTRAP=127.0.0.1:9092\n")
        printed = refusal(machine, "cairn-backup")
        assert REFUSAL in printed and "systemctl edit cairn-backup.service" in printed, printed
    machine.cairn("backup", "run", "/var/tmp/backup", "--once")


@pytest.mark.parametrize("logs", ["/tmp/kafka-logs", "/var/tmp/kafka-logs"])
def test_an_upgrade_keeps_what_a_running_node_has_in_its_private_tmp(machine, logs):
    """Earlier releases start on such a directory. So does this one, if it cannot see its mounts."""
    assert "kept" not in machine.install("debian")
    machine.override("cairnd", "InaccessiblePaths=/proc")
    start(machine, f"log.dirs: {logs}")
    machine.override("cairnd", "")
    kept, = re.findall(r"/\S+\.kept\S+", machine.install("debian"))
    assert "kept" not in machine.install("debian")
    write_records(machine)
    assert REFUSAL in refusal(machine, "cairnd")
    machine.shell(f"mv {kept}/kafka-logs /var/lib/cairn/logs")
    start(machine, "log.dirs: /var/lib/cairn/logs")
    expect_records(machine)


@pytest.mark.parametrize(("form", "logs", "cause"), [
    ("debian", "/home/logs", "ReadWritePaths="), ("archive", "/home/logs", "ReadWritePaths="), ("archive", "/dev/shm/logs", "permission")])
def test_a_directory_that_the_sandbox_protects_stops_the_start(machine, form, logs, cause):
    """When the service of a dynamic user stops, systemd deletes that user's files in /dev/shm."""
    machine.install(form)
    machine.shell(f"install -d -m 777 {logs}")
    assert cause in node_refusal(machine, f"log.dirs: {logs}")
    assert machine.shell(f"ls -A {logs}") == ""
