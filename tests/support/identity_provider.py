# SPDX-License-Identifier: Apache-2.0
"""An OAuth identity provider on loopback: tests/clients/python/provider.py as a child process."""
import contextlib
import http.server
import importlib.util
import json
import ssl
import subprocess
import threading
import time
import urllib.parse
import urllib.request

from cairn_process import PYTHON, ROOT, free_port
from needs import lacks_client, skip

PROGRAM = ROOT / "tests/clients/python/provider.py"
MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
SECRET = "provider-secret"
EXPECTED = {"sasl.oauthbearer.expected.issuer": "https://id.example", "sasl.oauthbearer.expected.audience": "kafka"}


class Provider:
    """Runs inside each `with` block, on the same port and with new keys. `tls` is the result of protection.issue()."""

    def __init__(self, tls=None):
        self.port, self.tls, self.process = free_port(), tls, None
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"

    def __enter__(self):
        if not importlib.util.find_spec("jwt"):
            skip(lacks_client("PyJWT"))
        certificate = [self.tls["ssl.keystore.location"]] if self.tls else []
        self.process = subprocess.Popen([PYTHON, PROGRAM, str(self.port), *certificate], stdout=subprocess.PIPE)
        assert self.process.stdout.readline() == b"ready\n"
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def get(self, path):
        context = self.tls and ssl.create_default_context(cafile=self.tls["ssl.truststore.location"])
        return json.load(urllib.request.urlopen(self.url + path, context=context))

    def mint(self, algorithm="RS256", **claims):
        return self.get("/mint?" + urllib.parse.urlencode({"alg": algorithm, "claims": json.dumps(claims)}))

    @contextlib.contextmanager
    def issuing(self, seconds):
        """Runs a token endpoint whose tokens have this lifetime. Yields a client's settings, and the list of issued tokens."""
        mint, issued = self.mint, []

        class Endpoint(http.server.BaseHTTPRequestHandler):
            def do_POST(self):  # noqa: N802
                self.rfile.read(int(self.headers["Content-Length"]))
                issued.append(mint(exp=int(time.time()) + seconds))
                body = json.dumps({"access_token": issued[-1], "token_type": "Bearer", "expires_in": seconds})
                self.wfile.write(f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\nConnection: close\r\n\r\n{body}".encode())

        with http.server.HTTPServer(("127.0.0.1", 0), Endpoint) as server:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            try:
                yield self.login() | {"sasl.oauthbearer.token.endpoint.url": f"http://127.0.0.1:{server.server_port}/token"}, issued
            finally:
                server.shutdown()

    def login(self, client="alice", secret=SECRET, protocol="SASL_PLAINTEXT"):
        return {"security.protocol": protocol, "sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": f"{self.url}/token",
                "sasl.login.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                "sasl.jaas.config": f'{MODULE} clientId="{client}" clientSecret="{secret}" scope="all";'}
