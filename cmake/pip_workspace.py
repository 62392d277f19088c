"""Compiles the program for pip, in a copy of the sources in the user's cache.

pip deletes its own copies of the sources and of PyTorch, and gives them new paths each time. At a
fixed path, the compiled objects survive a failure, and an upgrade compiles only what has changed.
"""

import fcntl
import filecmp
import os
import runpy
import shutil
import stat
import subprocess
import sys
import sysconfig
import venv
from collections.abc import Iterator
from contextlib import chdir, contextmanager, suppress
from pathlib import Path

import find_torch

ROOT = Path(__file__).resolve().parents[1]
SOURCES = """
    .gitignore CMakeLists.txt CMakePresets.json README.md bootstrap pyproject.toml
    actors cmake messages models runtime scenarios
""".split()  # noqa: SIM905
NOT_SOURCES = {"__pycache__", "node_modules", "runs"}
#: What the compiler and the linker read, relative to the parent of PyTorch's libraries.
TORCH_FILES = """
    include/ATen include/c10 include/caffe2 include/torch lib/libc10.so lib/libtorch_cpu.so
""".split()  # noqa: SIM905


def mirror(source: Path, target: Path) -> None:
    """Makes `target` a copy of a file or directory. Unchanged files keep their time stamps."""
    if target.exists() and target.is_dir() != source.is_dir():
        remove(target)
    if source.is_dir():
        target.mkdir(parents=True, exist_ok=True)
        names = set(os.listdir(source)) - NOT_SOURCES
        for name in set(os.listdir(target)) - names:
            remove(target / name)
        for name in names:
            mirror(source / name, target / name)
    elif not (target.exists() and filecmp.cmp(source, target, shallow=False)):
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
        target.chmod(source.stat().st_mode | stat.S_IWUSR)


def remove(path: Path) -> None:
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()


def mirror_torch(folder: Path, libraries: Path) -> Path:
    """Makes `folder` an environment with enough of PyTorch to compile. Returns its interpreter."""
    shutil.rmtree(folder / "bin", ignore_errors=True)  # may link to another interpreter
    venv.create(folder, symlinks=True)
    package = Path(sysconfig.get_path("purelib", "venv", {"base": str(folder)}), "torch")
    for name in TORCH_FILES:
        mirror(libraries.parent / name, package / name)
    (package / "__init__.py").touch()
    return folder / "bin/python3"


@contextmanager
def compiled_copy() -> Iterator[None]:
    """Changes the directory to a copy of the sources whose build/wheel holds the program."""
    folder = runpy.run_path(str(ROOT / "runtime/python/caps_runtime/_bundle.py"))["workspace"]()
    libraries = find_torch.find()[1]
    try:
        with open(folder / "lock", "w") as lock, chdir(folder):
            with suppress(OSError):  # some cluster file systems have no locks
                fcntl.flock(lock, fcntl.LOCK_EX)
            for name in SOURCES:
                mirror(ROOT / name, folder / name)
            stage(mirror_torch(folder / "build/venv-torch", libraries), folder)
            yield
    except OSError as error:
        sys.exit(f"error: cannot build in {folder}: {error}; XDG_CACHE_HOME moves that directory")


def stage(python: Path, folder: Path) -> None:
    path = f"{os.environ.get('PATH', os.defpath)}:{python.parent}"
    variables = {**os.environ, "CAPS_PYTHON": str(python), "PATH": path}
    variables.pop("PYTHONPATH", None)  # pip's isolation would break the pip that bootstrap calls
    script = "source ./bootstrap; source cmake/wheel.sh; stage_wheel_for_pip"
    if subprocess.call(["bash", "-c", script], env=variables):
        sys.exit(f"error: see above. The next attempt continues with the files in {folder}")
