"""Compares simulated with measured run times, on runs that the simulator has not seen.

On each network, `calibrate` fits the model to one short run. The fit then predicts the cases of
cases.py, which also run in network namespaces. Needs root, an idle machine, about ten minutes,
matplotlib, psutil, and the Debian packages nftables, vde-switch and vde-wirefilter.
"""

import argparse
import contextlib
import csv
import itertools
import json
import os
import sqlite3
import statistics
import tempfile
from pathlib import Path

from cases import BEYOND_THE_MODEL, GROUPS, MODELS
from matplotlib.figure import Figure
from testbed import Testbed, caps_runtime

HERE = Path(__file__).resolve().parent
SCENARIO = HERE / "scenario.toml"
PROBE = ["nodes.count=4", "protocol.name=sync_sgd", "training.steps=8", *MODELS["102 kB"]]
SEEDS = (1, 2, 3)
KINDS = ("no packet loss", "packet loss", "beyond the model")


def run_time(results):
    """Returns the seconds from the start of training to its last event."""
    with contextlib.closing(sqlite3.connect(results / "run.caps")) as recording:
        query = "SELECT max(time) - min(time) FROM event WHERE kind != 'stop'"
        return recording.execute(query).fetchone()[0] / 1e9


def calibrate(links, directory):
    """Returns the settings that are fitted to a run of five hosts."""
    with Testbed(5, links, tempfile.mkdtemp(dir=directory)) as testbed:
        probe = testbed.run(SCENARIO, PROBE, "probe")
    given = {"packet_loss": links.packet_loss, "congestion_control": links.congestion_control}
    given["latency"] = f"{links.latency}ms"
    options = [f"--set=network.{key}={value}" for key, value in given.items()]
    output = caps_runtime(directory, "calibrate", probe, "--pooled", "--json", *options).stdout
    fit = json.loads(output[output.index("{") :])
    return ["compute.delay=0s"] + [
        f"{table}.{key}={json.dumps(value)}"
        for table in ("compute", "network")
        for key, value in fit[table].items()
    ]


def predict(settings, directory):
    times = []
    for seed in SEEDS:
        out = Path(tempfile.mkdtemp(dir=directory))
        overrides = [f"--set={setting}" for setting in settings]
        caps_runtime(
            directory, f"--scenario={SCENARIO}", f"--seed={seed}", f"--out={out}", *overrides
        )
        times.append(run_time(out))
    return statistics.mean(times)


def compare(group, fit, directory):
    """Yields a row for each protocol of a group."""
    kind = KINDS[2 if group in BEYOND_THE_MODEL else group.links.packet_loss > 0]
    predicted = {
        protocol: predict(group.settings(protocol) + fit, directory) for protocol in group.protocols
    }
    with Testbed(group.hosts, group.links, tempfile.mkdtemp(dir=directory)) as testbed:
        for index, protocol in enumerate(group.protocols):
            measured = run_time(testbed.run(SCENARIO, group.settings(protocol), f"run-{index}"))
            yield {
                "kind": kind,
                "network": str(group.links),
                "hosts": group.hosts,
                "model": group.model,
                "protocol": protocol,
                "measured_s": round(measured, 3),
                "predicted_s": round(predicted[protocol], 3),
                "error_percent": round(100 * (predicted[protocol] / measured - 1), 1),
            }


def print_summary(rows):
    for kind in KINDS:
        if errors := [abs(row["error_percent"]) for row in rows if row["kind"] == kind]:
            median, worst = statistics.median(errors), max(errors)
            print(f"{kind}: {len(errors)} runs, median error {median:.1f} %, worst {worst:.1f} %")
    ordered = [
        fast["predicted_s"] < slow["predicted_s"]
        for fast, slow in itertools.permutations(rows, 2)
        if fast["kind"] != KINDS[2]
        and all(fast[column] == slow[column] for column in ("network", "hosts", "model"))
        and slow["measured_s"] > 1.2 * fast["measured_s"]
    ]
    print(f"right order: {sum(ordered)} of {len(ordered)} pairs that differ by over 20 %")


def plot(rows, file):
    """Draws predicted against measured run times."""
    figure = Figure(figsize=(5.6, 5.2), layout="constrained")
    axes = figure.subplots()
    ticks = [1, 2, 3, 5, 10, 20, 30]
    band = ([factor * tick for tick in ticks] for factor in (0.85, 1.15))
    axes.fill_between(ticks, *band, color="#e8e8e8", label="within 15 %")
    axes.loglog(ticks, ticks, color="gray", linewidth=1)
    styles = [
        {"marker": ".", "color": "#0072b2", "label": KINDS[0]},
        {"marker": "^", "color": "#d55e00", "label": KINDS[1]},
        {"marker": "x", "color": "black", "label": "shallow buffers (not modeled)"},
    ]
    for kind, style in zip(KINDS, styles):
        runs = [row for row in rows if row["kind"] == kind]
        times = ([row[column] for row in runs] for column in ("measured_s", "predicted_s"))
        axes.plot(*times, linestyle="none", **style)
    axes.set(xlim=(1, 30), xlabel="measured run time (s)", aspect="equal")
    axes.set(ylim=(1, 30), ylabel="predicted run time (s)")
    axes.set_xticks(ticks, ticks)
    axes.set_yticks(ticks, ticks)
    axes.legend(loc="upper left")
    figure.savefig(file)


def write_results(rows, out):
    out.mkdir(parents=True, exist_ok=True)
    with open(out / "validation.csv", "w", newline="") as file:
        writer = csv.DictWriter(file, list(rows[0]), lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)
    plot(rows, out / "validation.svg")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="build/caps_runtime")
    parser.add_argument(
        "--out", type=Path, default="runs/validation", help="for the table and plot"
    )
    parser.add_argument(
        "--network", default="", help='only networks with this text, such as "loss"'
    )
    arguments = parser.parse_args()
    os.environ["CAPS_RUNTIME"] = arguments.program
    groups = [group for group in GROUPS + BEYOND_THE_MODEL if arguments.network in str(group.links)]
    if not groups:
        parser.error(f"no network in cases.py has the text '{arguments.network}'")
    rows, fits = [], {}
    with tempfile.TemporaryDirectory() as directory:
        for group in groups:
            if group.links not in fits:
                fits[group.links] = calibrate(group.links, directory)
                print(f"{group.links}:", *fits[group.links], flush=True)
            for row in compare(group, fits[group.links], directory):
                rows.append(row)
                print(
                    "  {hosts:2} hosts  {model:>6}  {protocol:22}  measured {measured_s:6.2f} s  "
                    "predicted {predicted_s:6.2f} s  {error_percent:+5.1f} %".format(**row),
                    flush=True,
                )
    print_summary(rows)
    write_results(rows, arguments.out)


if __name__ == "__main__":
    main()
