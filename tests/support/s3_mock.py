# SPDX-License-Identifier: Apache-2.0
"""An S3 server on loopback with one bucket in memory. It verifies signatures with its own code, can enforce an IAM
policy, and can be slow or down.
It also issues credentials as STS, a container endpoint and the instance metadata service do."""
import base64
import fnmatch
import hashlib
import hmac
import html
import http.server
import json
import pathlib
import re
import ssl
import threading
import time
import urllib.parse

BUCKET, KEY_ID, SECRET, TOKEN = "tiered", "testkey", "testsecret", "testtoken"
ISSUED = {"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET, "Expiration": "2099-01-01T00:00:00Z"}


def error(status, code, more=""):
    return status, f"<Error><Code>{code}</Code>{more}</Error>".encode(), {}


def manual_policy(prefix="test", without=()):
    """The IAM policy that the manual gives, with the bucket and the prefix filled in, and without some actions."""
    page = (pathlib.Path(__file__).parents[2] / "docs/TIERED_STORAGE.md").read_text(encoding="utf-8")
    block, = (one for one in re.findall(r"```json\n(.*?)```", page, re.S) if '"s3:GetObject"' in one)
    policy = json.loads(block.replace("BUCKET", BUCKET).replace("PREFIX", prefix))
    for statement in policy["Statement"]:
        assert statement.keys() == {"Effect", "Action", "Resource"} and statement["Effect"] == "Allow", "the mock evaluates no more"
        statement["Action"] = [action for action in statement["Action"] if action not in without]
    return policy


def action_of(method, key, query):
    """The IAM action that AWS requires for a request."""
    if not key:
        return "s3:ListBucketMultipartUploads" if "uploads" in query else "s3:ListBucket"
    if method == "DELETE":
        return "s3:AbortMultipartUpload" if "uploadId" in query else "s3:DeleteObject"
    return "s3:GetObject" if method == "GET" else "s3:PutObject"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        path, _, query = self.path.partition("?")
        is_for_credentials = path.startswith(("/sts", "/container", "/latest"))
        status, content, headers = self.issue(path, body) if is_for_credentials else self.reject(path, query, body) or self.server.serve(
            self.command, urllib.parse.unquote(path).removeprefix(f"/{BUCKET}").removeprefix("/"),
            dict(urllib.parse.parse_qsl(query, keep_blank_values=True)), self.headers.get("range"), body)
        pauses = self.server.post_pauses if self.command == "POST" and (is_for_credentials or "uploadId" in query) else ()
        self.send_response(status)
        for name, value in (headers | {"content-length": len(pauses) + len(content)}).items():
            self.send_header(name, str(value))
        self.end_headers()
        for seconds in pauses:
            time.sleep(seconds)
            self.wfile.write(b" ")
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = respond

    def issue(self, path, body):
        self.server.credential_requests += 1
        if path == "/latest/api/token":
            return 200, TOKEN.encode(), {}
        if TOKEN not in body.decode() + str(self.headers):
            return error(403, "AccessDenied")
        if path.endswith("security-credentials/"):
            return 200, b"role", {}
        if path != "/sts":
            return 200, json.dumps(ISSUED).encode(), {}
        fields = "".join(f"<{name}>{value}</{name}>" for name, value in ISSUED.items())
        result = "AssumeRoleWithWebIdentityResult"
        return 200, f"<Response><{result}><Credentials>{fields}</Credentials></{result}></Response>".encode(), {}

    def reject(self, path, query, body):
        fields = dict(part.split("=", 1) for part in self.headers["authorization"].split(" ", 1)[1].split(", "))
        key_id, *scope = fields["Credential"].split("/")
        headers = "".join(f"{name}:{self.headers[name]}\n" for name in fields["SignedHeaders"].split(";"))
        is_unsigned = isinstance(self.connection, ssl.SSLSocket) and self.headers["x-amz-content-sha256"] == "UNSIGNED-PAYLOAD"
        payload = "UNSIGNED-PAYLOAD" if is_unsigned else hashlib.sha256(body).hexdigest()
        request = "\n".join([self.command, path, query, headers, fields["SignedHeaders"], payload])
        key = f"AWS4{SECRET}".encode()
        for part in scope:
            key = hmac.digest(key, part.encode(), "sha256")
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], "/".join(scope), hashlib.sha256(request.encode()).hexdigest()])
        if key_id != KEY_ID:
            return error(403, "InvalidAccessKeyId")
        if hmac.digest(key, text.encode(), "sha256").hex() != fields["Signature"]:
            return error(403, "SignatureDoesNotMatch", f"<SignatureProvided>{SECRET}</SignatureProvided>")
        if self.server.wants_signed_type and "content-type" in self.headers and "content-type" not in fields["SignedHeaders"]:
            return error(403, "AccessDenied")
        if scope[1] != "us-east-1":
            return error(400, "AuthorizationHeaderMalformed", "<Region>us-east-1</Region>")
        return None if path.split("/")[1] == BUCKET else error(404, "NoSuchBucket")


