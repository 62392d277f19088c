"""Fetches a release archive, verifies its checksum and prints its path.

    release_archives.py NAME FOLDER

The directory CAPS_ARCHIVES may hold local copies, named *.tar*. Runs on the system's
interpreter, so it uses only the standard library of Python 3.6.
"""

import hashlib
import http.client
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from collections import namedtuple
from pathlib import Path

# `checksums` are the accepted SHA-256 digests. `debian_source` names a source package of Debian
# that contains the same files, as a fallback for `url`. Either of these two may be None.
Archive = namedtuple("Archive", "url checksums debian_source")

# Larger files are not hashed, because CAPS_ARCHIVES may also hold datasets that exceed the memory.
MAX_ARCHIVE_BYTES = 500_000_000

ARCHIVES = {
    "caf": Archive(
        "https://github.com/actor-framework/actor-framework/archive/0.17.6.tar.gz",
        ["e2bf5bd243f08bb7d8adde197cfe3e6d71314ed3378fe0692f8932f4c3b3928c"],
        "actor-framework",
    ),
    # Contains the official files, for networks that admit only package registries.
    "fashion_mnist": Archive(
        None,
        ["094d3928be84192f9bb88f33ff2cfeef692db8ff1da67763f52318fbda5a2fd4"],
        "dataset-fashion-mnist",
    ),
    "jemalloc": Archive(
        "https://github.com/jemalloc/jemalloc/releases/download/5.3.0/jemalloc-5.3.0.tar.bz2",
        ["2db82d1e7119df3e71b7640219b6dfe84789bc0537983c3b7ac4f7189aecfeaa"],
        "jemalloc",
    ),
    "libcsv": Archive(
        "https://downloads.sourceforge.net/project/libcsv/libcsv/libcsv-3.0.3/libcsv-3.0.3.tar.gz",
        [
            "d9c0431cb803ceb9896ce74f683e6e5a0954e96ae1d9e4028d6e0f967bebd7e4",
            # As repacked by Debian.
            "06fddfaca720a4be7603bad63eb1833bca5b6c5a69b42b1c518a02cda2a73aef",
        ],
        "libcsv",
    ),
    "micromamba": Archive(
        "https://github.com/mamba-org/micromamba-releases/releases/download/2.9.0-0/"
        "micromamba-linux-64.tar.bz2",
        ["8761c382127e6363bd9e0a2451aa3ef90d071a79133f736e2f759a3bf13040dd"],
        None,
    ),
}


class SetupError(Exception):
    """A failure whose message is meant for the user."""


def say(text):
    print(f"bootstrap: {text}", file=sys.stderr, flush=True)


def output_of(*command, cwd=None):
    """Returns a command's output. On failure, raises SetupError with the end of that output."""
    try:
        output = subprocess.check_output(list(map(str, command)), stderr=subprocess.STDOUT, cwd=cwd)
    except OSError as error:
        raise SetupError(error) from None
    except subprocess.CalledProcessError as error:
        raise SetupError(error.output.decode(errors="replace").strip()[-600:]) from None
    return output.decode(errors="replace")


def verified_copy(archive, folder):
    """Returns a file in `folder` that has one of the archive's checksums, or None."""
    for file in filter(Path.is_file, Path(folder).resolve().glob("*.tar*")):
        if file.stat().st_size > MAX_ARCHIVE_BYTES or not os.access(file, os.R_OK):
            continue
        if hashlib.sha256(file.read_bytes()).hexdigest() in archive.checksums:
            return file
    return None


def download_release(archive, folder):
    with urllib.request.urlopen(archive.url, timeout=30) as response:
        (folder / Path(archive.url).name).write_bytes(response.read())


def download_debian_source(archive, folder):
    """Downloads the tarballs of a source package with apt-get.

    It gives apt its own package lists and sources in `folder`, so it needs neither root nor deb-src
    entries in /etc/apt.
    """
    (folder / "lists/partial").mkdir(parents=True)
    apt = Path("/etc/apt")
    for file in [*apt.glob("sources.list"), *apt.glob("sources.list.d/*")]:
        if file.stem in ("sources", "debian", "ubuntu"):
            text = re.sub(r"(?m)^(Types: *)?deb( deb-src)?(?=\s)", r"\1deb-src", file.read_text())
            (folder / file.name).write_text(text)
    command = ["apt-get", f"-oDir::State::lists={folder}/lists", f"-oDir::Cache={folder}"]
    command += ["-oDir::Etc::sourcelist=/dev/null", f"-oDir::Etc::sourceparts={folder}"]
    output_of(*command, "update")
    command += ["source", "--download-only", "--tar-only", archive.debian_source]
    output_of(*command, cwd=str(folder))


def fetch(name, folder):
    """Returns the path of a verified archive, and downloads it into `folder` if there is no copy.

    Raises SetupError if no source provides a file with the right checksum.
    """
    archive = ARCHIVES[name]
    local = os.environ.get("CAPS_ARCHIVES")
    if local and not os.path.isdir(local):
        raise SetupError(f"CAPS_ARCHIVES: {local} is not a directory")
    found = (local and verified_copy(archive, local)) or verified_copy(archive, folder)
    if found:
        return found
    if local:
        say(f"CAPS_ARCHIVES: no archive in {local} has the checksum of {name}; downloading it")
    downloads = [download_release] if archive.url else []
    if archive.debian_source and shutil.which("apt-get"):
        downloads.append(download_debian_source)
    folder.mkdir(parents=True, exist_ok=True)
    problems = []
    for download in downloads:
        with tempfile.TemporaryDirectory(dir=str(folder)) as work:
            try:
                download(archive, Path(work))
            except (OSError, SetupError, http.client.HTTPException) as problem:
                problems.append(getattr(problem, "reason", problem))
                continue
            found = verified_copy(archive, work)
            if found:
                result = folder / f"{name}-{found.name}"
                found.replace(result)
                return result
            problems.append("wrong checksum")
    if not archive.url:
        raise SetupError(f"cannot download Debian's source package {archive.debian_source}")
    raise SetupError(
        f"cannot download {archive.url}: {problems[0]}; check the network (https_proxy, "
        "SSL_CERT_FILE), or set CAPS_ARCHIVES to a directory with a copy of that file "
        f"(SHA-256 {archive.checksums[0]})"
    )


if __name__ == "__main__":
    try:
        print(fetch(sys.argv[1], Path(sys.argv[2]).resolve()))
    except (SetupError, OSError) as error:
        sys.exit(f"bootstrap: error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
