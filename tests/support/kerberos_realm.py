# SPDX-License-Identifier: Apache-2.0
"""A Kerberos realm with MIT's KDC on loopback. It contacts no name server and no other host."""
import contextlib
import os
import socket
import subprocess

import pytest

from cairn_process import free_port, run
from clusters import temporary_folder
from needs import need_clients
from protection import write_properties
from waiting import wait_until

REALM = "CAIRN.TEST"
SERVICE, LOCALHOST_SERVICE = f"kafka/127.0.0.1@{REALM}", f"kafka/localhost@{REALM}"
KEYTABS = {"service": (SERVICE, LOCALHOST_SERVICE), "alice": (f"alice@{REALM}",), "etl": (f"etl/worker1@{REALM}",)}


class Realm:
    """`home` holds krb5.conf and the keytabs."""

    def __init__(self, home):
        self.home = home
        self.java_option = f"-Djava.security.krb5.conf={home}/krb5.conf"

    def module(self, keytab, principal=None):
        return (f'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab="{self.home}/{keytab}.keytab" '
                f'principal="{principal or KEYTABS[keytab][0]}";')


def kerberos_login(folder, jaas, **more):
    """Writes folder/client.properties."""
    return write_properties(folder / "client.properties", {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "GSSAPI",
                                                           "sasl.kerberos.service.name": "kafka", "sasl.jaas.config": jaas} | more)


def create_database(home, port):
    (home / "krb5.conf").write_text(
        f"[libdefaults]\ndefault_realm = {REALM}\ndns_lookup_kdc = false\ndns_lookup_realm = false\ndns_canonicalize_hostname = false\n"
        f"rdns = false\nqualify_shortname = \"\"\nudp_preference_limit = 1\n[realms]\n{REALM} = {{\nkdc = 127.0.0.1:{port}\n}}\n")
    (home / "kdc.conf").write_text(
        f"[kdcdefaults]\nkdc_listen = \"\"\nkdc_tcp_listen = 127.0.0.1:{port}\n[realms]\n{REALM} = {{\ndatabase_name = {home}/principals\n"
        f"key_stash_file = {home}/stash\n}}\n[logging]\ndefault = FILE:{home}/kdc.log\n")
    run("kdb5_util", "create", "-s", "-P", "master-secret")
    for keytab, principals in KEYTABS.items():
        for principal in principals:
            run("kadmin.local", "addprinc", "-randkey", principal)
            run("kadmin.local", "ktadd", "-k", home / f"{keytab}.keytab", principal)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def running_realm():
    """While the KDC runs, the environment directs all child processes to it."""
    with temporary_folder() as home, pytest.MonkeyPatch.context() as patch:
        realm, port = Realm(home), free_port()
        for name, value in {"PATH": os.environ["PATH"] + ":/usr/sbin", "KRB5_CONFIG": f"{home}/krb5.conf", "KRB5CCNAME": f"{home}/tickets",
                            "KRB5_KDC_PROFILE": f"{home}/kdc.conf", "JAVA_TOOL_OPTIONS": realm.java_option}.items():
            patch.setenv(name, value)
        need_clients("krb5kdc", "kadmin.local", "kinit")
        create_database(home, port)
        kdc = subprocess.Popen(["krb5kdc", "-n"], stderr=subprocess.DEVNULL)
        try:
            wait_until(lambda: is_listening(port), "the start of the KDC")
            yield realm
        finally:
            kdc.kill()
            kdc.wait()