class S3Mock(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, handler=Handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.objects, self.uploads, self.downloads = {}, {}, []
        self.failure, self.delay = None, 0
        self.failing_keys = {}  # by the end of a key: the arguments of error() for its reads and writes
        self.policy, self.denied = None, []  # None allows everything; the actions that the policy has denied
        self.wants_signed_type = False  # as Ceph 19.2.6 does
        self.post_pauses = ()  # seconds before each space with which a completion or STS begins its response
        self.page_size = 5  # of listings; S3 may return fewer keys than its limit of 1,000
        self.gate = threading.Lock()  # requests stall while a test holds it
        self.credential_requests = self.completions = self.sent_bytes = 0
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.url = f"s3://{BUCKET}/test?endpoint={self.endpoint}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """A broker that is killed breaks its connections."""

    def keys(self, part=""):
        return sorted(key for key in list(self.objects) if part in key and not re.search("cairn-(probe|owner)-", key))

    def allows(self, action, key=""):
        resource = f"arn:aws:s3:::{BUCKET}/{key}" if key else f"arn:aws:s3:::{BUCKET}"
        return self.policy is None or any(action in statement["Action"] and fnmatch.fnmatchcase(resource, statement["Resource"])
                                          for statement in self.policy["Statement"])

    def serve(self, method, key, query, span, body):
        with self.gate:
            delay = self.delay
        time.sleep(delay)
        of_key = next((one for end, one in self.failing_keys.copy().items() if key.endswith(end) and method != "DELETE"), None)
        if failure := self.failure or of_key:
            return error(*failure)
        if not self.allows(action := action_of(method, key, query), key):
            self.denied.append(action)
            return error(403, "AccessDenied")
        if "list-type" in query:
            return self.list_objects(query)
        if query:
            return self.serve_multipart(method, key, query, body)
        if method == "PUT":
            self.objects[key] = body
        elif method == "DELETE":
            self.objects.pop(key, None)
        return self.download(key, span) if method == "GET" else (200, b"", {})

    def download(self, key, span):
        if (content := self.objects.get(key)) is None:
            return error(404, "NoSuchKey") if self.allows("s3:ListBucket") else error(403, "AccessDenied")
        if not span:
            return 200, content, {}
        if span != "bytes=0-0":  # which only verifies the object
            self.downloads.append(key)
        first, last = map(int, span.removeprefix("bytes=").split("-"))
        last = min(last, len(content) - 1)
        self.sent_bytes += last + 1 - first
        return 206, memoryview(content)[first:last + 1], {"content-range": f"bytes {first}-{last}/{len(content)}"}

    def list_objects(self, query):
        """ListObjectsV2 with the delimiter "/". A token is the last key of its page."""
        prefix, after = query["prefix"], base64.b64decode(query.get("continuation-token", "")).decode()
        after = max(after, query.get("start-after", ""))
        rest = sorted((key, len(content)) for key, content in self.objects.copy().items()
                      if key.startswith(prefix) and "/" not in key.removeprefix(prefix) and key > after)
        page, is_truncated = rest[:self.page_size], len(rest) > self.page_size
        listed = "".join(f"<Contents><Key>{html.escape(key)}</Key><Size>{size}</Size></Contents>" for key, size in page)
        if is_truncated:
            listed += f"<NextContinuationToken>{base64.b64encode(page[-1][0].encode()).decode()}</NextContinuationToken>"
        return 200, f"<ListBucketResult><IsTruncated>{json.dumps(is_truncated)}</IsTruncated>{listed}</ListBucketResult>".encode(), {}

    def serve_multipart(self, method, key, query, body):
        """An upload's ID is its key."""
        if method == "GET":
            listed = "".join(f"<Upload><Key>{one}</Key><UploadId>{one}</UploadId></Upload>" for one in list(self.uploads))
            return 200, f"<List>{listed}</List>".encode(), {}
        if "uploads" in query:
            self.uploads[key] = {}
        elif method == "PUT":
            self.uploads[key][int(query["partNumber"])] = body
        elif (parts := self.uploads.pop(key, None)) and method == "POST":
            self.objects[key] = b"".join(parts[number] for number in sorted(parts))
            self.completions += 1
        return 200, f"<Result><UploadId>{key}</UploadId></Result>".encode(), {"etag": '"part"'}
