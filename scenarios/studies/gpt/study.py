"""Compares the time that eleven methods take to train a GPT of 1 B parameters on four networks.

A proxy model tells the steps to the target loss, and the simulator tells the time of those steps.
../README.md has the commands and the results. Completed runs are reused.
"""

import argparse
import concurrent.futures
import functools
import hashlib
import itertools
import math
import shutil
import subprocess
from pathlib import Path

import numpy as np
import pandas as pd
from figure import draw
from methods import METHODS
from networks import networks, preemptions

SCENARIO = Path(__file__).with_name("gpt.toml")
TARGET_LOSS = 2.35
MAX_TRIALS, MAX_STEPS = 36, 2048
TUNING_SEED, SEEDS = 100, (1, 2, 3)
#: AdamW's beta1 for the methods that do not tune it. Those that do prefer 0.6 or 0.8 to 0.9.
BETA1 = 0.8
SPOT = "spot instances"
#: Settings that change no message size and no step time, by prefix.
LEARNING_ONLY = ("optimizer.", "protocol.outer_")


class Simulator:
    """Runs the base scenario with other settings, each combination once."""

    def __init__(self, program, out):
        self.program, self.out = program, out

    def evaluations(self, settings, seed):
        """Returns by step the seconds that the slowest node took, and the global model's loss."""
        options = [f"--seed={seed}", *(f"--set={setting}" for setting in settings)]
        digest = hashlib.sha256(repr([SCENARIO.read_text(), options]).encode()).hexdigest()
        folder = self.out / digest[:16]
        if not (folder / "complete").exists():
            command = [self.program, f"--scenario={SCENARIO}", f"--out={folder}", *options]
            result = subprocess.run(
                [*command, "--threads=1", "--force"], capture_output=True, text=True, check=False
            )
            if result.returncode not in (0, 4):  # 4: diverged
                raise RuntimeError(f"{command} failed: {result.stderr}")
            (folder / "complete").touch()
        rows = pd.read_csv(folder / "metrics.csv")
        rows["loss"] = rows[loss_column(settings)]
        return rows.groupby("global_step").agg(time=("virtual_time", "max"), loss=("loss", "mean"))

    def train(self, settings, seed, steps):
        """Trains for at most `steps` steps, and returns (steps, seconds, loss) at the target loss.

        If the run misses the target, the result is (infinity, infinity, the lowest loss).
        """
        stopping = f'stopping={{metric="{loss_column(settings)}", target={TARGET_LOSS}}}'
        curve = self.evaluations([*settings, stopping, f"training.steps={steps}"], seed).dropna()
        reached = np.flatnonzero(curve.loss <= TARGET_LOSS)
        if len(reached) == 0:
            return math.inf, math.inf, min(curve.loss, default=math.inf)
        # Evaluations are far apart, so interpolate between the two around the target. They are
        # reversed because `np.interp` needs ascending losses.
        pair = curve.iloc[max(0, reached[0] - 1) : reached[0] + 1][::-1]
        steps, seconds = (
            np.interp(TARGET_LOSS, pair.loss, column) for column in (pair.index, pair.time)
        )
        return steps, seconds, TARGET_LOSS

    def timing(self, settings, period):
        """Returns seconds as a linear function of steps, from a timing-only run."""
        # Without the settings that affect only learning, many points share one cached run.
        settings = [setting for setting in settings if not setting.startswith(LEARNING_ONLY)]
        settings += ["target.timing_only=true", "evaluation.metric=auto"]
        settings += [f"evaluation.every={period}steps", f"training.steps={3 * period}"]
        time = self.evaluations(settings, TUNING_SEED).time
        return np.poly1d(np.polyfit([period, 2 * period], time[[period, 2 * period]], 1))


def loss_column(settings):
    """Returns the column of metrics.csv with the test loss of the global model.

    The global model is that of the servers or of a single node, or else the peers' average.
    """
    is_central = any(
        setting.startswith("protocol.servers=") or setting == "nodes.count=1"
        for setting in settings
    )
    return "test_loss" if is_central else "mean_model_test_loss"


