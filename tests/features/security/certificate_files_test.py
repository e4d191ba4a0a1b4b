# SPDX-License-Identifier: Apache-2.0
"""A private key and a certificate in separate files, as in a Kubernetes Secret, are loaded again when they are renewed."""
import os
import subprocess

import pytest

from cairn_process import CAIRN, free_port, run
from command_line import Cli
from protection import PEM_FROM_DIRECTORY, client_settings, tls_secret, write_properties
from waiting import WAIT_SECONDS, wait_until

BY_LOCATION = {"ssl.keystore.location": "{}/tls.crt", "cairn.ssl.keystore.key.location": "{}/tls.key"}


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("settings", [BY_LOCATION, PEM_FROM_DIRECTORY], ids=["location", "provider"])
def test_a_renewed_pair_is_loaded_and_half_a_pair_is_not(cluster, node, folder, settings):
    address, mounted = f"127.0.0.1:{free_port()}", folder / "mounted"
    mounted.mkdir()
    first, second = (tls_secret(folder / name, "127.0.0.1") for name in ("first", "second"))

    def mount(secret, *names):
        for name in names:
            (mounted / name).write_text(secret[name])

    def is_trusted_by(secret):
        (folder / "ca.crt").write_text(secret["ca.crt"])
        trust = client_settings("SSL", ssl={"ssl.truststore.location": folder / "ca.crt"})
        cli = Cli(address, "--command-config", write_properties(folder / "client.properties", trust))
        return cli.attempt("topic", "list").returncode == 0

    mount(first, "tls.crt", "tls.key")
    node.settings |= {key: value.format(mounted) for key, value in settings.items()}
    node.settings["listeners"] += f",SSL://{address}"
    cluster.start()
    assert is_trusted_by(first) and not is_trusted_by(second)
    mount(second, "tls.crt")
    wait_until(lambda: "the private key does not match" in node.log.read_text(), "the rejection of half a pair")
    assert is_trusted_by(first)
    mount(second, "tls.key")
    wait_until(lambda: is_trusted_by(second), "the use of the new certificate")


@pytest.mark.cluster(start=False)
@pytest.mark.parametrize("cipher", ["PBE-SHA1-RC4-128", "PBE-MD5-DES"])
def test_a_key_with_an_old_cipher_is_loaded(node, folder, cipher):
    address, secret = f"127.0.0.1:{free_port()}", tls_secret(folder / "pair", "127.0.0.1")
    for name in ("tls.crt", "ca.crt"):
        (folder / name).write_text(secret[name])
    run("openssl", "pkcs8", "-topk8", "-v1", cipher, "-provider", "legacy", "-provider", "default", "-passout", "pass:sealed",
        "-out", folder / "tls.key", stdin=secret["tls.key"])
    node.settings |= {key: value.format(folder) for key, value in BY_LOCATION.items()} | {"ssl.key.password": "sealed"}
    node.settings["listeners"] += f",SSL://{address}"
    node.start()
    trust = client_settings("SSL", ssl={"ssl.truststore.location": folder / "ca.crt"})
    assert Cli(address, "--command-config", write_properties(folder / "client.properties", trust)).json("topic", "list") == []


def test_a_ca_without_its_key_is_reported_and_not_replaced(folder):
    def issue(name):
        return subprocess.run([CAIRN, "certificate", name, "--directory", folder], capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert issue("first").returncode == 0
    (folder / "authority-key.pem").unlink()
    before = {path: path.read_bytes() for path in folder.iterdir()}
    done = issue("second")
    assert done.returncode > 0 and f"cannot read {folder}/authority-key.pem" in done.stderr and not done.stdout, done
    assert {path: path.read_bytes() for path in folder.iterdir()} == before


@pytest.mark.cluster(start=False)
def test_a_mounted_certificate_that_cannot_be_read_stops_an_images_node(node, folder):
    (folder / "tls.crt").mkdir()  # what Docker creates for a mount whose source is missing
    done = subprocess.run([*node.command(), "--image-variables"], env=os.environ | {"CAIRN_CERTIFICATES": str(folder)},
                          capture_output=True, text=True, timeout=WAIT_SECONDS)
    assert done.returncode > 0 and f"{folder}/tls.crt: the file cannot be read" in done.stderr, done
