# SPDX-License-Identifier: Apache-2.0
"""An identity provider on loopback whose tokens PyJWT signs: provider.py PORT [PEM], with TLS if PEM names a file with a
key and a certificate.

    POST /token    client_credentials; the secret is SECRET, and a client named short-* gets tokens of four seconds
    GET /keys      the public keys, in chunks        GET /mint?alg=A&claims=JSON   any token
    GET /rotate    replaces all keys                 GET /counts                   the number of requests per path
"""
import base64
import collections
import http.server
import json
import ssl
import sys
import time
import urllib.parse
import uuid

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

SECRET = "provider-secret"
counts = collections.Counter()
keys = {}


def rotate():
    one_rsa = (uuid.uuid4().hex, rsa.generate_private_key(65537, 2048))
    keys.update({f"{kind}{bits}": one_rsa for kind in ("RS", "PS") for bits in (256, 384, 512)})
    for name, curve in (("ES256", ec.SECP256R1), ("ES384", ec.SECP384R1), ("ES512", ec.SECP521R1)):
        keys[name] = (uuid.uuid4().hex, ec.generate_private_key(curve()))
    keys["EdDSA"] = (uuid.uuid4().hex, ed25519.Ed25519PrivateKey.generate())


def public_keys():
    found = {id_: jwt.get_algorithm_by_name(name).to_jwk(key.public_key(), as_dict=True) | {"kid": id_}
             for name, (id_, key) in keys.items()}
    return {"keys": list(found.values())}


def mint(algorithm, claims):
    now, (id_, key) = int(time.time()), keys[algorithm]
    usual = {"iss": "https://id.example", "aud": "kafka", "sub": "alice", "iat": now, "exp": now + 600, "scope": "all"}
    return jwt.encode(usual | claims, key, algorithm, headers={"kid": id_})


class Provider(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self, body, status=200):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for part in (text[:10], text[10:]):
            if part:
                self.wfile.write(b"%x\r\n%s\r\n" % (len(part), part))
        self.wfile.write(b"0\r\n\r\n")

    def do_GET(self):
        url = urllib.parse.urlparse(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        counts[url.path] += 1
        serve = {"/keys": public_keys, "/rotate": rotate, "/counts": lambda: counts,
                 "/mint": lambda: mint(query["alg"], json.loads(query["claims"]))}.get(url.path)
        self.respond(serve() if serve else {}, 200 if serve else 404)

    def do_POST(self):
        counts[self.path] += 1
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        client, secret = base64.b64decode(self.headers["Authorization"].split()[1]).decode().split(":", 1)
        if secret != SECRET or form["grant_type"] != "client_credentials":
            return self.respond({"error": "invalid_client"}, 401)
        life = 4 if client.startswith("short-") else 600
        token = mint("RS256", {"sub": client, "exp": int(time.time()) + life})
        return self.respond({"access_token": token, "token_type": "Bearer", "expires_in": life})

    def log_message(self, *_):
        pass


rotate()
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Provider)
if len(sys.argv) > 2:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(sys.argv[2])
    server.socket = context.wrap_socket(server.socket, server_side=True)
print("ready", flush=True)
server.serve_forever()
