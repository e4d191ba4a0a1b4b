# SPDX-License-Identifier: Apache-2.0
"""The manual matches the programs: docs/CLI.md is up to date, the man pages are complete, and all links resolve."""
import difflib
import re
import shutil
import subprocess
import sys

import pytest

from cairn_process import CAIRN, ROOT, run
from markdown_links import broken_links

REFERENCE = ROOT / "scripts/reference"
PAGES = [*(ROOT / name for name in ("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "docker/README.md")),
         *sorted(ROOT.glob("docs/**/*.md"))]

# Options as the help prints them, and the table row that each must produce.
OPTIONS = [
    ("-f,--format TEXT=%s\\n", "a|b <c> *d* `e*`", r"| `-f, --format TEXT` | a\|b \<c\> \*d\* `e*`. Default: `%s\n`. |"),
    ("--listener TEXT=CONTROLLER", ".name", "| `--listener TEXT` | .name. Default: `CONTROLLER`. |"),
    ("--days INT:INT in [1 - 9]=3", "Days", "| `--days INT` | Days. Range: 1 to 9. Default: `3`. |"),
    ("--acks TEXT:{1,all}=all ... Needs: --a --b", "Acks",
     "| `--acks TEXT...` | Acks. Values: `1`, `all`. Default: `all`. Requires `--a`, `--b`. |"),
    ("--set KEY=VALUE ...", "Keys", "| `--set KEY=VALUE...` | Keys. |"),
    ("--default-ip Excludes: --ip", "All", "| `--default-ip` | All. Cannot be combined with `--ip`. |"),
]


def commands(*words):
    """The name of a command and of every command below it, found independently of scripts/reference."""
    yield " ".join(["cairn", *words])
    listed = run(CAIRN, *words, "--help").partition("\nSubcommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  (\S+)", listed, re.MULTILINE):
        yield from commands(*words, name)


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    """Contains the generated reference and man pages."""
    folder = tmp_path_factory.mktemp("manual")
    run(sys.executable, REFERENCE, CAIRN.parent, "--markdown", folder / "CLI.md", "--man", folder)
    return folder


def test_cli_reference_is_up_to_date(directory):
    committed, generated = ((folder / "CLI.md").read_text().splitlines(keepends=True) for folder in (ROOT / "docs", directory))
    if difference := list(difflib.unified_diff(committed, generated, "docs/CLI.md", "generated", n=0)):
        pytest.fail(f"docs/CLI.md differs from the help texts. Regenerate it with\n"
                  f"  scripts/reference {CAIRN.parent} --markdown docs/CLI.md\n{''.join(difference[:40])}")


def test_man_pages_name_every_command(directory):
    _, *subcommands = commands()
    assert "cairn topic create" in subcommands
    page = (directory / "cairn.1").read_text().replace(r"\-", "-")
    assert re.findall(r'^\.SS "(.*)"$', page, re.MULTILINE) == subcommands
    for program in ("cairn", "cairnd"):
        page = (directory / f"{program}.1").read_text().replace(r"\-", "-")
        assert f".SH NAME\n{program} - " in page and ".SH ENVIRONMENT" in page and ".SH FILES" in page
        for option in re.findall(r"^  (?:-\w,)?(--[\w-]+)", run(CAIRN.parent / program, "--help"), re.MULTILINE):
            assert option in page


@pytest.mark.skipif(not shutil.which("groff"), reason="no groff")
def test_man_pages_format_without_warnings(directory):
    for name in ("cairn.1", "cairnd.1"):
        done = subprocess.run(["groff", "-man", "-Tutf8", "-ww", "-z", directory / name], capture_output=True, text=True)
        assert (done.returncode, done.stderr) == (0, "")


def test_each_form_of_an_option_gets_its_row(directory):
    options = ""
    for signature, description, _ in OPTIONS:
        left = f"  {signature}"
        options += (left.ljust(30) if len(left) < 30 else left + "\n" + " " * 30) + description + "\n"
    for name in ("cairn", "cairnd"):
        (directory / name).write_text(f"#!/bin/sh\nprintf %s 'A program\nUsage: {name} [OPTIONS]\n\nOptions:\n{options}'\n")
        (directory / name).chmod(0o755)
    run(sys.executable, REFERENCE, directory, "--markdown", directory / "options.md")
    rows = [line for line in (directory / "options.md").read_text().splitlines() if line.startswith("| `")]
    assert rows == [row for *_, row in OPTIONS] * 2


def test_links_resolve():
    broken = [f"{page.relative_to(ROOT)}: the page is missing" for page in PAGES if not page.exists()]
    broken += [f"{page.relative_to(ROOT)}:{line}: {link}" for page in PAGES if page.exists() for line, link in broken_links(page)]
    if broken:
        pytest.fail("broken links:\n" + "\n".join(broken))


def test_broken_links_are_detected(directory):
    page = directory / "page.md"
    page.write_text("# The node's `login`\n## Twice\n## Twice\n[a](#the-nodes-login) [b](page.md#twice-1) `[c](code.md)`\n"
                    "```\n# Comment\n[d](fenced.md)\n```\n[e](#comment) ![f](missing.svg)\n\n[g]: page.md#twice-2\n")
    assert list(broken_links(page)) == [(9, "#comment"), (9, "missing.svg"), (11, "page.md#twice-2")]
