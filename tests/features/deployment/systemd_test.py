# SPDX-License-Identifier: Apache-2.0
"""The units of config/systemd under a real systemd, in a container, used as docs/INSTALL.md and docs/BACKUP.md describe."""
import os
import re
import shlex
import time

import pytest
from backup_steps import KEYS, SERVE_BUCKET, await_backup, bucket_url, check_orders, derived_image, store_image, write_orders

from cairn_process import ROOT, run
from container_image import NO_LEAKS, built_image, need_engine, succeeds
from waiting import WAIT_SECONDS, wait_until

pytestmark = [pytest.mark.long, pytest.mark.seconds(400)]
UNITS = ("cairnd", "cairn-backup")
MOST_EXPOSURE = 2  # of `systemd-analyze security`, whose worst is 10
# Cairn's image has the programs and their libraries. Its user, volume and folders are not those of a machine.
DOCKERFILE = """FROM scratch
COPY --from={} / /
ENV container=docker PATH=/usr/local/bin:/usr/sbin:/usr/bin
RUN sed -i /^cairn:/d /etc/passwd && rm -r /var/lib/cairn /etc/cairn && apt-get update -qq \\
    && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends systemd dbus
"""
# The engine mounts the container's own control groups read-only.
BOOT = """for groups in /sys/fs/cgroup /sys/fs/cgroup/systemd; do mount -o remount,bind,rw $groups; done
mount --make-rshared / && exec /lib/systemd/systemd --unit=basic.target"""
NODE = """node.id: 1
process.roles: broker,controller
listeners: SSL://kafka-1:9092,CONTROLLER://kafka-1:9093
controller.listener.names: CONTROLLER
inter.broker.listener.name: SSL
cairn.http.listener: kafka-1:9404
ssl.keystore.type: PEM
ssl.keystore.location: /home/operator/kafka-1.pem
ssl.truststore.type: PEM
ssl.truststore.location: /home/operator/authority.pem
"""
# A call that the filter refuses must kill the process, or a fallback would hide it. A unit does not inherit the image's
# variables, and LeakSanitizer hangs at the exit if the filter kills its tracer.
STRICT = "[Service]\nSystemCallErrorNumber=\n" + "".join(f"Environment={name}={value}\n" for name, value in NO_LEAKS.items())
CLIENT = "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/home/operator/authority.pem\n"
CONNECTION = {"CAIRN_BOOTSTRAP": "kafka-1:9092", "CAIRN_COMMAND_CONFIG": "/etc/cairn/client.properties"}


@pytest.fixture(scope="module")
def image():
    need_engine()
    name = f"cairn-systemd-{os.getpid()}"
    with built_image(name), store_image(f"{name}-store", name) as store, derived_image(f"{name}-machine", DOCKERFILE.format(store)) as last:
        yield last


class Machine:
    def __init__(self, container, form):
        self.container, self.form = container, form
        found = re.search(rf'cairn_install_service\({form} (\S+)\s+"?(.*?)"?\)', (ROOT / "cmake/package.cmake").read_text())
        self.prefix, self.account = found[1], found[2].replace("\\n", "\n")

    def shell(self, script, **options):
        variables = [f"--env={name}={value}" for name, value in (CONNECTION | KEYS).items()]
        return run("docker", "exec", "--interactive", *variables, self.container, "bash", "-euc", script, **options)

    def cairn(self, *words, **options):
        return self.shell(shlex.join(["cairn", *map(str, words)]), **options)

    def write(self, path, text, mode=644):
        self.shell(f"install -D -m {mode} <(cat) {path}", stdin=text)

    def install(self):
        """Like the Debian package or the archive."""
        self.shell(f"mkdir -p /etc/cairn {self.prefix}/bin && ln /usr/local/bin/cairn* {self.prefix}/bin")
        values = {"prefix": self.prefix, "configuration": "/etc/cairn", "account": self.account}
        for unit in UNITS:
            template = (ROOT / f"config/systemd/{unit}.service.in").read_text()
            self.write(f"{self.prefix}/lib/systemd/system/{unit}.service", re.sub(r"@(\w+)@", lambda name: values[name[1]], template))
            self.write(f"/etc/systemd/system/{unit}.service.d/strict.conf", STRICT)
        if self.form == "debian":
            self.shell("sh -s configure", stdin=(ROOT / "packaging/debian/postinst").read_text())
        self.shell("cairn certificate kafka-1 --host kafka-1 --directory /home/operator && chmod -R a+rX /home/operator")
        self.write("/etc/cairn/cairn.yaml", NODE)
        self.write(CONNECTION["CAIRN_COMMAND_CONFIG"], CLIENT)

    def add_disk(self, unit, path):
        """With the drop-in of "A data disk"."""
        drop_in = re.search(r"## A data disk.*?```ini\n(.*?)```", (ROOT / "docs/INSTALL.md").read_text(), re.S)[1]
        self.write(f"/etc/systemd/system/{unit}.service.d/override.conf", drop_in.replace("/data/cairn", path))
        self.shell(f"""id cairn || useradd --system --user-group cairn
            mkdir -p {path} && systemd-mount --type tmpfs --options mode=755 tmpfs {path} && chown cairn: {path}
            systemctl daemon-reload""")

    def enable(self, unit):
        self.shell(f"systemctl enable --now {unit if self.form == 'debian' else f'{self.prefix}/lib/systemd/system/{unit}.service'}")

    def stop(self, unit):
        self.shell(f"systemctl stop {unit}")
        assert set(self.shell(f"systemctl show {unit} -p Result -p NRestarts").split()) == {"Result=success", "NRestarts=0"}

    def start_store(self):
        self.shell(f"""systemd-run --unit store sh -c '{SERVE_BUCKET}'
            curl -sf --retry 60 --retry-delay 1 --retry-all-errors http://127.0.0.1:9000/minio/health/cluster""")


