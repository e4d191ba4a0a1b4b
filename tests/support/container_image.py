# SPDX-License-Identifier: Apache-2.0
"""The image of docker/Dockerfile without the build stage: the later stages, with the programs of this build."""
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from cairn_process import CAIRN, CAIRND, ROOT, run
from docker_engine import bases
from needs import skip
from waiting import WAIT_SECONDS

# LeakSanitizer needs ptrace, which containers do not allow.
NO_LEAKS = {"ASAN_OPTIONS": "detect_leaks=0"}


def succeeds(*command, seconds=WAIT_SECONDS):
    try:
        return subprocess.run(command, capture_output=True, timeout=seconds).returncode == 0
    except (OSError, subprocess.TimeoutExpired):
        return False


def skip_for_docker(why):
    """With CAIRN_NEED_DOCKER, scripts/test --all has provided Docker, so a missing part is a failure."""
    assert not os.environ.get("CAIRN_NEED_DOCKER"), f"{why}, although scripts/test --all should provide it"
    skip(why)


def need_engine():
    """Skips the test if there is no engine or no base image. docker_engine.py provides both."""
    if not succeeds("docker", "version"):
        skip_for_docker("no Docker engine")
    for base in bases():
        if not succeeds("docker", "image", "inspect", base) and not succeeds("docker", "pull", base):
            skip_for_docker("no base image")


def find_compose():
    """The Compose command, in whichever form is installed."""
    if succeeds("docker", "compose", "version"):
        return ["docker", "compose"]
    return ["docker-compose"] if shutil.which("docker-compose") else skip_for_docker("no Docker Compose")


def write_symbols(program, folder):
    """Without the debug information of a test build, which would take long to compress."""
    reduced = folder / "reduced"
    run("strip", "--strip-debug", "-o", reduced, program)
    run("cmake", "-Dobjcopy=objcopy", f"-Dprogram={reduced}", f"-Doutput={folder}/cairnd.debug", "-P", ROOT / "cmake/write_symbols.cmake")
    reduced.unlink()


@contextlib.contextmanager
def built_image(name, source=ROOT, programs=CAIRND.parent):
    """Builds the image, and removes it at the end. `source` holds the folder docker, and `programs` holds cairnd and cairn."""
    with tempfile.TemporaryDirectory(prefix="cairn-image-") as folder:
        context = pathlib.Path(folder)
        later_stages = (source / "docker/Dockerfile").read_text().split("\nFROM ", 2)[2]
        later_stages = re.sub(r"/source/\S*/", "", later_stages.replace("--from=build ", ""))
        settings = " ".join(f"{name}={value}" for name, value in NO_LEAKS.items())
        (context / "Dockerfile").write_text(re.sub(r"^FROM .*", rf"\g<0>\nENV {settings}", "FROM " + later_stages, flags=re.M))
        shutil.copytree(source / "docker", context / "docker")
        for program in (CAIRND, CAIRN):
            run("strip", "-o", context / program.name, programs / program.name)
        if "cairnd.debug.gz" in later_stages:  # not before 0.5.0
            write_symbols(programs / CAIRND.name, context)
        run("docker", "build", "--network", "host", "--tag", name, context, seconds=4 * WAIT_SECONDS)
    try:
        yield name
    finally:
        succeeds("docker", "image", "rm", name)
