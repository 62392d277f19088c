"""Runs mypy on the Python package, with the settings of pyproject.toml.

The argument is a directory in which to install mypy. The interpreter must have the PyTorch of
environment.yml, because annotations differ between versions.
"""

import os
import subprocess
import sys
from pathlib import Path

folder = Path(sys.argv[1]).absolute()
os.chdir(Path(__file__).parents[2])
os.environ.pop("PYTHONPATH", None)  # mypy hides the errors of what it takes for a library
make_venv = ["bash", "tests/runtime/python/make_venv.sh", sys.executable, folder]
options = ["--system-site-packages", "--no-deps", "--no-compile"]
subprocess.check_call([*make_venv, "tests/checks/requirements-types.txt", *options])
sys.exit(subprocess.call([folder / "bin/mypy"]))
