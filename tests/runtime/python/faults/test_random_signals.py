"""SIGTERM or SIGKILL at any time of a job, from its first millisecond to its last, loses nothing.

A job runs the program, a script that calls `caps.run`, or the batch script of the cluster guide.
That batch script then continues it, as after a requeue. The seed determines the signals and their
times. A failure prints both, but the machine's load decides what the job was doing at that time.
"""

import contextlib
import os
import random
import re
import signal
import sys
import time
from pathlib import Path

import psutil
import pytest

from conftest import EXECUTABLE, LONG_TESTS
from faults.test_recovery import has_exited, results, summary

GUIDE = Path(__file__).resolve().parents[4] / "runtime/docs/tutorials/cluster.md"
OUT = "runs/mine"
SCENARIO = """
nodes.count = 3
data = { name = "synthetic", train = 600, test = 20, height = 4, width = 4 }
model = { name = "mlp", hidden = [64] }
optimizer = { lr = 0.01, momentum = 0.9 }
training = { steps = 400, batch_size = 4 }
evaluation.every = "70 steps"
checkpoint.best = true
report.html = false
"""
SCRIPT = f"""
import os
import caps_runtime as caps
processes = int(os.environ["PROCESSES"])
caps.run("scenarios/ideal_ring.toml", out="{OUT}", threads=processes, processes=processes)
"""
#: Stand-ins for Slurm's commands, which run a step on this host.
COMMANDS = {
    "srun": """
        for word in "${@:3}"; do [ "$word" = --slurm ] || words+=("$word"); done
        exec "$CAPS_RUNTIME" "${words[@]}" --threads="$PROCESSES" --processes="$PROCESSES"
    """,
    "scontrol": "touch requeued",
}
JOBS = {
    "program": [
        "bin/srun",
        "--",
        "caps_runtime",
        "--scenario=scenarios/ideal_ring.toml",
        f"--out={OUT}",
    ],
    "caps.run": [sys.executable, "-c", SCRIPT],
    "batch script": ["bash", "train.sbatch"],
}
TRIALS = 25 if LONG_TESTS else 2


@pytest.fixture
def cluster(sandbox):
    for folder in "bin", "scenarios":
        (sandbox.path / folder).mkdir()
    for name, text in COMMANDS.items():
        (sandbox.path / "bin" / name).write_text(f"#!/bin/bash\n{text}\n")
        (sandbox.path / "bin" / name).chmod(0o755)
    (sandbox.path / "scenarios/ideal_ring.toml").write_text(SCENARIO)
    script = re.search(r"```bash\n(#!/bin/bash\n#SBATCH.*?)```", GUIDE.read_text(), re.DOTALL)[1]
    (sandbox.path / "train.sbatch").write_text(script)
    path = f"{sandbox.path / 'bin'}:{os.environ['PATH']}"
    sandbox.environment |= {"PATH": path, "CAPS_RUNTIME": EXECUTABLE}
    return sandbox


def family_of(job):
    with contextlib.suppress(psutil.NoSuchProcess):
        return [job, *job.children(recursive=True)]
    return []


def send(processes, number):
    for process in processes:
        with contextlib.suppress(psutil.NoSuchProcess):
            process.send_signal(number)


def run_job(cluster, kind, number=None, delay=None):
    """Returns the exit code. As in a container, all processes end with the main one."""
    with open(cluster.path / "output", "w") as output:
        job = psutil.Popen(
            JOBS[kind], cwd=cluster.path, env=cluster.environment, stdout=output, stderr=output
        )
    family = [job]
    try:
        if number is not None:
            with contextlib.suppress(psutil.TimeoutExpired):
                job.wait(delay)
            family = family_of(job)
            # Slurm announces a time limit only to the job's step.
            is_step = kind == "batch script" and number == signal.SIGTERM
            steps = [process for process in family if is_runtime(process)]
            send(steps if is_step else family, number)
        return job.wait(cluster.timeout)
    finally:
        send([*family, *family_of(job)], signal.SIGKILL)
        wait_for_orphans(cluster)
        print((cluster.path / "output").read_text())


def is_runtime(process):
    with contextlib.suppress(psutil.Error):
        return process.name() in ("srun", "caps_runtime")
    return False


def wait_for_orphans(cluster):
    """A process that started just after the job was killed soon notices that it is alone."""
    deadline = time.monotonic() + cluster.timeout
    for process in psutil.process_iter(["cwd"]):
        while process.info["cwd"] == str(cluster.path) and not has_exited(process.pid):
            assert time.monotonic() < deadline
            time.sleep(0.02)


def count_starts(out):
    """Counts the jobs that have begun to train. A killed `resume` leaves two logs."""
    logs = out.rglob("log.txt")
    return max((log.read_text().count("all nodes start") for log in logs), default=0)


def outcome(cluster, processes):
    """Returns what must not depend on the signals. On the real clock, files have timing too."""
    assert summary(cluster, OUT)["status"] == "ok"
    folders = [OUT, f"{OUT}/checkpoints/best"]
    weights = [
        {name: value.tolist() for name, value in cluster.weights(folder, node).items()}
        for folder in folders
        for node in range(3)
    ]
    return weights, results(cluster, OUT) if processes == 1 else None


@pytest.mark.parametrize(
    ("kind", "processes"),
    [
        *((kind, 1) for kind in JOBS),
        *(pytest.param(kind, 2, marks=pytest.mark.long) for kind in JOBS),
    ],
)
@pytest.mark.matrix(3)
def test_a_job_continues_after_signals_at_random_times(cluster, kind, processes):
    cluster.environment["PROCESSES"] = str(processes)
    out, requeued = cluster.path / OUT, cluster.path / "requeued"
    began = time.monotonic()
    assert run_job(cluster, kind) == 0
    seconds = time.monotonic() - began
    expected = outcome(cluster, processes)
    draw = random.Random(f"{kind} {processes}")
    for trial in range(TRIALS):
        out.rename(cluster.path / f"before trial {trial}")
        # The second signal hits the job that continues the first.
        for job in kind, "batch script":
            number = draw.choice([signal.SIGTERM, signal.SIGKILL])
            # Much of a short job is loading, so draw more of the later times.
            delay = seconds * draw.choice([draw.random(), 1 - draw.random() ** 2])
            print(f"trial {trial}: {number.name} to the {job} after {delay:.3f} s")
            requeued.unlink(missing_ok=True)
            starts = count_starts(out)
            code = run_job(cluster, job, number, delay)
            assert code in (0, 130, -number, 128 + number)
            if code == 0:
                assert outcome(cluster, processes) == expected
            elif number == signal.SIGTERM:
                assert requeued.exists() == (job == "batch script")
                if count_starts(out) > starts:
                    assert len(list(out.glob("*.safetensors"))) == 3
                    assert (out / "summary.json").exists()
        assert run_job(cluster, "batch script") == 0
        assert outcome(cluster, processes) == expected
