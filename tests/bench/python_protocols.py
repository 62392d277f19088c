"""Compare the speed of D-SGD in Python with the built-in protocol, on scenarios/ring3.toml.

Startup is excluded by subtracting a run of one epoch. CPU time includes the Python worker.
Exits with code 1 if the target is missed.
"""

import argparse
import contextlib
import ctypes
import os
import resource
import statistics
import sys
import tempfile
import time
from pathlib import Path

import caps_runtime as caps

SCENARIOS = Path(__file__).resolve().parents[2] / "scenarios"
PROTOCOLS = {
    "built-in": {},
    "Python": {"protocol.python": f"{SCENARIOS}/examples/protocols/dsgd.py:DSGD"},
}
TARGET = 0.7
PR_SET_CHILD_SUBREAPER = 36


def clocks():
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()  # a worker counts only once it is reaped
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.monotonic(), usage.ru_utime + usage.ru_stime


def measure(overrides, epochs, threads):
    """Return the steps of a run, and its elapsed and CPU seconds."""
    overrides = {**overrides, "training.epochs": epochs}
    with tempfile.TemporaryDirectory() as out:
        start = clocks()
        run = caps.run(
            SCENARIOS / "ring3.toml", None, overrides, out=out, threads=threads, quiet=True
        )
        return run.summary["steps"], *(b - a for a, b in zip(start, clocks()))


def rates(overrides, epochs, threads):
    """Return the steps per elapsed second and per CPU second."""
    short, long = (measure(overrides, x, threads) for x in (1, 1 + epochs))
    steps, *seconds = (b - a for a, b in zip(short, long))
    return [steps / x for x in seconds]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--epochs", type=int, default=3, help="measured epochs per run [3]")
    parser.add_argument("--repeats", type=int, default=3, help="pairs of measurements [3]")
    parser.add_argument("--threads", type=int, default=1, help="compute threads [1]")
    options = parser.parse_args()
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)
    ratios = []
    for _ in range(options.repeats):
        pair = [rates(x, options.epochs, options.threads) for x in PROTOCOLS.values()]
        for name, (elapsed, cpu) in zip(PROTOCOLS, pair):
            print(f"{name:9} {elapsed:6.1f} steps/s, {cpu:6.1f} steps per CPU second")
        ratios.append([python / built_in for built_in, python in zip(*pair)])
    elapsed, cpu = map(statistics.median, zip(*ratios))
    print(
        f"Python / built-in: {elapsed:.2f} by elapsed time, {cpu:.2f} by CPU time (target {TARGET})"
    )
    return 0 if elapsed >= TARGET else 1


if __name__ == "__main__":
    sys.exit(main())
