"""What pip builds and installs. Stand-ins replace bootstrap, the program and PyTorch."""

import os
import shutil
import subprocess
import sys
import zipfile
from importlib import metadata
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[4]

#: Stages a program that prints the loader's path. The first attempt fails after "compiling".
STAGE = r"""
stage_wheel_for_pip() {
  [[ build/object -nt actors/source.cpp ]] || { echo compiled >>"$HOME/log"; touch build/object; }
  [[ -e $HOME/failed ]] || { touch "$HOME/failed"; die "the disk is full"; }
  mkdir -p build/wheel/{licenses,install/{bin,lib/cmake/caps,share/caps/cmake}}
  cp cmake/find_torch.py build/wheel/install/lib/cmake/caps
  cp cmake/conda.sh build/wheel/install/share/caps/cmake
  "$CAPS_PYTHON" cmake/find_torch.py | cut -d';' -f1 >build/wheel/install/share/caps/torch_release
  printf '#!/bin/sh\necho "path=$LD_LIBRARY_PATH"' >build/wheel/install/bin/caps_runtime
  chmod +x build/wheel/install/bin/caps_runtime
}
"""


def fake_torch(site, release):
    for folder in ("ATen", "c10", "caffe2", "torch/headeronly", "../lib"):
        (site / "torch/include" / folder).mkdir(parents=True, exist_ok=True)
    for file in ("__init__.py", "lib/libc10.so", "lib/libtorch_cpu.so"):
        (site / "torch" / file).touch()
    parts = zip(("MAJOR", "MINOR", "PATCH"), release.split("."))
    header = "".join(f"#define TORCH_VERSION_{name} {number}\n" for name, number in parts)
    (site / "torch/include/torch/headeronly/version.h").write_text(header)
    (site / "torch.dist-info").mkdir(exist_ok=True)
    (site / "torch.dist-info/METADATA").write_text(f"Name: torch\nVersion: {release}+cu130\n")
    return site


def run(command, home, *path, cwd=None):
    variables = {"HOME": home, "PATH": os.environ["PATH"], "PYTHONPATH": ":".join(map(str, path))}
    return subprocess.run(command, env=variables, cwd=cwd or home, capture_output=True, text=True)


def build(home, name, torch, settings=None):
    """Calls the backend as pip does, in a fresh copy of the sources."""
    clone = home / name
    for folder in ("cmake", "runtime/python"):
        shutil.copytree(ROOT / folder, clone / folder, ignore=shutil.ignore_patterns("__pycache__"))
    for folder in ("actors", "messages", "models", "scenarios"):
        (clone / folder).mkdir()
    for file in filter(Path.is_file, ROOT.iterdir()):
        shutil.copy(file, clone)
    shutil.copy(ROOT / "README.md", clone / "actors/source.cpp")
    (clone / "cmake/wheel.sh").write_text(STAGE)
    for hook in ("prepare_metadata_for_build_wheel('.', {})", "build_wheel('../dist', {})"):
        call = f"import pip_backend; pip_backend.{hook.format(settings)}"
        result = run([sys.executable, "-Bc", call], home, clone / "cmake", torch, cwd=clone)
        if result.returncode != 0:
            break
    return result


@pytest.fixture(scope="module")
def home(tmp_path_factory):
    """A home directory with a wheel in `dist`, which took two attempts."""
    home = tmp_path_factory.mktemp("home")
    failed = build(home, "first", fake_torch(home / "first-env", "2.12.1"))
    assert failed.returncode != 0 and "the disk is full" in failed.stderr
    result = build(home, "second", fake_torch(home / "second-env", "2.12.1"))
    assert result.returncode == 0, result.stderr
    return home


def test_a_failure_loses_no_compiled_file(home):
    assert (home / "log").read_text() == "compiled\n"


def test_the_wheel_requires_its_pytorch(home):
    [wheel] = home.glob("dist/*+torch2.12.1-py3-none-manylinux_2_28_x86_64.whl")
    [folder] = (path for path in zipfile.Path(wheel).iterdir() if path.name.endswith("dist-info"))
    requirements = metadata.PathDistribution(folder).requires
    assert [text for text in requirements if text.startswith("torch")] == ["torch==2.12.1"]


def test_the_command_runs_only_on_that_pytorch(home, tmp_path):
    site = tmp_path / "site"
    install = ["-m", "pip", "install", "--no-deps", "--no-index", "--no-compile", "--target", site]
    subprocess.check_call([sys.executable, *install, *home.glob("dist/*.whl")])
    command = [sys.executable, site / "bin/caps_runtime"]

    module = fake_torch(tmp_path / "module", "2.12.1")
    path = run(command, home, site, module).stdout.strip().removeprefix("path=")
    assert Path(path.replace("$ORIGIN", f"{site}/caps_runtime/bin")).samefile(module / "torch/lib")
    assert run(command, home, fake_torch(site, "2.12.1")).stdout == "path=\n"

    fake_torch(site, "2.13.0")
    for attempt in (command, [sys.executable, "-c", "import caps_runtime; caps_runtime.run({})"]):
        result = run(attempt, home, site)
        assert result.returncode != 0 and not result.stdout
        assert "built for PyTorch 2.12.1" in result.stderr and "has 2.13.0" in result.stderr


@pytest.mark.parametrize(
    ("release", "settings", "cause"),
    [
        ("2.9.0", None, "no headers of PyTorch 2.10 or later"),
        ("2.12.1", {"program": "no"}, "expected true or false, found 'no'"),
    ],
)
def test_a_refusal_names_its_cause(tmp_path, release, settings, cause):
    result = build(tmp_path, "clone", fake_torch(tmp_path / "env", release), settings)
    assert result.returncode != 0 and cause in result.stderr and "Traceback" not in result.stderr


def test_caps_cmake_passes_its_arguments_to_the_toolchains_cmake(tmp_path):
    share = tmp_path / "share/caps"
    (share / "cmake").mkdir(parents=True)
    shutil.copy(ROOT / "bootstrap", share)
    shutil.copy(ROOT / "runtime/python/caps_runtime/_bundle.py", tmp_path)
    (share / "cmake/cmake").write_text('#!/bin/sh\necho "$CAPS_TOOLCHAIN" "$@"')
    (share / "cmake/cmake").chmod(0o755)
    (share / "cmake/conda.sh").write_text("use_toolchain() { PATH=$root/cmake:$PATH; }")
    script = f"import runpy; runpy.run_path('{tmp_path}/_bundle.py')['run_cmake']()"
    output = subprocess.check_output(
        [sys.executable, "-c", script, "-B", "my build"],
        env=os.environ | {"XDG_CACHE_HOME": str(tmp_path)},
        text=True,
    )
    assert output == f"{tmp_path.resolve()}/caps/pip/build/toolchain -B my build\n"
