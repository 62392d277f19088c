"""The Python package has no import cycle, also not within functions or for annotations only."""

import graphlib
import json
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
PACKAGE = "runtime/python/caps_runtime"


def imports_of(root, package):
    """Returns the files that each file imports, relative to `root`."""
    command = [sys.executable, "-m", "ruff", "analyze", "graph", "--preview", package]
    return json.loads(subprocess.check_output(command, cwd=root))


def find_cycle(imports):
    """Returns a list in which each entry imports the next, or None."""
    try:
        graphlib.TopologicalSorter(imports).prepare()
    except graphlib.CycleError as error:
        return error.args[1][::-1]
    return None


def test_modules():
    imports = imports_of(ROOT, PACKAGE)
    assert f"{PACKAGE}/runs.py" in imports[f"{PACKAGE}/__init__.py"]
    assert not (cycle := find_cycle(imports)), " imports\n".join(cycle)


def test_subpackages_of_the_executor():
    imports = defaultdict(set)
    for file, imported in imports_of(ROOT, f"{PACKAGE}/_executor").items():
        folder = str(Path(file).parent)
        imports[folder] |= {str(Path(other).parent) for other in imported} - {folder}
    assert any(imports.values())
    assert not (cycle := find_cycle(imports)), " imports\n".join(cycle)


@pytest.mark.parametrize("scope", ["", "def later(): ", "if TYPE_CHECKING: "])
def test_a_cycle_is_found(tmp_path, scope):
    (package := tmp_path / "package").mkdir()
    (package / "__init__.py").touch()
    (package / "first.py").write_text("from .second import name")
    (package / "second.py").write_text(f"{scope}from . import first")
    assert find_cycle(imports_of(tmp_path, "package"))
