#!/usr/bin/env python3
"""Measures how the CPU time grows if a job becomes ten times as large.

    tests/bench/growth.py PROGRAM [CASE ...]

Runs each protocol family, compressor and command at a usual size and at ten times that, through the
program and through the Python package, on synthetic data. Prints a Markdown table of the CPU
seconds of all processes, without the time to start them. Linear growth gives a factor of 10.
"""

import ctypes
import os
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PR_SET_CHILD_SUBREAPER = 36

SCENARIO = """
nodes.count = 4
data = { name = "synthetic", train = 6400, test = 100, height = 8, width = 40, classes = 2 }
model.name = "logistic"
training.batch_size = 2
optimizer.lr = 0.001
"""

#: Trains a task with the arguments: nodes, and a protocol's name or file.
SCRIPT = """
import sys, torch, caps_runtime as caps
nodes, protocol = int(sys.argv[1]), sys.argv[2]
data = torch.utils.data.TensorDataset(torch.randn(6400, 32), torch.arange(6400) % 2)
task = caps.Task(torch.nn.Linear(32, 2), data, torch.utils.data.Subset(data, range(100)))
settings = {"nodes.count": nodes, "training.batch_size": 2, "training.steps": 20}
settings["protocol.python" if ":" in protocol else "protocol.name"] = protocol
run = caps.run({}, task, settings, out="out", force=True, threads=1, quiet=True)
assert len(run.metrics) and len(run.events)
"""


def cpu_seconds(*command: str) -> float:
    """Returns the CPU time of a command, with that of processes that outlive it."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    process = subprocess.run(command, capture_output=True, text=True, check=False)
    if process.returncode != 0:
        sys.exit(f"{' '.join(command)}\n{process.stderr}")
    with suppress(ChildProcessError):
        while True:
            os.wait()
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def program(*arguments: str) -> float:
    return cpu_seconds(os.environ["CAPS_RUNTIME"], *arguments)


def train(*settings: str, out: str = "out") -> float:
    overrides = [f"--set={setting}" for setting in settings]
    return program("--scenario=s.toml", "--threads=1", f"--out={out}", "--force", *overrides)


def protocol(name: str, steps: int, *settings: str) -> Callable[[int], float]:
    length = f"training.{'rounds' if name.startswith('fed') else 'steps'}={steps}"
    return lambda nodes: train(f"protocol.name={name}", length, f"nodes.count={nodes}", *settings)


def compressor(name: str, parameters: int) -> float:
    model = f"model={{name='mlp', hidden=[{max(1, parameters // 323)}]}}"
    return train(
        "protocol.name=sync_sgd", f"protocol.compressor={name}", model, "training.steps=20"
    )


def command(arguments: str, nodes: int) -> float:
    """Runs a command, in which RUN stands for a run of D-SGD with that many nodes."""
    run = f"dsgd{nodes}"
    if not Path(run).exists():
        train(f"nodes.count={nodes}", "training.steps=50", "evaluation.every=10steps", out=run)
    return program(*arguments.replace("RUN", run).split())


def python(name: str, nodes: int) -> float:
    return cpu_seconds(sys.executable, "script.py", str(nodes), name)


@dataclass
class Case:
    """A job whose work is proportional to its size."""

    seconds: Callable[[int], float]
    usual: int = 16
    unit: str = "nodes"
    #: The size whose time is subtracted as start-up; 0 for that of a run of one step.
    smallest: int = 0


NETWORK = "network={latency='5ms', uplink='100Mbit/s'}"
LINKS = "link={latency='5ms', bandwidth='100Mbit/s'}"
MLP = "model={name='mlp', hidden=[320]}"  # 100,000 parameters
DILOCO = f"{ROOT}/scenarios/examples/protocols/diloco.py:DiLoCo"
COMPRESSORS = "top_k", "random_k", "half", "quantize8", "quantize4", "sign", "powersgd", "caps"
COMMANDS = {
    "check": "check RUN/scenario.toml",
    "replay": "replay --verify RUN",
    "diff": "diff RUN RUN",
    "fork": "fork RUN --at 100 --out fork --force",
    "evaluate": "evaluate RUN",
    "report": "report RUN --classify none --force",
    "resume": "resume RUN --set training.steps=80",
}
CASES = {
    "dsgd": Case(protocol("dsgd", 50)),
    "ad_psgd": Case(protocol("ad_psgd", 50)),
    "push_sum": Case(protocol("push_sum", 50)),
    "pdmm_sgd": Case(protocol("pdmm_sgd", 50)),
    "diloco": Case(protocol("diloco", 50, "protocol.local_steps=10")),
    "sync_sgd": Case(protocol("sync_sgd", 50)),
    "async_sgd": Case(protocol("async_sgd", 50)),
    "fedavg": Case(protocol("fedavg", 20, "data.samples_per_node=4")),
    "fedbuff": Case(protocol("fedbuff", 20, "data.samples_per_node=4")),
    "ring": Case(protocol("allreduce_sgd", 30)),
    "ring-links": Case(protocol("allreduce_sgd", 30, LINKS)),
    "ring-network": Case(protocol("allreduce_sgd", 10, NETWORK)),
    "ring-elastic": Case(protocol("allreduce_sgd", 5, "membership.elastic=true"), 8),
    "ring-quantize8": Case(protocol("allreduce_sgd", 5, "protocol.compressor=quantize8"), 8),
    "butterfly": Case(protocol("allreduce_sgd", 5, "protocol.collective=butterfly"), 8),
    "ring-top_k": Case(protocol("allreduce_sgd", 5, "protocol.compressor=top_k", MLP), 8),
    "ring-median": Case(protocol("allreduce_sgd", 5, "protocol.aggregation=median", MLP), 8),
    "demo": Case(protocol("demo", 5, MLP), 8),
    **{name: Case(partial(compressor, name), 100_000, "parameters") for name in COMPRESSORS},
    **{name: Case(partial(command, line), smallest=2) for name, line in COMMANDS.items()},
    "python-task": Case(partial(python, "dsgd"), smallest=2),
    "python-protocol": Case(partial(python, DILOCO), smallest=2),
}


def main(executable: str = "--help", *names: str) -> None:
    if executable.startswith("-") or set(names) - set(CASES):
        sys.exit(f"{__doc__}\nCases: {', '.join(CASES)}.")
    os.environ["CAPS_RUNTIME"] = os.path.abspath(executable)
    os.environ.setdefault("CAPS_PYTHON", sys.executable)
    os.environ["PYTHONPATH"] = str(ROOT / "runtime/python")
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        Path("s.toml").write_text(SCENARIO)
        Path("script.py").write_text(SCRIPT)
        start = min(train("training.steps=1") for _ in range(3))
        print(
            "| case | usual size | CPU s | at ten times the size | factor |\n|---|---|---|---|---|"
        )
        for name in names or CASES:
            case = CASES[name]
            # The first call may fill caches.
            fixed = min(case.seconds(case.smallest) for _ in range(2)) if case.smallest else start
            usual, large = (case.seconds(size) - fixed for size in (case.usual, 10 * case.usual))
            factor = f"{large / usual:.0f}" if usual >= 0.1 else ""  # less is mostly noise
            size = f"{case.usual:,} {case.unit}"
            print(f"| {name} | {size} | {usual:.2f} | {large:.2f} | {factor} |", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
