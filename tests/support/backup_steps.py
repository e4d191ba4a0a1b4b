# SPDX-License-Identifier: Apache-2.0
"""What the tests of the backup's deployments share. `cairn` is a function that runs the command and returns its output."""
import contextlib
import json
import pathlib
import shutil
import tempfile
import time

from cairn_process import run
from container_image import succeeds
from needs import skip
from s3_mock import BUCKET, KEY_ID, SECRET
from s3_servers import ENVIRONMENT, PROGRAMS
from waiting import WAIT_SECONDS, wait_for_records

KEYS = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}
MINIO_SETTINGS = " ".join(f"{key}={value}" for key, value in ENVIRONMENT.items() if key.startswith("MINIO"))
SERVE_BUCKET = f"mkdir -p /tmp/data/{BUCKET} && exec env HOME=/tmp {MINIO_SETTINGS} minio server /tmp/data"
RECORDS, CONSUMED = 100, 60


def bucket_url(host):
    return f"s3://{BUCKET}/backup?endpoint=http://{host}:9000&region=us-east-1"


@contextlib.contextmanager
def derived_image(name, dockerfile, *files):
    with tempfile.TemporaryDirectory(prefix="cairn-image-") as folder:
        pathlib.Path(folder, "Dockerfile").write_text(dockerfile)
        for file in files:
            shutil.copy(file, folder)
        run("docker", "build", "--network", "host", "--tag", name, folder, seconds=4 * WAIT_SECONDS)
    try:
        yield name
    finally:
        succeeds("docker", "image", "rm", name)


def store_image(name, base):
    """An image that serves an empty bucket with MinIO on port 9000."""
    if not PROGRAMS.exists():
        skip("no S3 servers: install micromamba, and run scripts/fetch-clients")
    return derived_image(name, f"""FROM {base}
COPY minio /usr/local/bin/
HEALTHCHECK NONE
ENTRYPOINT ["sh", "-c", "{SERVE_BUCKET}"]
""", PROGRAMS / "minio")


def write_orders(cairn):
    cairn("topic", "create", "orders", "--partitions", 3)
    cairn("produce", "orders", stdin="".join(f"{number}\n" for number in range(RECORDS)))
    cairn("consume", "orders", "--group", "billing", "--count", CONSUMED)


def await_backup(cairn, url):
    """Waits for an exact point that was begun after this call. The point with the first mark may have begun before it."""
    def has(topic):
        clusters = json.loads(cairn("backup", "list", url, "--json", check=False) or "[]")
        return any(one["name"] == topic and cluster["newest"] == cluster["newest_exact"]
                   for cluster in clusters for one in cluster["topics"])
    for topic in ("first-mark", "second-mark"):
        cairn("topic", "create", topic)
        wait_for_records(lambda topic=topic: has(topic) or time.sleep(1), f"an exact point with {topic}")


def check_orders(cairn):
    assert sorted(map(int, cairn("consume", "orders", "--exit").split())) == list(range(RECORDS))
    assert len(cairn("consume", "orders", "--group", "billing", "--exit").split()) == RECORDS - CONSUMED
