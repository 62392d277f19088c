"""Tests run_all.py, the driver of `./bootstrap test-all`, on a toy CMake project."""

import contextlib
import json
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

pytestmark = pytest.mark.skipif(not shutil.which("git"), reason="needs Git")

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(toy NONE)
enable_testing()
function(entry name script)
  add_test(NAME ${name} COMMAND sh -c "echo ${name} >>ran && ${script}")
  set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77 ${ARGN})
endfunction()
entry(good "printenv CAPS_LONG_TESTS")
entry(setup "test ! -e broken" FIXTURES_SETUP fixture)
entry(dependent true FIXTURES_REQUIRED fixture)
entry(skip "exit 77")
entry(slow "test ! -e hang || exec $ENV{PYTHON} hang" DEPENDS good)
entry(tail true DEPENDS slow)
"""
# A test that hangs. It starts a daemon, which leaves its session and outlives its parent, and
# writes the daemon's pid to the file `daemon`. The file `cleaned` shows that its cleanup ran.
HANG = """
import os, pathlib, time
if os.fork() == 0:
    os.setsid()
    if daemon := os.fork():
        pathlib.Path("pid").write_text(str(daemon))
        os._exit(0)
    time.sleep(600)
try:
    os.wait()
    os.rename("pid", "daemon")
    time.sleep(600)
finally:
    pathlib.Path("cleaned").touch()
"""


class Toy:
    def __init__(self, folder):
        self.source, self.build = folder / "source", folder / "build"
        self.source.mkdir()
        (self.source / "CMakeLists.txt").write_text(PROJECT)
        self.git("init")
        self.commit()
        subprocess.run(["cmake", "-GNinja", "-S", self.source, "-B", self.build], check=True)

    def git(self, *arguments):
        identity = ["-c", "user.name=toy", "-c", "user.email=toy@example.org"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=self.source, text=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "--no-gpg-sign", "--message=change")
        self.head = self.git("rev-parse", "HEAD")[:8]

    def start(self, *arguments):
        (self.build / "ran").write_text("")
        script = Path(__file__).parents[1] / "run_all.py"
        command = [sys.executable, script, self.source, self.build, *arguments]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def run(self, *arguments, code=0):
        """Returns the entries that ran."""
        process = self.start(*arguments)
        self.output = process.communicate()[0]
        assert process.returncode == code, self.output
        return (self.build / "ran").read_text().split()


@pytest.fixture
def toy(tmp_path, monkeypatch):
    monkeypatch.setenv("PYTHON", sys.executable)
    monkeypatch.delenv("CAPS_LONG_TESTS", raising=False)
    return Toy(tmp_path)


def test_results_are_kept_and_only_missing_entries_run(toy):
    (toy.build / "broken").touch()
    toy.run("-E", "slow|tail", code=1)
    assert toy.run("--minutes=0", code=1) == []
    assert toy.output.endswith(
        f"1 passed\n  at {toy.head}: good\n1 skipped\n  at {toy.head}: skip\n"
        f"2 failed\n  at {toy.head}: dependent, setup\n2 never run\n  slow, tail\n"
    )
    (toy.build / "broken").unlink()
    assert sorted(toy.run()) == ["dependent", "setup", "skip", "slow", "tail"]
    assert toy.run() == ["skip"]
    assert toy.run("-R", "mistyped", code=1) == []


def test_changed_sources_are_tested_again_after_what_never_ran(toy):
    toy.run("-R", "good")
    toy.commit()
    toy.run("-R", "good", "--minutes=0", code=1)
    assert toy.run("-R", "good|tail") == ["tail", "good"]
    for name in ("CMakeLists.txt", "untracked"):
        (toy.source / name).write_text(PROJECT + "\n")
        assert toy.run("-R", "good") == ["good"]
        assert toy.run("-R", "good") == []


def test_an_interruption_keeps_results_and_leaves_nothing_running(toy):
    (toy.build / "hang").write_text(HANG)
    with toy.start("-R", "good|slow") as process:
        next(line for line in process.stdout if line.endswith(": slow\n"))
        while not (toy.build / "daemon").exists():
            assert process.poll() is None
            time.sleep(0.05)
        daemon = psutil.Process(int((toy.build / "daemon").read_text()))
        assert toy.run("-R", "tail", code=1) == []  # it would overwrite the results
        process.send_signal(signal.SIGTERM)
        assert process.stdout.read().endswith("0 failed\n1 never run\n  slow (interrupted)\n")
    with contextlib.suppress(psutil.NoSuchProcess):
        assert daemon.status() == psutil.STATUS_ZOMBIE
    assert (toy.build / "cleaned").exists()
    (toy.build / "hang").unlink()
    assert toy.run("-R", "good|slow") == ["slow"]


def test_the_time_limit_stops_an_entry(toy):
    (toy.build / "hang").write_text("import time; time.sleep(600)")
    toy.run("-R", "slow", "--minutes=0.02", code=1)
    assert "0 failed\n1 never run\n" in toy.output


def test_an_entry_that_used_up_the_time_runs_last(toy):
    (toy.build / "test-all.json").write_text(json.dumps({"slow": {"interrupted_after": 599}}))
    assert toy.run("-R", "slow|tail", "--minutes=10") == ["tail", "slow"]
