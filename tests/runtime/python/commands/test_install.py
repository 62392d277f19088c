"""The installed package, and how it finds the executable."""

import os
import shutil
import subprocess
import sys
from importlib import metadata
from pathlib import Path

import pytest

import caps_runtime as caps

ROOT = Path(__file__).resolve().parents[4]


def python(*arguments, **options):
    return subprocess.check_output([sys.executable, *arguments], text=True, **options).strip()


def fake_program(folder):
    folder.mkdir()
    program = folder / "caps_runtime"
    program.write_text(f"#!/bin/sh\necho {folder.name} $CAPS_PYTHON\n")
    program.chmod(0o755)
    return program


def test_the_distribution_has_all_sources_and_the_version_of_the_executable():
    source = ROOT / "runtime/python"
    files = (file for file in source.glob("caps_runtime/**/*") if file.is_file())
    expected = {str(file.relative_to(source)) for file in files if file.suffix != ".pyc"}
    assert "caps_runtime/py.typed" in expected
    assert expected <= set(map(str, metadata.files("caps-runtime")))
    version = subprocess.check_output([os.environ["CAPS_RUNTIME"], "--version"], text=True)
    assert version.split()[1] == metadata.version("caps-runtime")


def test_importing_loads_no_large_library():
    modules = python("-c", "import sys, caps_runtime; print(*sys.modules)").split()
    assert not {"cloudpickle", "jinja2", "matplotlib", "numpy", "optuna", "pandas", "torch"} & set(
        modules
    )


def test_search_order_of_the_executable(tmp_path, capfd):
    """Each executable that the test adds takes precedence over all earlier ones."""
    clone = tmp_path / "my clone"
    shutil.copytree(ROOT / "runtime/python", clone / "runtime/python")
    shutil.copytree(ROOT / "cmake", clone / "cmake")
    for name in ("CMakeLists.txt", "README.md", "pyproject.toml"):
        shutil.copy(ROOT / name, clone)
    offline = ["--no-index", "--no-deps", "--no-build-isolation", "-C", "program=false"]
    python("-m", "pip", "install", *offline, "--target", tmp_path / "site", clone)

    def run(**variables):
        env = {"PYTHONPATH": tmp_path / "site", "PATH": tmp_path / "path", **variables}
        return python("-c", "import caps_runtime; caps_runtime.run({})", env=env, cwd=tmp_path)

    with pytest.raises(subprocess.CalledProcessError):
        run()
    assert "cannot find the caps_runtime executable" in capfd.readouterr().err
    fake_program(clone / "build")
    assert run() == f"build {sys.executable}"
    fake_program(tmp_path / "path")
    assert run() == f"path {sys.executable}"
    package = tmp_path / "site/caps_runtime"
    fake_program(package / "bin")
    for folder in "share/caps", "lib/cmake/caps":
        (package / folder).mkdir(parents=True)
    shutil.copy(ROOT / "cmake/find_torch.py", package / "lib/cmake/caps")
    (package / "share/caps/torch_release").write_text(
        python(ROOT / "cmake/find_torch.py").split(";")[0]
    )
    assert run() == f"bin {sys.executable}"
    assert run(CAPS_RUNTIME=fake_program(tmp_path / "env"), CAPS_PYTHON="mine") == "env mine"


def test_a_wrong_executable_is_not_ignored(monkeypatch, tmp_path):
    monkeypatch.setenv("CAPS_RUNTIME", str(tmp_path))
    with pytest.raises(FileNotFoundError, match=r"CAPS_RUNTIME=.*not an executable"):
        caps.run("scenario.toml", out=tmp_path)
