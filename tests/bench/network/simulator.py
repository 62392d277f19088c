"""Simulates and calibrates the time of one synchronization."""

import csv
import json
import subprocess
from dataclasses import dataclass
from pathlib import Path

#: An all-reduce without computation.
BASE = """
model.name = "logistic"
data = { name = "synthetic", classes = 8, height = 1, width = 511, train = 1024, test = 8 }
training = { steps = 4, batch_size = 1 }
target = { parameters = 1e6, timing_only = true }
compute.step_time = "1ns"
protocol.name = "allreduce_sgd"
communication.timeout = "100h"
recording.level = "off"
"""


@dataclass
class Simulator:
    """Runs `program` in `folder`. A case is a dictionary of settings on top of BASE."""

    program: Path
    folder: Path

    def __post_init__(self):
        (self.folder / "base.toml").write_text(BASE)

    def command(self, *arguments):
        command = [self.program.resolve(), *arguments, "--json"]
        run = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, check=False)
        if run.returncode != 0:
            raise SystemExit(run.stderr)
        return json.loads(run.stdout)

    def summary(self, case, *flags, scenario="base.toml"):
        settings = [f"--set={key}={value}" for key, value in case.items()]
        flags = "--out=out", "--force", "--threads=1", *flags
        return self.command(f"--scenario={scenario}", *flags, *settings)

    def step_seconds(self, case):
        """Returns the time of a step after the first, which also opens the connections."""
        one, three = (self.summary(case | {"training.steps": steps}) for steps in (1, 3))
        return (three["virtual_seconds"] - one["virtual_seconds"]) / 2

    def fit(self, measurements, *known):
        """Returns the settings that `calibrate` fits to pairs of a case and its seconds."""
        rows = [
            {"scenario": "base.toml", "round_time": f"{seconds:.6f}s", **case}
            for case, seconds in measurements
        ]
        with open(self.folder / "times.csv", "w") as file:
            table = csv.DictWriter(file, list(dict.fromkeys(key for row in rows for key in row)))
            table.writeheader()
            table.writerows(rows)
        fit = self.command("calibrate", "times.csv", *(f"--set={setting}" for setting in known))
        return {f"network.{key}": value for key, value in fit["network"].items()}
