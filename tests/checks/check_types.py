"""Runs mypy on the Python package and on other new sources, with the settings of pyproject.toml.

The argument is a directory in which to install mypy. The interpreter must have the PyTorch of
environment.yml, because annotations differ between versions.
"""

import os
import subprocess
import sys
from pathlib import Path

from new_files import ROOT, new_files

folder = Path(sys.argv[1]).absolute()
os.chdir(Path(__file__).parents[2])
os.environ.pop("PYTHONPATH", None)  # mypy hides the errors of what it takes for a library
make_venv = ["bash", "tests/runtime/python/make_venv.sh", sys.executable, folder]
options = ["--system-site-packages", "--no-deps", "--no-compile"]
subprocess.check_call([*make_venv, "tests/checks/requirements-types.txt", *options])
package = ROOT / "runtime/python/caps_runtime"
others = [
    file
    for file in new_files()
    if file.suffix == ".py" and not any(map(file.is_relative_to, (package, ROOT / "tests")))
]
sys.exit(subprocess.call([folder / "bin/mypy", package, *others]))
