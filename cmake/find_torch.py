"""Prints the release of this interpreter's PyTorch, and the directory of its libraries.

Importing PyTorch would take seconds, and fails on a login node that lacks memory for it.
"""

import importlib.util
import re
import sys
from pathlib import Path

OLDEST_PYTHON, OLDEST_TORCH = (3, 12), (2, 10)


def require_python() -> None:
    """Raises LookupError if this interpreter is too old."""
    if sys.version_info < OLDEST_PYTHON:
        raise LookupError("{} is older than Python {}.{}".format(sys.executable, *OLDEST_PYTHON))


def find() -> "tuple[str, Path]":
    """Returns the release and the directory. Raises LookupError if the program cannot use them."""
    require_python()
    package = importlib.util.find_spec("torch")
    if package is None or package.origin is None:
        raise LookupError(f"{sys.executable} has no PyTorch")
    # conda's package links to the libraries of its environment.
    libraries = (Path(package.origin).parent / "lib/libtorch_cpu.so").resolve().parent
    header = libraries.parent / "include/torch/headeronly/version.h"
    text = header.read_text() if header.exists() else ""
    release = re.findall(r"#define TORCH_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)", text)
    if tuple(map(int, release)) < OLDEST_TORCH:
        raise LookupError(
            "{} has no headers of PyTorch {}.{} or later".format(header, *OLDEST_TORCH)
        )
    return ".".join(release), libraries


if __name__ == "__main__":
    try:
        print(*find(), sep=";")
    except LookupError as problem:
        sys.exit(str(problem))
