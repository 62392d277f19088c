"""Creates a conda-forge environment, unless it is up to date.

Runs on the system's interpreter, so it uses only the standard library of Python 3.6.
"""

import argparse
import fcntl
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from release_archives import SetupError, fetch, output_of, say

TOOLCHAIN_FILE = Path(__file__).resolve().with_name("toolchain.yml")

# A script that installs micromamba from conda-forge with the library py-rattler. Its argument is
# the directory that holds py-rattler, and that receives bin/micromamba.
INSTALL_MICROMAMBA = """
import asyncio, os, sys
sys.path.insert(0, sys.argv[1])
os.environ["RATTLER_CACHE_DIR"] = sys.argv[1] + "/cache"
from rattler import VirtualPackage, install, solve
async def main():
    system = VirtualPackage.detect()
    records = await solve(["conda-forge"], ["micromamba=2.9.0"], virtual_packages=system)
    await install(records, sys.argv[1], show_progress=False)
asyncio.run(main())
os._exit(0)  # its threads can outlive the interpreter
"""


def listed_packages(file):
    """Returns the specifications, such as "cmake=4.4", of an environment file."""
    dependencies = file.read_text("utf-8").partition("\ndependencies:")[2]
    return re.findall(r"^ *- *([^#\n]*[^#\s])", dependencies, re.MULTILINE)


def check_system():
    """Raises SetupError unless this is x86_64 with a glibc as new as the pinned sysroot's."""
    oldest = re.search(r"(?<=sysroot_linux-64=)2\.(\d+)", TOOLCHAIN_FILE.read_text("utf-8"))
    try:
        library = os.confstr("CS_GNU_LIBC_VERSION") or "no glibc"
    except (OSError, ValueError):
        library = "no glibc"
    found = re.match(r"glibc 2\.(\d+)", library)
    if platform.machine() != "x86_64" or not found or int(found[1]) < int(oldest[1]):
        raise SetupError(
            f"the conda-forge environment needs Linux on x86_64 with glibc {oldest[0]} or later, "
            f"found {platform.system()} on {platform.machine()} with {library}; use the Dockerfile"
        )


def micromamba_from_release(folder):
    with tarfile.open(fetch("micromamba", folder)) as archive:
        (folder / "bin").mkdir()
        (folder / "bin/micromamba").write_bytes(archive.extractfile("bin/micromamba").read())


def micromamba_from_registries(folder):
    """Installs micromamba through PyPI and conda-forge, for networks that block GitHub."""
    python = sys.executable
    try:
        output_of(python, "-m", "pip", "--version")
    except SetupError:
        output_of(python, "-m", "venv", folder / "venv")
        python = folder / "venv/bin/python"
    options = ["--only-binary=:all:", "--retries=1", "--target", folder]
    output_of(python, "-m", "pip", "install", *options, "py-rattler>=0.15,<0.29")
    output_of(python, "-c", INSTALL_MICROMAMBA, folder)


def find_micromamba(cache):
    """Returns micromamba 2 from `cache` or PATH, and installs it in `cache` if there is none."""
    own = cache / "micromamba"
    for program in (own, "micromamba"):
        try:
            if output_of(program, "--version").startswith("2."):
                return program
        except SetupError:
            continue
    problems = []
    for install in (micromamba_from_release, micromamba_from_registries):
        with tempfile.TemporaryDirectory(dir=str(cache)) as folder:
            try:
                install(Path(folder))
            except SetupError as problem:
                problems.append(problem)
                continue
            Path(folder, "bin/micromamba").replace(own)
        own.chmod(0o755)
        return own
    raise SetupError("{}\nInstalling it with pip and py-rattler failed too: {}".format(*problems))


def install_packages(prefix, packages, cache):
    # The user's .condarc still supplies proxies, mirrors and certificates.
    variables = {"CONDA_PKGS_DIRS": str(cache / "pkgs"), "MAMBA_LOG_LEVEL": "error", **os.environ}
    variables.update(MAMBA_ROOT_PREFIX=str(cache), XDG_CACHE_HOME=str(cache))
    home = os.path.expanduser("~")
    if not os.access(home, os.W_OK):  # micromamba insists on writing to ~/.conda
        variables["HOME"] = str(cache)
        if os.path.isfile(f"{home}/.condarc"):
            variables.setdefault("CONDARC", f"{home}/.condarc")
    if "SSL_CERT_FILE" in variables:
        variables.setdefault("MAMBA_SSL_VERIFY", variables["SSL_CERT_FILE"])
    command = [find_micromamba(cache), "create", "--yes", "--no-pin", "--prefix", prefix]
    command += ["--override-channels", "--channel", "conda-forge", *packages]

    def run(*options):
        # Discard the standard output instead of passing --quiet, which would also hide errors.
        arguments = [*map(str, command), *options]
        if subprocess.call(arguments, env=variables, stdout=subprocess.DEVNULL):
            raise SetupError(
                f"cannot create {prefix}; see micromamba's messages above, and check the disk "
                "quota and the network (https_proxy, SSL_CERT_FILE)"
            )

    if prefix.exists():
        run("--dry-run")  # a mistyped version must not cost a working environment
        outdated = cache / "outdated"
        shutil.rmtree(outdated, ignore_errors=True)
        prefix.rename(outdated)
        shutil.rmtree(outdated, ignore_errors=True)
    run()


def pin_torch_for_pip(prefix):
    """Configures the environment's pip to keep the installed version of PyTorch.

    The program is compiled for that release, and does not start with another.
    """
    constraints, config = prefix / "pip-constraints.txt", prefix / "pip.conf"
    for record in prefix.glob("conda-meta/pytorch-[0-9]*.json"):
        if not config.exists():
            constraints.write_text(f"torch=={record.name.split('-')[1]}.*\n")
            config.write_text(f"[install]\nconstraint = {constraints.as_uri()}\n")


def create(prefix, packages):
    # The stamp records a complete installation. Besides the packages it holds the prefix, because
    # an environment contains its own path, so a moved one is out of date.
    stamp, wanted = prefix / "stamp", os.fsencode("\n".join([str(prefix), *packages, ""]))

    def is_current():
        return stamp.exists() and stamp.read_bytes() == wanted

    if is_current():
        return
    check_system()
    if any(prefix.glob("*")) and not (prefix / "conda-meta").exists():
        raise SetupError(f"{prefix} is not a conda environment; move or delete it")
    cache = prefix.parent / "conda-cache"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "lock", "w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX)
        except OSError as error:  # some cluster file systems have no locks
            say(f"cannot lock {cache} ({error.strerror}); run only one setup at a time")
        if not is_current():  # another setup may have finished while this one awaited the lock
            say(f"creating the conda-forge environment {prefix} (takes a few minutes)")
            install_packages(prefix, packages, cache)
            stamp.write_bytes(wanted)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("prefix", type=Path, help="the directory of the environment")
    parser.add_argument("packages", nargs="*", help="specifications of packages")
    parser.add_argument("--file", type=Path, help="an environment file with further packages")
    options = parser.parse_args()
    try:
        listed = listed_packages(options.file) if options.file else []
        create(options.prefix.resolve(), sorted(options.packages + listed))
        pin_torch_for_pip(options.prefix.resolve())
    except (SetupError, OSError) as error:
        sys.exit(f"bootstrap: error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
