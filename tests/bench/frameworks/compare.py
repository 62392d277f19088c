"""Compare the CaPS runtime with a plain loop, PyTorch DDP, Flower and pfl; see README.md.

With several repetitions, exits with code 1 if the final losses of a workload disagree.
"""

import argparse
import dataclasses
import functools
import importlib.metadata
import os
import subprocess
import sys
from pathlib import Path
from statistics import mean, median

from workloads import OVERHEADS, WORKLOADS

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FRAMEWORKS = ["built-in", "task", "plain", "ddp", "pfl", "flower"]
QUICK_WORKLOADS = ["gossip-mlp", "async-resnet", "fedavg-lenet5", "cnn1", "ring3"]
#: Mean final losses may differ by this fraction of the decrease, plus the range over seeds.
LOSS_TOLERANCE = 0.1


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    workloads = [*WORKLOADS, *OVERHEADS]
    add("--quick", action="store_true", help="only the workloads of the table in README.md")
    add("--workloads", nargs="+", choices=workloads)
    add("--frameworks", nargs="+", choices=FRAMEWORKS, default=FRAMEWORKS)
    add("--repetitions", type=int, default=3, help="runs with different seeds [3]")
    add("--cores", type=int, help="for all contenders [as in workloads.py]")
    add("--memory-format", choices=["contiguous_format", "channels_last"], help="of the modules")
    add("--program", default=ROOT / "build/caps_runtime", help="[build/caps_runtime]")
    add("--python", help="has requirements.txt installed [creates build/venv-frameworks]")
    result = parser.parse_args()
    result.workloads = result.workloads or (QUICK_WORKLOADS if result.quick else workloads)
    return result


def restart_in(python):
    """Executes this script again, unless it has the right interpreter and module path."""
    folders = [HERE, ROOT / "runtime/python", ROOT / "scenarios/reproductions/nanogpt"]
    path = os.pathsep.join(map(str, folders))
    if os.environ.get("PYTHONPATH") == path:
        return
    if python is None:
        venv, script = ROOT / "build/venv-frameworks", ROOT / "tests/runtime/python/make_venv.sh"
        packages = [HERE / "requirements.txt", "--ignore-requires-python"]
        subprocess.run(["bash", script, sys.executable, venv, *packages], check=True)
        python = venv / "bin/python"
    os.execvpe(python, [python, *sys.argv], os.environ | {"PYTHONPATH": path})


def print_versions(program):
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True)
    print(version.stdout.splitlines()[0])
    installed = {package.name: package.version for package in importlib.metadata.distributions()}
    print(
        ", ".join(
            f"{name} {installed.get(name, 'missing')}" for name in ("torch", "pfl", "flwr", "ray")
        )
    )


def contenders(name, arguments):
    """Returns functions from a seed to a `trials.Result`, by name."""
    import overheads  # these need the environment of `restart_in`
    import trials

    program = arguments.program
    if name in OVERHEADS:
        return {
            contender: functools.partial(function, program)
            for contender, function in overheads.CONTENDERS[name].items()
        }
    workload = WORKLOADS[name]
    if arguments.memory_format:
        workload = dataclasses.replace(workload, memory_format=arguments.memory_format)
    if arguments.cores:
        workload = dataclasses.replace(workload, cores=arguments.cores)
    return {
        framework: functools.partial(trials.run, workload, framework, program=program)
        for framework in workload.frameworks
        if framework in arguments.frameworks
    }


def measure(arguments):
    """Returns the results by workload and contender.

    The order of the contenders alternates between repetitions, in case the machine's speed drifts.
    """
    runners = {name: contenders(name, arguments) for name in arguments.workloads}
    results = {
        name: {contender: [] for contender in runners[name]} for name in runners if runners[name]
    }
    for seed in range(1, arguments.repetitions + 1):
        for name, runs in results.items():
            print(f"repetition {seed}: {name}", file=sys.stderr)
            for contender in list(runs)[:: 1 if seed % 2 else -1]:
                runs[contender].append(runners[name][contender](seed))
    return results


def with_range(values, digits):
    middle, low, high = (f"{statistic(values):.{digits}f}" for statistic in (median, min, max))
    return f"{middle} ({low} to {high})" if len(values) > 1 else middle


def print_rows(name, results):
    """Prints the table rows of a workload. Each ratio pairs two runs of the same repetition."""
    if name in WORKLOADS:
        gradients, unit = WORKLOADS[name].timed_gradients, "gradients/s"
        baseline = WORKLOADS[name].rivals[0]
    else:
        gradients, baseline = OVERHEADS[name], next(iter(results))
        unit = "gradients/s" if gradients else "s"
    values = {
        key: [gradients / run.seconds if gradients else run.seconds for run in runs]
        for key, runs in results.items()
    }
    for contender, runs in results.items():
        middle = median(values[contender])
        ratios = [
            value / reference
            for value, reference in zip(values[contender], values.get(baseline, []))
        ]
        has_details = name in WORKLOADS
        cells = [
            name,
            contender,
            f"{middle:.{2 if middle < 10 else 1}f} {unit}",
            with_range(ratios, 2) if ratios and contender != baseline else "",
            f"{max(run.peak_bytes for run in runs) / 1e6:.0f}" if has_details else "",
            with_range([run.final_loss for run in runs], 3) if has_details else "",
        ]
        print(f"| {' | '.join(cells)} |")


def losses_agree(results):
    losses = [[run.final_loss for run in runs] for runs in results.values()]
    means = [mean(by_seed) for by_seed in losses]
    decrease = next(iter(results.values()))[0].initial_loss - mean(means)
    seed_noise = max(max(by_seed) - min(by_seed) for by_seed in losses)
    return max(means) - min(means) <= LOSS_TOLERANCE * decrease + seed_noise


def main():
    arguments = parse_arguments()
    if not Path(arguments.program).is_file():
        sys.exit(f"{arguments.program}: no such file; run ./bootstrap or pass --program")
    restart_in(arguments.python)
    print_versions(arguments.program)
    results = measure(arguments)
    print("\n| workload | contender | result | ratio | peak MB | final loss |")
    print("|---" * 6 + "|")
    disagreeing = []
    for name, runs in results.items():
        print_rows(name, runs)
        has_seeds = name in WORKLOADS and min(map(len, runs.values())) > 1
        if has_seeds and not losses_agree(runs):
            disagreeing.append(name)
    if disagreeing:
        sys.exit(f"the final losses disagree in: {', '.join(disagreeing)}")


if __name__ == "__main__":
    main()
