"""Compare the CaPS runtime with PyTorch DDP, Flower and pfl; see README.md.

With several repetitions, exits with code 1 if the final losses of a workload disagree.
"""

import argparse
import dataclasses
import importlib.metadata
import os
import subprocess
import sys
from pathlib import Path
from statistics import mean, median

from workloads import WORKLOADS

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FRAMEWORKS = ["built-in", "task", "ddp", "pfl", "flower"]
#: Mean final losses may differ by this fraction of the decrease, plus the range over seeds.
LOSS_TOLERANCE = 0.1


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--workloads", nargs="+", choices=WORKLOADS, default=list(WORKLOADS))
    add("--frameworks", nargs="+", choices=FRAMEWORKS, default=FRAMEWORKS)
    add("--repetitions", type=int, default=3, help="runs with different seeds [3]")
    add("--memory-format", choices=["contiguous_format", "channels_last"], help="of the modules")
    add("--program", default=ROOT / "build/caps_runtime", help="[build/caps_runtime]")
    add("--python", help="has requirements.txt installed [creates build/venv-frameworks]")
    return parser.parse_args()


def restart_in(python):
    """Executes this script again, unless it has the right interpreter and module path."""
    folders = [HERE, ROOT / "runtime/python", ROOT / "scenarios/reproductions/nanogpt"]
    path = os.pathsep.join(map(str, folders))
    if os.environ.get("PYTHONPATH") == path:
        return
    if python is None:
        venv, script = ROOT / "build/venv-frameworks", ROOT / "tests/runtime/python/make_venv.sh"
        subprocess.run(
            ["bash", script, sys.executable, venv, HERE / "requirements.txt"], check=True
        )
        python = venv / "bin/python"
    os.execvpe(python, [python, *sys.argv], os.environ | {"PYTHONPATH": path})


def print_versions(program):
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
    print(version.stdout.splitlines()[0])
    installed = {x.name: x.version for x in importlib.metadata.distributions()}
    print(", ".join(f"{x} {installed.get(x, 'missing')}" for x in ("torch", "pfl", "flwr", "ray")))


def measure(workload, arguments):
    """Returns the results by framework. The frameworks take turns, in case the machine drifts."""
    import trials  # needs the environment of `restart_in`

    if arguments.memory_format:
        workload = dataclasses.replace(workload, memory_format=arguments.memory_format)
    unsuitable = ["ddp"] if workload.cohort else ["pfl", "flower"]
    unsuitable += workload.skipped
    results = {x: [] for x in arguments.frameworks if x not in unsuitable}
    for seed in range(1, arguments.repetitions + 1):
        for framework, runs in results.items():
            runs.append(trials.run(workload, framework, seed, arguments.program))
    return results


def with_range(values, digits):
    middle, low, high = (f"{f(values):.{digits}f}" for f in (median, min, max))
    return f"{middle} ({low} to {high})" if len(values) > 1 else middle


def print_rows(name, results):
    gradients = WORKLOADS[name].timed_gradients
    rates = {key: [gradients / x.seconds for x in runs] for key, runs in results.items()}
    baseline = rates.get("ddp") or rates.get("pfl")
    for framework, runs in results.items():
        cells = [
            name,
            framework,
            with_range(rates[framework], 2 if median(rates[framework]) < 10 else 1),
            f"{median(rates[framework]) / median(baseline):.2f}" if baseline else "",
            f"{max(x.peak_bytes for x in runs) / 1e6:.0f}",
            f"{runs[0].initial_loss:.3f}",
            with_range([x.final_loss for x in runs], 3),
        ]
        print(f"| {' | '.join(cells)} |", flush=True)


def losses_agree(results):
    losses = [[x.final_loss for x in runs] for runs in results.values()]
    means = [mean(x) for x in losses]
    decrease = next(iter(results.values()))[0].initial_loss - mean(means)
    seed_noise = max(max(x) - min(x) for x in losses)
    return max(means) - min(means) <= LOSS_TOLERANCE * decrease + seed_noise


def main():
    arguments = parse_arguments()
    if not Path(arguments.program).is_file():
        sys.exit(f"{arguments.program}: no such file; run ./bootstrap or pass --program")
    restart_in(arguments.python)
    print_versions(arguments.program)
    print("\n| workload | framework | gradients/s | ratio | peak MB | initial loss | final loss |")
    print("|---" * 7 + "|")
    disagreeing = []
    for name in arguments.workloads:
        if results := measure(WORKLOADS[name], arguments):
            print_rows(name, results)
            if arguments.repetitions > 1 and not losses_agree(results):
                disagreeing.append(name)
    if disagreeing:
        sys.exit(f"the final losses disagree in: {', '.join(disagreeing)}")


if __name__ == "__main__":
    main()