class Experiment:
    """Tunes and measures one method. A point is a tuple with a value for each of `method.keys`."""

    def __init__(self, method, simulator, links):
        self.method, self.simulator = method, simulator
        self.is_alone = method.name == "one node"
        self.links = {name: [] for name in links} if self.is_alone else links
        self.trials = {}  # by point: steps, lowest loss, and seconds by network

    def settings(self, point):
        values = dict(zip(self.method.keys, point))
        fixed = [] if "beta1" in values else [f"optimizer.beta1={BETA1}"]
        return [f"optimizer.lr={values.pop('lr')}", *fixed, *self.method.settings(**values)]

    def describe(self, point):
        return ", ".join(f"{key} {value:g}" for key, value in zip(self.method.keys, point))

    def period(self, point):
        return max(16, dict(zip(self.method.keys, point)).get("steps", 1))

    def timing(self, point, network):
        return self.simulator.timing(self.settings(point) + self.links[network], self.period(point))

    def measure(self, point, seed, limits):
        """Returns the "steps" to the target, the "loss", and the seconds on each network by name.

        `limits` maps each network to the seconds to beat. Unless the method adapts its traffic,
        training ends once it can beat none of them.
        """
        settings, max_steps = self.settings(point), MAX_STEPS
        # Message sizes that depend on the gradients need a full run on each network.
        if self.method.adapts_traffic:
            result = {}
            for name in limits:
                steps, seconds, loss = self.simulator.train(
                    settings + self.links[name], seed, max_steps
                )
                result |= {"steps": steps, "loss": loss, name: seconds}
                if math.isinf(steps):
                    break
            return dict.fromkeys(limits, math.inf) | result
        timings = {name: self.timing(point, name) for name in limits}
        # line[0] is the intercept, and line[1] the seconds per step.
        useful = max((limits[name] - line[0]) / line[1] for name, line in timings.items())
        interval = max(64, self.period(point))
        max_steps = interval * math.ceil(np.clip(useful, 1, MAX_STEPS) / interval)
        # The convergence of a synchronous method does not depend on the network.
        steps, _, loss = self.simulator.train(settings, seed, max_steps)
        seconds = {name: line[0] + line[1] * steps for name, line in timings.items()}
        return {"steps": steps, "loss": loss, **seconds}

    def best(self, network):
        return min(
            self.trials, key=lambda point: (self.trials[point][network], self.trials[point]["loss"])
        )

    def untried_neighbors(self, point):
        for axis, key in enumerate(self.method.keys.values()):
            index = key.values.index(point[axis])
            for value in key.values[max(0, index - 1) : index + 2]:
                if (neighbor := (*point[:axis], value, *point[axis + 1 :])) not in self.trials:
                    yield neighbor

    def tune(self):
        """Coordinate search: tries the neighbors of each network's fastest point, in turns."""
        names = list(self.links)
        point = tuple(key.start for key in self.method.keys.values())
        limits = dict.fromkeys(names, math.inf)
        while point and len(self.trials) < MAX_TRIALS:
            trial = self.trials[point] = self.measure(point, TUNING_SEED, limits)
            print(f"{self.method.name}: {self.describe(point)}: {trial['steps']:.0f}", flush=True)
            limits = {name: min(limits[name], trial[name]) for name in limits}
            names.append(names.pop(0))
            point = next(
                (
                    neighbor
                    for name in names
                    for neighbor in self.untried_neighbors(self.best(name))
                ),
                (),
            )

    def is_bracketed(self, point):
        """Whether the search has tried a smaller and a larger value of each key of `point`."""
        return all(
            min(tried) < value < max(tried) for value, tried in zip(point, zip(*self.trials))
        )

    def check(self):
        """Prints the error of the linear model of time, for one full run on home links."""
        point, name, seed = self.best("home links"), "home links", SEEDS[0]
        modeled = self.measure(point, seed, {name: math.inf})[name]
        _, direct, _ = self.simulator.train(
            self.settings(point) + self.links[name], seed, MAX_STEPS
        )
        print(f"{self.method.name}: modeled {modeled:.0f} s, full run {direct:.0f} s", flush=True)

    def train(self, point, network, seed, trace):
        """Returns the steps and seconds to the target."""
        if network != SPOT:
            result = self.measure(point, seed, {network: math.inf})
            return result["steps"], result[network]
        settings = self.settings(point) + self.links["data center"] + preemptions(trace, seed)
        return self.simulator.train(settings, seed, MAX_STEPS)[:2]

    def retime(self, row, trace):
        """Returns a row of earlier results with its time measured again, as for other host costs.

        It reuses the row's steps, and trains only if the time cannot be derived from them.
        """
        grid = itertools.product(*(key.values for key in self.method.keys.values()))
        point = next(candidate for candidate in grid if self.describe(candidate) == row["settings"])
        network, steps = row["network"], row["steps"]
        if network == SPOT or self.method.adapts_traffic or math.isnan(steps):
            steps, seconds = self.train(point, network, row["seed"], trace)
        else:
            seconds = self.timing(point, network)(steps)
        return row | {"steps": steps, "minutes": seconds / 60}

    def results(self, trace):
        """Yields a row for each network and seed. Spot instances use the data center's winner."""
        for network in self.links if self.is_alone else [*self.links, SPOT]:
            point = self.best("data center" if network == SPOT else network)
            for seed in SEEDS:
                steps, seconds = self.train(point, network, seed, trace)
                yield {
                    "method": self.method.name,
                    "network": network,
                    "settings": self.describe(point),
                    "bracketed": self.is_bracketed(point),
                    "seed": seed,
                    "steps": steps,
                    "minutes": seconds / 60,
                }


