# SPDX-License-Identifier: Apache-2.0
"""Real S3 servers, which scripts/fetch-clients installs."""
import contextlib
import json
import subprocess
from xml.etree import ElementTree

from s3_mock import BUCKET, KEY_ID, SECRET

from cairn_process import CACHE, free_port, run
from needs import skip
from waiting import WAIT_SECONDS, wait_until

PROGRAMS = CACHE / "s3-servers/bin"
CURL = ("curl", "-sf", "-m", str(WAIT_SECONDS), "--noproxy", "*")
ENVIRONMENT = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_EC2_METADATA_DISABLED": "true",
               "MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off",
               "MINIO_BROWSER": "off", "PATH": "/usr/bin:/bin"}


def minio(port):
    return ["minio", "server", "--address", f"127.0.0.1:{port}", "--certs-dir", "certs", "data"]


def seaweedfs(port):
    ports = [f"-{name}={free_port()}" for name in ("master.port", "master.port.grpc", "volume.port", "volume.port.grpc",
                                                   "filer.port", "filer.port.grpc", "s3.port.grpc")]
    return ["weed", "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false", *ports, "-s3", f"-s3.port={port}",
            "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=256", "-volume.max=100", "-volume.preStopSeconds=0"]


@contextlib.contextmanager
def bucket_on(server, scheme, folder):
    """Yields the endpoint, and a function that returns the bucket's listing."""
    if not PROGRAMS.exists():
        skip("no S3 servers: install micromamba, and run scripts/fetch-clients")
    port = free_port()
    endpoint, (program, *arguments) = f"{scheme}://127.0.0.1:{port}", server(port)

    def call(method):
        trust = ["--cacert", folder / "certs/ca.crt"] if scheme == "https" else []
        return subprocess.run([*CURL, *trust, "--aws-sigv4", "aws:amz:us-east-1:s3", "-u",
                               f"{KEY_ID}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", method, f"{endpoint}/{BUCKET}"],
                              capture_output=True, text=True, check=False)
    with (folder / "server.log").open("w") as log, subprocess.Popen(
            [PROGRAMS / program, *arguments], cwd=folder, env=ENVIRONMENT | {"HOME": folder}, stdout=log, stderr=log) as process:
        try:
            wait_until(lambda: call("PUT").returncode == 0 or call("GET").returncode == 0, "the bucket")
            yield endpoint, lambda: call("GET").stdout
        finally:
            process.kill()


def session_with(policy, endpoint):
    """The variables of temporary credentials that MinIO limits to a policy."""
    response = ElementTree.fromstring(run(
        *CURL, "--aws-sigv4", "aws:amz:us-east-1:sts", "-u", f"{KEY_ID}:{SECRET}",
        "-d", "Action=AssumeRole&Version=2011-06-15", "--data-urlencode", f"Policy={json.dumps(policy)}", f"{endpoint}/"))
    names = {"AWS_ACCESS_KEY_ID": "AccessKeyId", "AWS_SECRET_ACCESS_KEY": "SecretAccessKey", "AWS_SESSION_TOKEN": "SessionToken"}
    return {variable: response.findtext(f".//{{*}}{element}") for variable, element in names.items()}
