"""Compares the traffic and the test loss of CaPS, at its defaults, with other compressors.

../README.md has the command and the results. Completed runs are reused.
"""

import argparse
import hashlib
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

import pandas as pd
from figure import draw


def compressor(name, *options):
    return [
        f"protocol.{setting}" for setting in (f"compressor={name}", "compress_pulls=true", *options)
    ]


def top_k(*percents):
    """Returns a top-k method for each percentage. It sends values in bfloat16, as CaPS does."""
    return {
        f"top-k {percent:g} %": compressor(
            "top_k", f"ratio={percent / 100:g}", "precision=bfloat16"
        )
        for percent in percents
    }


ALWAYS = {"float32": ["evaluation.at_start=true"], "CaPS": compressor("caps")}
ROUNDED = {
    "bfloat16": compressor("caps", "block=0"),  # sends each tensor in full if any element changes
    "8 bits": compressor("quantize8"),
    "4 bits": compressor("quantize4"),
}


class Workload(NamedTuple):
    scenario: str
    settings: list
    methods: dict


WORKLOADS = {
    "DistilGPT2, rate 1e-5": Workload("fine_tuning.toml", [], ALWAYS | ROUNDED | top_k(1, 3, 10)),
    "DistilGPT2, rate 5e-5": Workload(
        "fine_tuning.toml", ["optimizer.lr=5e-5"], ALWAYS | top_k(10)
    ),
    "word2vec": Workload("embedding.toml", [], ALWAYS | ROUNDED | top_k(0.01, 0.1, 1)),
}


def evaluations(program, scenario, settings, out):
    """Returns the rows of metrics.csv, and first runs the scenario if necessary."""
    digest = hashlib.sha256(repr([scenario.read_text(), settings]).encode()).hexdigest()
    folder = out / digest[:16]
    if not (folder / "complete").exists():
        command = [program, f"--scenario={scenario}", f"--out={folder}", "--threads=1", "--force"]
        subprocess.run([*command, *(f"--set={setting}" for setting in settings)], check=True)
        for weights in folder.glob("*.safetensors"):  # 482 MB for DistilGPT2
            weights.unlink()
        (folder / "complete").touch()
    return pd.read_csv(folder / "metrics.csv")


def summarize(metrics):
    """Returns a run's test losses and its traffic in MB.

    The traffic per step is measured between the last two evaluations, so that it omits the transfer
    of the initial model.
    """
    server = metrics.node.max()
    loss = metrics[metrics.node == server].set_index("step").test_loss
    sent = metrics.pivot(index="step", columns="node", values="bytes_sent") / 1e6
    previous, last = sent.index[-2:]
    # A server's row omits the replies of its step, except for the last row. The difference between
    # its two rows thus covers one more step than that of a worker.
    steps = last - previous + (sent.columns == server)
    return {
        "initial_loss": loss.get(0),
        "loss": loss[last],
        "mb_per_step": ((sent.loc[last] - sent.loc[previous]) / steps).sum(),
        "total_mb": sent.loc[last].sum(),
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("text", type=Path, help="Tiny Shakespeare's input.txt")
    parser.add_argument("--program", default=shutil.which("build/caps_runtime") or "caps_runtime")
    parser.add_argument("--out", type=Path, default="runs/caps-study")
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=WORKLOADS, help="workloads")
    parser.add_argument("--methods", nargs="+", help="those to run besides float32 and CaPS [all]")
    parser.add_argument("--set", action="append", default=[], help="key=value, for all runs")
    arguments = parser.parse_args()
    common = [f"task.options.path={arguments.text.resolve()}", *arguments.set]
    rows = []
    for name in arguments.only:
        workload = WORKLOADS[name]
        scenario = Path(__file__).with_name(workload.scenario)
        for method in dict.fromkeys([*ALWAYS, *(arguments.methods or workload.methods)]):
            settings = workload.settings + workload.methods[method] + common
            metrics = evaluations(arguments.program, scenario, settings, arguments.out)
            rows.append({"workload": name, "method": method, **summarize(metrics)})
    results = pd.DataFrame(rows)
    results.to_csv(arguments.out / "results.csv", index=False, float_format="%.5g")
    draw(results, arguments.out / "loss_by_traffic.svg")
    print(results.to_string(index=False, na_rep=""))


if __name__ == "__main__":
    main()
