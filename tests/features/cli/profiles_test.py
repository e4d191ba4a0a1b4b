# SPDX-License-Identifier: Apache-2.0
"""Which cluster a command uses: a profile, the variables, or the running local cluster."""
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import stat
import subprocess

import pytest

from cairn_process import CAIRN
from failing_commands import closed_address
from namespaces import in_namespaces
from needs import skip
from waiting import WAIT_SECONDS, wait_until

pytestmark = pytest.mark.seconds(10)


class User:
    """A user with an empty home folder."""

    def __init__(self, home):
        self.home = home
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("CAIRN_", "XDG_"))}
        self.environment["HOME"] = str(home)

    def __call__(self, *words, code=0, cwd=None, **variables):
        done = subprocess.run([CAIRN, *map(str, words)], env=self.environment | variables, cwd=cwd or self.home, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=WAIT_SECONDS)
        assert done.returncode == code, done
        return done.stdout + done.stderr


@pytest.fixture
def user(folder):
    return User(folder)


@contextlib.contextmanager
def local_cluster(user, *options):
    try:
        user("local", "start", *options)
        yield json.loads(user("local", "status", "--json"))
    finally:
        user("local", "stop")


@pytest.fixture
def secure_local(user):
    with local_cluster(user, "--brokers", 1, "--port", 0, "--secure") as status:
        yield status


def test_options_and_variables_take_precedence_over_the_current_profile(user, cli):
    cli("topic", "create", "here")
    with closed_address() as nowhere:
        user("profile", "set", "good", "-b", cli.bootstrap)
        user("profile", "set", "dead", "-b", nowhere, "-X", "security.protocol=SSL")
        assert "here" in user("topic", "list", "--profile", "good", CAIRN_BOOTSTRAP=nowhere)
        user("profile", "use", "dead")
        assert "profile dead" in user("topic", "list", "--timeout", 0.3, code=1)
        assert "here" in user("topic", "list", "-b", cli.bootstrap), "the profile's security went to another address"
        assert "here" in user("topic", "list", CAIRN_BOOTSTRAP=cli.bootstrap)
        assert "here" in user("topic", "list", CAIRN_PROFILE="good")
        assert "unset one" in user("topic", "list", CAIRN_PROFILE="good", CAIRN_BOOTSTRAP=nowhere, code=2)
        assert "takes precedence" in user("profile", "use", "good", CAIRN_BOOTSTRAP=nowhere)
        (user.home / "tuning.properties").write_text("client.id=tuned\n")
        assert "replaces the profile good" in user("topic", "list", "--command-config", "tuning.properties", code=2)
        wait_until(lambda: "here" in user("complete-line", "cairn consume h"), "a completion within its timeout of 0.8 s")
    assert "the profiles are dead, good" in user("topic", "list", "--profile", "god", code=2)
    user("profile", "delete", "good")
    assert [(one["profile"], one["current"]) for one in json.loads(user("profile", "list", "--json"))] == [("dead", False)]


def test_a_current_profile_of_another_user_is_used_or_named(user, cli):
    def as_another_user(code):
        done = subprocess.run([user.home / "cairn", "topic", "list"], env=user.environment, user=1234, capture_output=True, text=True,
                              timeout=WAIT_SECONDS)
        assert done.returncode == code, done
        return done.stderr
    if os.geteuid() != 0:
        skip("needs root")
    cli("topic", "create", "in-staging")
    user("profile", "set", "staging", "--bootstrap", cli.bootstrap)
    user("profile", "use", "staging")
    profiles = user.home / ".config/cairn/profiles"
    os.chown(profiles / "current", 1234, 1234)
    assert "in-staging" in user("topic", "list")
    shutil.copy(CAIRN, user.home)
    for folder in (user.home, *profiles.parents[:2], profiles):
        folder.chmod(0o755)
    assert "staging.properties" in as_another_user(code=2)
    profiles.chmod(0o700)
    assert "the current profile is unknown" in as_another_user(code=2)
    (profiles / "current").unlink()
    (profiles / "current").symlink_to("absent")
    assert "the current profile is unknown" in user("topic", "list", code=2)


def test_a_profile_names_what_it_keeps_for_another_address(user):
    user("profile", "set", "p", "--bootstrap", "127.0.0.1:1", "-X", "client.id=old")
    assert "keeps" not in user("profile", "set", "p", "--bootstrap", "127.0.0.1:1", "-X", "acks=1")
    (user.home / "new").write_text("bootstrap.servers=127.0.0.1:2\n")
    assert "for its new address: acks, client.id;" in user("profile", "set", "p", "--command-config", "new")
    (user.home / "new").write_text('bootstrap.servers="127.0.0.1:2"\n')
    assert "quotes" in user("profile", "set", "p", "--command-config", "new", code=2)


def test_a_profile_is_checked_before_it_replaces_the_old_one(user):
    assert "--bootstrap" in user("profile", "set", "p", code=2)
    assert "invalid profile name" in user("profile", "set", "../p", "-b", "host:1", code=2)
    odd = " a\\b\n=é "
    assert "lingre.ms" in user("profile", "set", "p", "-b", "host:1", "-X", f"client.id={odd}", "-X", "lingre.ms=1")
    user("profile", "set", "p", "-X", "security.protocol=TLS", code=2)
    user("profile", "set", "p", "--unset", "lingre.ms")
    described = {one["key"]: one["value"] for one in json.loads(user("profile", "describe", "p", "--json"))}
    assert described == {"bootstrap.servers": "host:1", "client.id": odd.replace("\n", r"\x0a")}


def test_a_missing_profile_is_an_error_and_the_current_one_stays(user):
    user("profile", "set", "kept", "-b", "127.0.0.1:1")
    user("profile", "use", "kept")
    before = user("profile", "list")
    for command in ("describe", "use", "delete"):
        assert "absent" in user("profile", command, "absent", code=1)
    assert user("profile", "list") == before


def test_a_profile_keeps_credentials_private(user, secure_local):
    properties = pathlib.Path(secure_local["directory"], "client.properties")
    relative = properties.with_name("relative.properties")
    relative.write_text(properties.read_text().replace(f"{properties.parent}/", ""))
    user("profile", "set", "secure", "-b", secure_local["bootstrap"], "--command-config", relative.name, cwd=relative.parent)
    user("topic", "create", "private", "--profile", "secure")
    [saved] = (user.home / ".config/cairn/profiles").iterdir()
    assert stat.S_IMODE(saved.stat().st_mode) == 0o600 and "password" in saved.read_text()
    assert "password" not in user("profile", "describe", "secure") + user("profile", "list")


@in_namespaces
def test_the_local_cluster_stays_the_default_without_its_first_node(user):
    with local_cluster(user) as status:
        os.kill(status["nodes"][0]["pid"], signal.SIGKILL)
        assert "127.0.0.1:9093" in user("cluster", "info")


@in_namespaces
def test_the_local_cluster_is_the_default_unless_another_broker_has_that_address(user):
    with local_cluster(user, "--brokers", 1, "--port", 0, "--secure"):
        assert user("topic", "create", "local") == "created topic local\n"
        user("profile", "set", "other", "-b", "host:1")
        user("profile", "use", "other")
        assert "commands use the profile other" in user("local", "start")
        user("profile", "use", "--none")
        with socket.create_server(("127.0.0.1", 9092)):
            assert "127.0.0.1:9092" in user("topic", "list", "--timeout", 0.3, code=1)
