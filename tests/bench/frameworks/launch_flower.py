"""Compares `caps_runtime launch --flower` with Flower's simulator, on the example app.

Run it with an interpreter that has requirements.txt. The times include startup.
"""

import argparse
import sys
import tempfile
import time
from pathlib import Path

import processes

HERE = Path(__file__).resolve().parent
APP = HERE.parents[2] / "scenarios/examples/flower_app"
CORES = 2


def measure(name, command, folder):
    """Prints the wall time and peak memory of a command, and returns the former."""
    start = time.monotonic()
    peak = processes.run(command, [{"CAPS_PYTHON": sys.executable}], CORES, folder / "log")
    seconds = time.monotonic() - start
    print(f"{name}: {seconds:.1f} s, {peak / 1e6:.0f} MB", flush=True)
    return seconds


def launch(program, clients, run_config, folder):
    scenario, out = folder / "clients.toml", tempfile.mkdtemp(dir=folder)
    scenario.write_text(f"[nodes]\ncount = {clients}\n")
    command = [program, "launch", f"--scenario={scenario}", f"--out={out}"]
    command += [f"--threads={CORES}", f"--flower={APP}", f"--run-config={run_config}"]
    return measure(f"CaPS, {clients} clients, {run_config}", command, folder)


def main(program, folder):
    clients, run_config = 100, "rounds=20 fraction=0.5"
    ours = launch(program, clients, run_config, folder)
    command = [sys.executable, HERE / "flower_simulator.py", APP, str(clients), run_config]
    theirs = measure(f"Flower, {clients} clients, {run_config}", command, folder)
    print(f"CaPS is {theirs / ours:.1f} times as fast (target: 2)")
    launch(program, 10_000, "rounds=10 fraction=0.01", folder)
    launch(program, 10_000, "rounds=1 fraction=1.0", folder)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default=HERE.parents[2] / "build/caps_runtime")
    with tempfile.TemporaryDirectory() as temporary:
        main(parser.parse_args().program, Path(temporary))
