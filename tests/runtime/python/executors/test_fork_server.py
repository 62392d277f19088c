"""Executors that are forked from a process which has imported PyTorch."""

import contextlib
import json
import os
import resource
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

import caps_runtime as caps
from commands.test_client import wait_until

PROBE = """
import json, os, resource, sys
import torch, caps_runtime as caps
import helper

def make_task(megabytes=0):
    global ballast, left_open
    ballast = torch.ones(megabytes << 20, dtype=torch.uint8)
    print("version", helper.VERSION)
    left_open = open("seen.json", "w")
    seen = {
        "umask": os.umask(0o22),
        "core_limit": resource.getrlimit(resource.RLIMIT_CORE)[0],
        "cores": sorted(os.sched_getaffinity(0)),
        "variable": os.environ.get("PROBE"),
        "has_own_group": os.getpgid(0) == os.getpid(),
        "is_untouched": not hasattr(torch, "touched"),
    }
    json.dump(seen, left_open)
    torch.touched = True
    return caps.Task(torch.nn.Linear(2, 2), [(torch.ones(2), 1)] * 8)
"""
SCENARIO = {"nodes.count": 2, "training.steps": 1, "training.batch_size": 2}


class Probe:
    """Runs a task that reports on its executor, and counts the starts of interpreters."""

    def __init__(self, folder):
        self.folder = folder
        self.startup_file = folder / "site/sitecustomize.py"
        self.startup_file.parent.mkdir()
        self.startup_file.write_text(f"open({str(folder / 'starts')!r}, 'a').write('x')")
        (folder / "probe.py").write_text(PROBE)
        self.set_version("one")

    def set_version(self, version):
        (self.folder / "helper.py").write_text(f"VERSION = {version!r}")

    def run(self, overrides=None, **options):
        task = f"{self.folder}/probe.py:make_task"
        return caps.run(SCENARIO, task, overrides, **{"threads": 1, "quiet": True, **options})

    def seen(self):
        return json.loads(Path("seen.json").read_text())

    def starts(self):
        return len((self.folder / "starts").read_text())


@pytest.fixture
def probe(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path / "site"))
    monkeypatch.setenv("CAPS_PYTHON", sys.executable)
    return Probe(tmp_path)


@contextlib.contextmanager
def other_limits():
    """Yields what an executor should see."""
    cores, limit = os.sched_getaffinity(0), resource.getrlimit(resource.RLIMIT_CORE)
    core_limit = 0 if limit[1] == 0 else 1024
    umask = os.umask(0o27)
    os.sched_setaffinity(0, [max(cores)])
    resource.setrlimit(resource.RLIMIT_CORE, (core_limit, limit[1]))
    try:
        yield {"umask": 0o27, "cores": [max(cores)], "core_limit": core_limit}
    finally:
        os.umask(umask)
        os.sched_setaffinity(0, cores)
        resource.setrlimit(resource.RLIMIT_CORE, limit)


def all_end(processes):
    """Waits until all `processes` have ended."""

    def has_ended(process):
        with contextlib.suppress(psutil.NoSuchProcess):
            return process.status() == psutil.STATUS_ZOMBIE
        return True

    wait_until(lambda: all(map(has_ended, processes)))


def test_runs_share_the_import_and_nothing_else(probe, monkeypatch, capsys):
    # AddressSanitizer would set the core limit to zero.
    monkeypatch.setenv("ASAN_OPTIONS", "disable_coredump=0", prepend=":")
    small = probe.run().summary["peak_memory_bytes"]
    assert "version one" in capsys.readouterr().err

    probe.set_version("second")
    os.mkdir("elsewhere")
    monkeypatch.chdir("elsewhere")
    with other_limits() as expected:
        probe.run()
    assert "version second" in capsys.readouterr().err
    assert probe.seen() == expected | {
        "variable": None,
        "has_own_group": True,
        "is_untouched": True,
    }

    # The head and two other processes have an executor each, which is not their descendant.
    large = probe.run({"task.options.megabytes": 200}, processes=2, threads=2)
    assert large.summary["peak_memory_bytes"] > small + (400 << 20)
    assert probe.starts() == 1

    monkeypatch.setenv("PROBE", "set")
    probe.run()
    assert (probe.seen()["variable"], probe.starts()) == ("set", 2)


@pytest.mark.long
def test_a_changed_library_or_a_lost_server_repeats_the_import(probe):
    probe.run()
    os.utime(probe.startup_file, (1, 1))
    probe.run()
    assert probe.starts() == 2
    servers = [
        child for child in psutil.Process().children() if "fork_server" in " ".join(child.cmdline())
    ]
    for server in servers:
        server.kill()
    all_end(servers)
    probe.run()
    probe.run()
    assert probe.starts() == 3


@pytest.mark.long
def test_a_broken_installation_is_explained(probe):
    (probe.startup_file.parent / "torch.py").write_text("import no_such_library")
    with pytest.raises(caps.RunError, match=r"no_such_library.*set CAPS_PYTHON"):
        probe.run()
    (probe.startup_file.parent / "torch.py").write_text("import os; os.abort()")
    os.utime(probe.startup_file, (1, 1))
    with pytest.raises(caps.RunError, match="killed by signal 6; giving up"):
        probe.run()


def test_a_killed_caller_leaves_results_and_no_process(sandbox):
    script = """
import os, sys, caps_runtime as caps
from caps_runtime import _fork_server
with _fork_server.access():
    pass
if os.fork() == 0:  # like a DataLoader's worker, it must not keep the server alive
    os._exit(len(sys.stdin.read()))
caps.run("ring.toml", None, {"training.epochs": 100000}, out="out", threads=1)
"""
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([sys.executable, "-c", script], cwd=sandbox.path, **streams) as caller:
        assert any(line.startswith("epoch") for line in caller.stdout)
        processes = psutil.Process(caller.pid).children(recursive=True)
        processes = [process for process in processes if script not in process.cmdline()]
        assert len(processes) == 4  # the program, the server, a supervisor and its executor
        caller.kill()
        all_end(processes)
    assert caps.load(sandbox.path / "out").summary["status"] == "interrupted"
    assert sandbox.weights()


@pytest.mark.long
def test_a_killed_program_takes_its_own_server_with_it(sandbox):
    command = [os.environ["CAPS_RUNTIME"], "--scenario=ring.toml", "--set=training.epochs=100000"]
    # This names an inherited server that does not exist, so the program must start its own.
    stale = {"CAPS_FORK_SERVER": f"1,12345,{os.getpid()}"}
    options = {"cwd": sandbox.path, "env": sandbox.environment | stale, "stdout": subprocess.PIPE}
    with subprocess.Popen([*command, "--threads=2"], **options) as program:
        assert any(line.startswith(b"epoch") for line in program.stdout)
        processes = psutil.Process(program.pid).children(recursive=True)
        program.kill()
    assert len(processes) == 5  # the server, and two supervisors with their executors
    all_end(processes)