@pytest.fixture(scope="module")
def network(image):
    """It has no route to the outside. The engine's DNS server resolves the machine's name."""
    run("docker", "network", "create", "--internal", image)
    yield image
    succeeds("docker", "network", "rm", image)


@pytest.fixture
def machine(request, image, network):
    """It is not privileged, so that systemd cannot change the host's devices and kernel settings."""
    container = run("docker", "run", "--detach", "--network", network, "--network-alias", "kafka-1", "--cgroupns", "private",
                    "--cap-add", "SYS_ADMIN", "--security-opt", "apparmor=unconfined", "--tmpfs", "/run", image, "sh", "-c", BOOT).strip()
    try:
        booted = Machine(container, request.param)
        wait_until(lambda: booted.shell("systemctl is-active basic.target", check=False) == "active\n" or time.sleep(0.5), "the boot")
        booted.install()
        yield booted
        print(booted.shell("journalctl --lines 60 --unit 'cairn*'"))  # pytest shows it if the test has failed
    finally:
        succeeds("docker", "rm", "--force", container)


@pytest.mark.parametrize("place", ["default", "disks", "bucket"])
@pytest.mark.parametrize("machine", ["debian", "archive"], indirect=True)
def test_a_lost_node_is_restored(machine, place):
    logs, url = "/var/lib/cairn", "/var/lib/cairn-backup/data"
    if place == "disks":
        logs, url = "/data/cairn/logs", "/home/backups/cairn"
        machine.add_disk("cairnd", "/data/cairn")
        machine.add_disk("cairn-backup", "/home/backups")
        machine.write("/etc/cairn/cairn.yaml", f"{NODE}log.dirs: {logs}\n")
    elif place == "bucket":
        url = bucket_url("kafka-1")
        machine.start_store()
    machine.enable("cairnd")
    machine.cairn("cluster", "health", "--wait", WAIT_SECONDS)
    write_orders(machine.cairn)
    assert f'cairn_log_directory_state{{dir="{logs}",state="healthy"}} 1' in machine.shell("curl -sf http://kafka-1:9404/metrics")

    settings = CONNECTION | KEYS | {"CAIRN_BACKUP_URL": url}
    machine.write("/etc/cairn/backup.env", "".join(f"{name}={value}\n" for name, value in settings.items()), mode=600)
    machine.enable("cairn-backup")
    if place == "disks":  # the writer must be able to read what another command of its user writes
        machine.shell(f"runuser -u cairn -- cairn backup run {url} --once && runuser -u cairn -- cairn backup prune {url} --keep 7d")
    await_backup(machine.cairn, url)
    for unit in reversed(UNITS):
        pid = machine.shell(f"systemctl show --value -p MainPID {unit}").strip()
        status = machine.shell(f"cat /proc/{pid}/status")
        assert "CapBnd:\t0000000000000000" in status and "Uid:\t0\t" not in status, status
        # In a container, systemd goes on without the sandbox if it cannot create the mounts.
        assert machine.shell(f"findmnt --task {pid} --target /home --noheadings --output VFS-OPTIONS").startswith("ro,")
        rating = machine.shell(f"systemd-analyze security {unit}")
        assert float(re.search(r"exposure level for \S+ ([\d.]+)", rating)[1]) <= MOST_EXPOSURE, rating
        machine.stop(unit)

    machine.shell(f"find {logs}/ -mindepth 1 -delete && systemctl start cairnd")
    machine.cairn("cluster", "health", "--wait", WAIT_SECONDS)
    assert "orders" not in machine.cairn("topic", "list")
    machine.cairn("restore", url)
    check_orders(machine.cairn)
    machine.stop("cairnd")
