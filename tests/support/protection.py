# SPDX-License-Identifier: Apache-2.0
"""Certificates and the settings of nodes and clients for TLS and SASL, as operators write them."""
import contextlib
import pathlib
import subprocess
import sys

from cairn_process import CAIRN, free_port, run
from clusters import Cluster
from waiting import WAIT_SECONDS

ADMIN, PASSWORD = "admin", "admin-secret"
MODULES = {"PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule",
           "SCRAM-SHA-256": "org.apache.kafka.common.security.scram.ScramLoginModule",
           "SCRAM-SHA-512": "org.apache.kafka.common.security.scram.ScramLoginModule"}
# Each value is a format string that takes the folder of a `tls_secret`.
PEM_FROM_DIRECTORY = {"config.providers": "dir",
                      "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
                      "ssl.keystore.certificate.chain": "${{dir:{}:tls.crt}}", "ssl.keystore.key": "${{dir:{}:tls.key}}"}


def issue(folder, name, *hosts):
    """A certificate in folder/certificates, and the ssl.* settings that use it."""
    printed = run(CAIRN, "certificate", name, "--directory", folder / "certificates",
                  *[word for host in hosts for word in ("--host", host)])
    return dict(line.split("=", 1) for line in printed.splitlines() if not line.startswith("#"))


def tls_secret(folder, *hosts):
    """The three files of a Secret of type kubernetes.io/tls, by name. Each folder has a CA of its own."""
    (folder / "certificates/secret.pem").unlink(missing_ok=True)
    stores = issue(folder, "secret", *hosts)
    return {"tls.crt": run("openssl", "x509", "-in", stores["ssl.keystore.location"]),
            "tls.key": run("openssl", "pkey", "-in", stores["ssl.keystore.location"]),
            "ca.crt": pathlib.Path(stores["ssl.truststore.location"]).read_text()}


def jaas(mechanism, user=ADMIN, password=PASSWORD, **users):
    """`users` are the server's users, in the form of the PLAIN login module."""
    others = "".join(f' user_{name}="{secret}"' for name, secret in users.items())
    return f'{MODULES[mechanism]} required username="{user}" password="{password}"{others};'


def client_settings(protocol, mechanism=None, ssl=None, user=ADMIN, password=PASSWORD):
    settings = {"security.protocol": protocol}
    if mechanism:
        settings |= {"sasl.mechanism": mechanism, "sasl.jaas.config": jaas(mechanism, user, password)}
    if "SSL" in protocol.split("_"):
        settings |= ssl or {}
    return settings


def write_properties(path, settings):
    pathlib.Path(path).write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


