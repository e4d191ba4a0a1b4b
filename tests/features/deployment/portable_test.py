# SPDX-License-Identifier: Apache-2.0
"""The portable archive and the wheel of scripts/package, in a bare root of the oldest Debian that the mirror has."""
import os
import re
import shutil
import ssl

import pytest
from packaged import cluster_produces_and_consumes, documents_are_complete
from s3_mock import KEY_ID, SECRET, S3Mock

from cairn_process import ROOT, run
from debian_root import OLDEST, debian
from needs import skip

PACKAGES = ROOT / "build/packages"
pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(200)]


@pytest.fixture
def root(debootstrap):
    """With the archive in /srv/cairn, and the packages in /tmp/packages."""
    if not any(PACKAGES.glob("*-portable.tar.gz")):
        skip("the packages are not built")
    with debian(OLDEST) as fresh:
        shutil.copytree(PACKAGES, fresh.path / "tmp/packages")
        fresh.shell("mkdir /srv/cairn && tar -C /srv/cairn --strip-components=1 -xf /tmp/packages/*-portable.tar.gz")
        yield fresh


def test_it_needs_only_glibc_2_28_and_names_what_it_bundles(root):
    prefix = root.path / "srv/cairn"
    files = [*prefix.glob("bin/*"), *prefix.glob("lib/cairn/**/*.so*")]
    assert max(map(int, re.findall(r"Name: GLIBC_2\.(\d+)", run("readelf", "--version-info", *files)))) <= 28
    outside = set(re.findall(r"(\S+) => (?!/srv/cairn)", root.shell("ldd /srv/cairn/bin/* /srv/cairn/lib/cairn/libcurl.so.4")))
    assert {name.partition(".")[0] for name in outside} <= {"libc", "libm", "libdl", "libpthread", "libresolv", "librt"}
    assert not [file for file in files if os.fsencode(ROOT / "build/conda") in file.read_bytes()]
    documents_are_complete(prefix, {"openssl", "libcurl", "krb5", "libstdcxx", "isa-l", "ca-certificates", "Chart.js"})
    cluster_produces_and_consumes(root, "/srv/cairn/bin")


def test_a_cluster_with_tls_survives_a_kill_and_serves_its_console(root):
    output = root.shell(r"""
        PATH=/srv/cairn/bin:$PATH
        eval "$(cairn local start --secure --port 0 | grep ^export)"
        cairn topic create orders --partitions 3
        seq 500 | cairn produce orders
        cairn local kill 1
        seq 501 1000 | cairn produce orders -z zstd
        cairn consume orders --group billing --exit | sort -n | cmp - <(seq 1000)
        cairn local stop
        port=$(cairn local start --brokers 1 --port 0 --directory /tmp/plain | sed -n 's|.*console is at.*:\([0-9]*\)/.*|\1|p')
        exec 3<>/dev/tcp/127.0.0.1/$port
        printf 'GET /console/ HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\nConnection: close\r\n\r\n' >&3
        head -1 <&3""")
    assert "HTTP/1.1 200" in output, output


def test_s3_over_tls_trusts_the_cas_of_the_machine(root):
    root.shell("/srv/cairn/bin/cairn certificate store --host 127.0.0.1 --directory /tmp/tls")
    store, context = S3Mock(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(root.path / "tmp/tls/store.pem")
    store.socket = context.wrap_socket(store.socket, server_side=True)
    with store:
        output = root.shell(f"""
            PATH=/srv/cairn/bin:$PATH
            export AWS_ACCESS_KEY_ID={KEY_ID} AWS_SECRET_ACCESS_KEY={SECRET}
            url='{store.url.replace("http:", "https:")}'
            eval "$(cairn local start --brokers 1 --port 0 | grep ^export)"
            seq 100 | cairn produce orders
            if cairn backup run "$url" --once; then exit 1; fi
            install -D /tmp/tls/authority.pem /etc/ssl/certs/ca-certificates.crt
            cairn backup run "$url" --once
            cairn restore "$url" --topic orders --as again
            cairn consume again --exit | cmp - <(seq 100)""")
    assert "certificate" in output, output


def test_the_wheel_is_installed_by_its_path_and_used_without_root(root):
    root.copy_pip_configuration()
    shutil.copy(ROOT / "examples/testing/failover_test.py", root.path / "tmp")
    output = root.shell("""
        apt-get update -qq && apt-get -y -qq --no-install-recommends install python3-venv
        useradd --create-home tester && chown tester /etc/pip.conf
        su tester -c 'set -e; cd; cp /tmp/failover_test.py .; python3 -m venv environment; . environment/bin/activate
            pip install --quiet /tmp/packages/*.whl pytest confluent-kafka; cairn --version; pytest'""")
    assert "1 passed" in output, output
