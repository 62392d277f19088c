"""The copies that the transport makes, and the peak memory in summary.json."""

import contextlib
import re
import shutil
import subprocess
import time
from pathlib import Path

import psutil
import pytest

from conftest import needs_debian_package
from faults.test_recovery import running, summary
from networks.test_real_network import FULL, arguments, second_host, weights

SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 200, test = 20, height = 10, width = 10 }
model = { name = "mlp", hidden = [1000] }
training = { batch_size = 2, steps = 20 }
evaluation.every = "1000 steps"
communication.timeout = "120s"
recording.level = "off"
"""
MODEL_BYTES = 4 * 111_010
HOSTS = "--hosts=hosts.toml"
# With these settings, the memory stays constant for four seconds, long enough to sample it.
SLOW = ["compute.delay=200ms", "evaluation.every=2steps"]
LARGE_DATA = "data.train=200000"


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def process_tree(root):
    process = psutil.Process(root.pid)
    return [process, *process.children(recursive=True)]


def samples(box, run, measure):
    """Calls `measure` from the first evaluation to the end of training."""
    out, result = box.path / "out", []
    while run.poll() is None:
        with contextlib.suppress(psutil.Error, OSError):
            if len((out / "metrics.csv").read_text().splitlines()) > 1:
                value = measure()
                # Exiting processes leave their shared pages to the others.
                if not (out / "summary.json").exists():
                    result.append(value)
        time.sleep(0.3)
    assert run.returncode == 0, run.stdout.read()
    return result


def host_memory(processes):
    """Returns the bytes of the processes: each library once, and the PSS of all other pages."""
    libraries, total = {}, 0
    for process in processes:
        for mapping in process.memory_maps():
            if mapping.path.startswith("/") and not mapping.path.startswith("/memfd:"):
                libraries[mapping.path] = max(libraries.get(mapping.path, 0), mapping.rss)
            else:
                total += mapping.pss
    return total + sum(libraries.values())


def check_peak(box, command, hosts=lambda run: [process_tree(run)]):
    """`hosts` returns the processes of each host."""
    with running(box, *command) as run:
        measured = samples(box, run, lambda: sum(map(host_memory, hosts(run))))
    assert summary(box)["peak_memory_bytes"] == pytest.approx(max(measured), rel=0.2)


def test_peak_counts_forked_processes_but_their_data_once(box):
    check_peak(box, arguments("--processes=2", *SLOW, LARGE_DATA, "model.hidden=[20000]"))


@pytest.mark.long
def test_peak_counts_python_executors(box):
    settings = ["--set=compute.delay=200ms", "--set=training.epochs=8", "--clock=real"]
    command = ["--scenario=ring.toml", "--out=out", "--threads=2", *settings]
    # The executors descend from this session's fork server, not from the run.
    check_peak(box, command, lambda _: [psutil.Process().children(recursive=True)])


@pytest.mark.long
def test_peak_counts_other_hosts(box):
    with second_host(box, [1, 3]) as agent:
        check_peak(
            box, arguments(HOSTS, *SLOW, LARGE_DATA), lambda run: map(process_tree, [run, agent])
        )


def test_local_receivers_share_one_copy(box):
    def shared_bytes():
        files = [
            file
            for process in process_tree(run)
            for file in Path(f"/proc/{process.pid}/fd").iterdir()
        ]
        pools = [file.stat() for file in files if "caps payloads" in str(file.readlink())]
        return sum({pool.st_ino: 512 * pool.st_blocks for pool in pools}.values())

    box.train("s", FULL, "nodes.count=6", out="simulated")
    settings = [FULL, "nodes.count=6", "compute.delay=300ms", "evaluation.every=10steps"]
    with running(box, *arguments("--processes=6", *settings)) as run:
        measured = samples(box, run, shared_bytes)
    # Per node, shared memory holds at most five models: those of three steps and two evaluations.
    # With a copy per receiver, it would hold at least six.
    assert 1 <= max(measured) / (6 * MODEL_BYTES) < 5.5
    assert weights(box, "out") == weights(box, "simulated")


def tcp_bytes_received(root):
    """Returns the kernel's count for the open connections of a process tree."""
    pids = {str(process.pid) for process in process_tree(root)}
    sockets = subprocess.check_output(["ss", "-tinpOH"], text=True)
    counts = re.findall(r"pid=(\d+).* bytes_received:(\d+)", sockets)
    return sum(int(count) for pid, count in counts if pid in pids)


@needs_debian_package("iproute2", shutil.which("ss"))
def test_tensor_crosses_to_a_host_once(box):
    command = arguments(HOSTS, FULL, *SLOW)
    with second_host(box, [1, 2, 3]) as agent, running(box, *command) as run:
        measured = samples(box, run, lambda: tcp_bytes_received(agent))
    # Node 0 sends to three nodes in each of 20 steps, so a copy per receiver would make 60 models.
    assert 1 < max(measured) / MODEL_BYTES < 25
