"""How bootstrap provides dependencies and selects tests. A script stands in for micromamba."""

import ast
import hashlib
import importlib
import os
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import torch

from conftest import EXECUTABLE

ROOT = Path(__file__).resolve().parents[4]

#: Logs the packages of each installation, which start at argument 9; argument 5 is the prefix. A
#: test makes the solver or the installation fail by setting SOLVE_STATUS or INSTALL_STATUS.
MICROMAMBA = """#!/bin/bash
[[ $1 == --version ]] && exec echo 2.9.0
[[ $* == *--dry-run* ]] && exit ${SOLVE_STATUS:-0}
echo "${@:9}" >>installs
mkdir -p "$5/conda-meta"
exit ${INSTALL_STATUS:-0}
"""


@pytest.fixture
def shell(tmp_path):
    """Returns a function that runs shell commands after sourcing a copy of bootstrap.

    The function checks the exit code. It returns the standard error if that code is not 0, and
    otherwise the standard output.
    """
    shutil.copytree(ROOT / "cmake", tmp_path / "cmake")
    for name in ("bootstrap", "environment.yml"):
        shutil.copy(ROOT / name, tmp_path)
    (tmp_path / "micromamba").write_text(MICROMAMBA)
    (tmp_path / "micromamba").chmod(0o755)

    def run(commands, code=0):
        result = subprocess.run(
            ["bash", "-c", f"source ./bootstrap; {commands}"],
            cwd=tmp_path,
            env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
            capture_output=True,
            text=True,
        )
        assert result.returncode == code, result.stderr
        return (result.stderr if code else result.stdout).strip()

    return run


def test_the_named_interpreter_stays_chosen(shell, tmp_path):
    steps = "install_packages() { :; }; use_toolchain() { :; }; configure() { echo $python; }"
    assert shell(f"{steps}; chosen_python") == f"{tmp_path}/build/conda/bin/python3"
    shell("mkdir build")
    named = f"{sys.prefix}/bin/python"
    assert shell(f"{steps}; CAPS_PYTHON={named} prepare_release") == named
    assert shell(f"{steps}; prepare_release") == named
    assert not (tmp_path / "installs").exists()
    assert torch.__version__.partition("+")[0] in shell("cat build/dependencies")


def test_an_interpreter_without_pytorch_is_refused(shell):
    shell(f"mkdir build; {sys.executable} -m venv --without-pip bare")
    steps = "install_packages() { :; }; use_toolchain() { :; }"
    error = shell(f"{steps}; CAPS_PYTHON=bare/bin/python prepare_release", code=1)
    assert "bare/bin/python has no PyTorch" in error
    assert "cannot run 'missing'" in shell("CAPS_PYTHON=missing prepare_release", code=1)
    assert shell("ls build") == ""


def test_debians_packages_are_optional(shell):
    system = (
        "is_supported_debian() { :; }; can_be_root() { false; }; missing_packages() { echo x; }"
    )
    assert "continuing without Debian's x" in shell(f"{system}; install_packages 2>&1")


@pytest.mark.parametrize(
    ("cores", "gigabytes", "jobs"), [(2, 24, 3), (128, 8, 4), (128, 512, 16), (4, 1, 1)]
)
def test_jobs_fit_the_machine(shell, cores, gigabytes, jobs):
    """Jobs of 2 GB each are limited by the memory, by the cores plus one, and by 16."""
    machine = f"cores() {{ echo {cores}; }}; usable_memory() {{ echo {gigabytes << 30}; }}"
    assert shell(f"{machine}; job_count 2") == str(jobs)


@pytest.mark.parametrize(("cores", "gigabytes", "minutes"), [(2, 24, 11), (2, 4, 22), (64, 512, 5)])
def test_only_the_first_build_is_announced(shell, cores, gigabytes, minutes):
    """The build takes 22 CPU minutes, which at most five cores can share."""
    machine = f"cores() {{ echo {cores}; }}; usable_memory() {{ echo {gigabytes << 30}; }}"
    announce = f"{machine}; announce_build program it 22 2>&1"
    assert f"about {minutes} minutes" in shell(announce)
    assert shell(f"touch program; {announce}") == ""


def test_only_other_dependencies_reset_the_build(shell):
    shell("record_dependencies build old; touch build/{CMakeCache.txt,notes}")
    assert "CMakeCache.txt" in shell("record_dependencies build old; ls build")
    assert shell("record_dependencies build new; ls build").split() == ["dependencies", "notes"]


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the environment is for x86-64")
def test_environment_follows_its_file(shell):
    """The conda environment is rebuilt only if environment.yml has changed and can be solved."""
    create = "setup_script conda_environment build/conda zstd=7 --file environment.yml"
    shell(r"printf 'name: x\ndependencies:\n  - zlib=1 # comment\n' >environment.yml")
    assert "cannot create" in shell(f"INSTALL_STATUS=1 {create}", code=1)
    assert shell(f"{create}; {create}; cat installs").splitlines() == ["zlib=1 zstd=7"] * 2
    shell("touch build/conda/old; sed -i s/zlib=1/zlib=2/ environment.yml")
    shell(f"SOLVE_STATUS=1 {create}", code=1)
    assert "old" in shell("ls build/conda")
    assert "old" not in shell(f"{create}; ls build/conda")
    assert shell("tail -n 1 installs") == "zlib=2 zstd=7"
    assert "not a conda environment" in shell("setup_script conda_environment cmake", code=1)


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the environment is for x86-64")
def test_pip_keeps_the_pytorch_of_the_environment(shell):
    create = "setup_script conda_environment 'my env' pytorch"
    shell(f"{create}; touch 'my env'/conda-meta/pytorch-2.1.0-cpu_0.json; {create}")
    assert shell("cat 'my env/pip.conf'").endswith("/my%20env/pip-constraints.txt")
    assert shell("cat 'my env/pip-constraints.txt'") == "torch==2.1.0.*"