def add_all_kinds(node, folder):
    """Adds a listener for each protocol to a Cairn or Kafka node. The SASL listeners accept PLAIN and SCRAM. Returns the
    address of each listener, and the clients' trust store settings."""
    ports = {name: free_port() for name in ("ssl", "sasl_plaintext", "sasl_ssl")}
    node.settings.update(issue(folder, "broker", "localhost", "127.0.0.1"))
    node.settings["listeners"] += "".join(f",{name.upper()}://127.0.0.1:{port}" for name, port in ports.items())
    node.settings["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512"
    node.settings["cairn.scram.initial.users"] = f'{MODULES["SCRAM-SHA-256"]} required user_{ADMIN}="{PASSWORD}";'
    for name in ("sasl_plaintext", "sasl_ssl"):
        node.settings[f"listener.name.{name}.plain.sasl.jaas.config"] = jaas("PLAIN", admin=PASSWORD, alice="wonder")
        for mechanism in ("scram-sha-256", "scram-sha-512"):
            node.settings[f"listener.name.{name}.{mechanism}.sasl.jaas.config"] = jaas("SCRAM-SHA-256")
    return ({name.upper(): f"127.0.0.1:{port}" for name, port in ports.items()},
            {key: node.settings[key] for key in ("ssl.truststore.type", "ssl.truststore.location")})


def secure_everywhere(node, ssl, mechanism="SCRAM-SHA-512", module=None):
    """Requires TLS and SASL at both listeners. The node authenticates to other nodes as ADMIN, or with `module`."""
    node.settings.update(ssl)
    node.settings.update({
        "listeners": f"SASL_SSL://127.0.0.1:{node.port},CONTROLLER://127.0.0.1:{node.controller_port}",
        "listener.security.protocol.map": "SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL",
        "inter.broker.listener.name": "SASL_SSL", "sasl.enabled.mechanisms": mechanism,
        "sasl.mechanism.inter.broker.protocol": mechanism, "sasl.mechanism.controller.protocol": mechanism})
    users = {ADMIN: PASSWORD} if mechanism == "PLAIN" else {}
    for listener in ("sasl_ssl", "controller"):
        node.settings[f"listener.name.{listener}.{mechanism.lower()}.sasl.jaas.config"] = module or jaas(mechanism, **users)


@contextlib.contextmanager
def running(*nodes, start=None):
    """Starts the nodes and kills them at the end. Fails if a node has exited although the test neither ended it nor
    expected its exit. After a failure it prints the ends of their logs."""
    try:
        (start or nodes[0].start)()
        yield nodes[0]
        for node in nodes:
            if node.process and (code := node.process.poll()) is not None:
                assert node.process.is_exit_expected, f"the node in {node.directory} exited unexpectedly with {code}"
    except BaseException:
        for node in nodes:
            sys.stderr.write(f"--- {node.directory.name}\n{node.log_tail()}\n")
        raise
    finally:
        for node in nodes:
            node.kill()


@contextlib.contextmanager
def secure_cluster(folder, mechanism, module=None, **settings):
    """Three running nodes with TLS and this mechanism at every listener. `trust` holds the clients' trust store settings."""
    folder.mkdir()
    tls = issue(folder, "node", "127.0.0.1", "localhost")
    cluster = Cluster(folder)
    cluster.trust = {key: tls[key] for key in ("ssl.truststore.type", "ssl.truststore.location")}
    for node in cluster.nodes:
        secure_everywhere(node, tls, mechanism, module)
        node.settings.update(settings)
    with running(*cluster.nodes, start=cluster.start):
        yield cluster


def carries_records_over_a_kill(cluster, properties):
    """Produces to all nodes before and after one is killed, restarts that node, and checks that every record is read once."""
    def cairn(*words, stdin=None):
        code, out, err = cairn_as(properties, cluster.bootstrap, *words, stdin=stdin)
        assert code == 0, (words, out, err)
        return out
    cairn("topic", "create", "t", "--partitions", 3)
    cairn("produce", "t", stdin="".join(f"{i}\n" for i in range(100)))
    cluster.nodes[0].kill()
    cairn("produce", "t", stdin="".join(f"{i}\n" for i in range(100, 200)))
    cluster.nodes[0].start()
    read = cairn("consume", "t", "--from-beginning", "--exit").split()
    assert sorted(map(int, read)) == list(range(200)), len(read)


def cairn_as(properties, bootstrap, *words, stdin=None, seconds=WAIT_SECONDS):
    """Runs `cairn` with this client.properties. Returns its exit code, standard output and standard error. `seconds` is its --timeout."""
    done = subprocess.run([CAIRN, "--command-config", properties, "-b", bootstrap, "--timeout", str(seconds),
                           *map(str, words)], input=stdin, capture_output=True, text=True, timeout=seconds + WAIT_SECONDS)
    return done.returncode, done.stdout, done.stderr


def add_authorizer(node, **users):
    """Enables ACLs, adds a PLAIN listener for ADMIN and these users, and returns its address. ADMIN is a super user. So is
    ANONYMOUS, which tests and other nodes use at the plaintext listeners."""
    port = free_port()
    node.settings["listeners"] += f",SASL_PLAINTEXT://127.0.0.1:{port}"
    node.settings.update({
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": jaas("PLAIN", admin=PASSWORD, **users),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": f"User:{ADMIN};User:ANONYMOUS"})
    return f"127.0.0.1:{port}"


def add_tokens(node, **more):
    """Enables delegation tokens, and the SCRAM mechanisms that they need, at the listener of add_authorizer()."""
    node.settings.update({"sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                          "delegation.token.secret.key": "token-secret", **more})
    for mechanism in ("scram-sha-256", "scram-sha-512"):
        node.settings[f"listener.name.sasl_plaintext.{mechanism}.sasl.jaas.config"] = jaas("SCRAM-SHA-256")


def token_settings(mechanism, name, secret):
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
            "sasl.jaas.config": jaas(mechanism, name, secret).replace(";", ' tokenauth="true";')}