def run(method, simulator, links, trace, earlier):
    """Returns a method's trials and results. With `earlier` results, it only retimes those."""
    experiment = Experiment(method, simulator, links)
    if earlier is not None:
        rows = earlier[earlier.method == method.name].to_dict("records")
        return pd.DataFrame(), pd.DataFrame(experiment.retime(row, trace) for row in rows)
    experiment.tune()
    experiment.check()
    trials = [
        {"method": method.name, "settings": experiment.describe(point), **trial}
        for point, trial in experiment.trials.items()
    ]
    return pd.DataFrame(trials), pd.DataFrame(experiment.results(trace))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profiles", type=Path, help="has Skyplane's latency.csv and throughput.csv")
    parser.add_argument("trace", type=Path, help="Bamboo's p3-trace.csv")
    parser.add_argument("--host-profile", default="ideal")
    parser.add_argument("--retime", type=pd.read_csv, help="earlier results, in place of a search")
    parser.add_argument("--program", default=shutil.which("build/caps_runtime") or "caps_runtime")
    parser.add_argument("--out", type=Path, default="runs/gpt")
    parser.add_argument("--jobs", type=int, default=2, help="methods that run at a time")
    parser.add_argument(
        "--only", nargs="+", choices=[method.name for method in METHODS], help="methods"
    )
    arguments = parser.parse_args()
    out = arguments.out
    out.mkdir(parents=True, exist_ok=True)
    costs = f"network.host_profile={arguments.host_profile}"
    job = functools.partial(
        run,
        simulator=Simulator(arguments.program, out),
        links={
            name: [*settings, costs] for name, settings in networks(arguments.profiles, out).items()
        },
        earlier=arguments.retime,
        trace=arguments.trace,
    )
    methods = [method for method in METHODS if not arguments.only or method.name in arguments.only]
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        # Unlike with `map`, a failed method does not cancel the others.
        futures = [pool.submit(job, method) for method in methods]
    trials, results = (
        pd.concat(frames) for frames in zip(*(future.result() for future in futures))
    )
    if not trials.empty:
        trials.to_csv(out / "trials.csv", index=False, float_format="%.5g")
    results.to_csv(out / "results.csv", index=False, float_format="%.5g")
    draw(results, TARGET_LOSS, arguments.host_profile, out / "time_to_target.svg")
    print(results.groupby(["method", "network"], sort=False).minutes.mean().unstack().round(1))


if __name__ == "__main__":
    main()