def test_stale_configurations_are_discarded(shell):
    cmake = "cmake() { ls build >found; touch build/CMakeCache.txt; false; }"
    shell("mkdir build; touch build/build.ninja")
    shell("echo CMAKE_HOME_DIRECTORY:INTERNAL=$PWD >build/CMakeCache.txt")
    shell(f"{cmake}; configure release build")
    shell("echo CMAKE_HOME_DIRECTORY:INTERNAL=/ >build/CMakeCache.txt")
    assert "has moved" in shell(f"{cmake}; configure release build", code=1)
    assert shell("cat found; ls build") == ""


def test_concurrent_calls_take_turns(shell):
    work = "work() { mkdir busy; sleep 0.2; rmdir busy; echo done; }"
    assert shell(f"{work}; locked work & locked work; wait").split() == ["done"] * 2
    assert shell(f"{work}; flock() {{ false; }}; locked work") == "done"


def test_path_with_spaces_is_refused(shell):
    assert "without spaces" in shell("release='a b'; use_toolchain", code=1)


def test_archives_are_verified(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "cmake")
    monkeypatch.setenv("CAPS_ARCHIVES", str(tmp_path))
    module = importlib.import_module("release_archives")
    remote, local = tmp_path / "site/x.tar.gz", tmp_path / "copy.tar.gz"
    archive = module.Archive(remote.as_uri(), [hashlib.sha256(b"good").hexdigest()], None)
    monkeypatch.setitem(module.ARCHIVES, "x", archive)
    remote.parent.mkdir()
    remote.write_text("bad")
    local.write_text("bad")
    with pytest.raises(module.SetupError, match=r"wrong checksum.*CAPS_ARCHIVES"):
        module.fetch("x", tmp_path / "cache")
    remote.write_text("good")
    assert module.fetch("x", tmp_path / "cache").read_text() == "good"
    local.write_text("good")
    assert module.fetch("x", tmp_path / "other").samefile(local)


@pytest.mark.parametrize("name", ["conda_environment", "release_archives"])
def test_scripts_have_the_syntax_of_python_3_6(name):
    """These scripts run on the system's interpreter, before any dependency is installed."""
    ast.parse((ROOT / f"cmake/{name}.py").read_text(), feature_version=(3, 6))


@pytest.fixture
def run_tier(shell, tmp_path):
    """Returns a function that runs `./bootstrap test` on five ctest entries.

    The function returns the names of the entries that ran, and the output.
    """
    for folder in ("build", "tests"):
        (tmp_path / folder).mkdir()
    (tmp_path / "tests/short_tier.txt").write_text("short.*  # a comment\n")
    (tmp_path / "build/CTestTestfile.cmake").write_text("""
        add_test(short.a true)
        add_test(short.b true)
        add_test(rest.a true)
        add_test(rest.fails false)
        add_test(long.a true)
        set_tests_properties(short.b rest.a PROPERTIES LABELS python)
        set_tests_properties(long.a PROPERTIES LABELS long)
    """)
    build = Path(EXECUTABLE).parent
    shutil.copy(build / "CTestCustom.cmake", tmp_path / "build")

    def run(arguments):
        output = shell(f"prepare_tests() {{ :; }}; (main test {arguments}) || true")
        return " ".join(sorted(re.findall(r"Start +\d+: (\S+)", output))), output

    return run


@pytest.mark.parametrize(
    ("arguments", "entries", "is_short"),
    [
        ("", "short.a short.b", True),
        ("-j1 -L python", "short.b", True),
        ("-R '[.]a'", "rest.a short.a", False),
        ("-L python --full", "rest.a short.b", False),
        ("--full -LE python", "rest.fails short.a", False),
        ("--rest", "rest.a rest.fails", False),
        ("--rest -E fails", "rest.a", False),
        ("-R '[.]a' --rest", "rest.a", False),
    ],
)
def test_tiers_combine_with_the_arguments_of_ctest(run_tier, arguments, entries, is_short):
    found, output = run_tier(arguments)
    assert found == entries
    assert ("It left out 2 entries" in output) == is_short


@pytest.mark.parametrize("first", ["--rest", "--full -E short", "-R fails"])
def test_the_failed_entry_is_rerun(run_tier, first):
    run_tier(first)
    assert run_tier("--rerun-failed")[0] == "rest.fails"
