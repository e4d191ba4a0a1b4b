# SPDX-License-Identifier: Apache-2.0
"""What every package must contain and do."""
import gzip
import json
import re

from markdown_links import broken_links
from waiting import WAIT_SECONDS


def cluster_produces_and_consumes(root, programs):
    output = root.shell(f"""
        PATH={programs}:$PATH
        eval "$(cairn local start --brokers 3 --port 0 --directory /tmp/cluster | grep '^export CAIRN_BOOTSTRAP=')"
        cairn topic create orders --partitions 3 --replicas 3
        seq 1000 | cairn produce orders -z snappy
        cairn consume 'ord.*' --regex --group billing --exit | sort -n | cmp - <(seq 1000)
        cairn cluster health --wait {WAIT_SECONDS}
        cairn local stop --directory /tmp/cluster
        cairnd --version""")
    assert output.count("stopped node") == 3, output
    assert "brokers 3" in output and re.search(r"^cairnd \d+\.\d+\.\d+ .*commit [0-9a-f]{7}", output, re.M), output


def documents_are_complete(prefix, libraries):
    documents = prefix / "share/doc/cairn"
    table = (documents / "THIRD-PARTY.md").read_text()
    contained = re.findall(r"^\| (\S+) \| \S+ \| .+ \| (?:compiled in|bundled).*\|$", table, re.M)
    assert libraries <= set(contained) and "| openssl | 3." in table.lower(), table
    listed = json.loads((documents / "sbom.cdx.json").read_text())["components"]
    assert set(contained) <= {one["name"] for one in listed if one["purl"].startswith("pkg:")}
    assert b"report_crash" in gzip.decompress((prefix / "lib/cairn/cairnd.debug.gz").read_bytes())
    for name in contained:
        assert re.search("copyright|licen[sc]e", (documents / f"licenses/{name}.txt").read_text(errors="replace"), re.I), name
    for name in ("share/man/man1/cairn.1.gz", "share/man/man1/cairnd.1.gz", "share/bash-completion/completions/cairn",
                 "share/fish/vendor_completions.d/cairn.fish", "share/doc/cairn/LICENSE", "share/doc/cairn/docs/RUNBOOK.md",
                 "lib/systemd/system/cairnd.service", "lib/systemd/system/cairn-backup.service"):
        assert (prefix / name).stat().st_size > 0, name
    assert not [(page.name, link) for page in documents.rglob("*.md") for _, link in broken_links(page)]
