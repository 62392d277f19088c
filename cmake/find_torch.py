"""Prints the release of this interpreter's PyTorch, and the directory of its libraries.

Importing PyTorch would take seconds, and fails on a login node that lacks memory for it.
"""

import importlib.util
import re
import sys
from pathlib import Path

OLDEST_PYTHON, OLDEST_TORCH = (3, 12), (2, 10)


def main() -> None:
    if sys.version_info < OLDEST_PYTHON:
        sys.exit("{} is older than Python {}.{}".format(sys.executable, *OLDEST_PYTHON))
    package = importlib.util.find_spec("torch")
    if package is None or package.origin is None:
        sys.exit(f"{sys.executable} has no PyTorch")
    # conda's package links to the libraries of its environment.
    libraries = (Path(package.origin).parent / "lib/libtorch_cpu.so").resolve().parent
    header = libraries.parent / "include/torch/headeronly/version.h"
    text = header.read_text() if header.exists() else ""
    release = re.findall(r"#define TORCH_VERSION_(?:MAJOR|MINOR|PATCH) (\d+)", text)
    if tuple(map(int, release)) < OLDEST_TORCH:
        sys.exit("{} has no headers of PyTorch {}.{} or later".format(header, *OLDEST_TORCH))
    print(".".join(release), libraries, sep=";")


if __name__ == "__main__":
    main()
