"""Runs shortened cells of the GPT study on home links in network namespaces, and simulates them.

Nothing is calibrated: the simulation has the study's settings. Needs the same as validate.py,
and `caps_runtime download tiny_shakespeare`.
"""

import argparse
import os
import tempfile
from pathlib import Path

import tomllib
from testbed import Links, Testbed, caps_runtime
from validate import run_time

STUDY = Path(__file__).resolve().parents[3] / "scenarios/studies/gpt/gpt.study.toml"
SCENARIO = STUDY.with_name("gpt.toml")
HOME = Links(10, 50, latency=20)
STEPS = {"all-reduce": 32, "DiLoCo": 160}
# The kernel shapes the links. A gradient of a small batch takes about 5 ms of the study's 50 ms,
# so that eight nodes fit on two cores.
REAL = [
    'network={uplink="unlimited", downlink="unlimited", latency="0s"}',
    "training.batch_size=2",
    'compute={delay="45ms", delay_std="2.5ms"}',
]
# The simulator does not model the traffic of evaluations and snapshots.
COMMON = ["evaluation.every_steps=1000000", "evaluation.test_samples=16", "recording.level=events"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="build/caps_runtime")
    arguments = parser.parse_args()
    os.environ["CAPS_RUNTIME"] = arguments.program
    study = tomllib.loads(STUDY.read_text())
    overrides = {x["name"]: x.get("set", []) for x in study["row"] + study["column"]}
    with tempfile.TemporaryDirectory() as directory, Testbed(8, HOME, directory) as testbed:
        for method, steps in STEPS.items():
            settings = overrides[method] + COMMON + [f"training.steps={steps}"]
            measured = run_time(testbed.run(SCENARIO, settings + REAL, f"real-{method}"))
            options = [f"--set={x}" for x in settings + overrides["home links"]]
            caps_runtime(directory, f"--scenario={SCENARIO}", f"--out={method}", *options)
            simulated = run_time(Path(directory, method))
            print(
                f"{method}, {steps} steps: measured {measured:.2f} s, simulated {simulated:.2f} s, "
                f"{100 * (simulated / measured - 1):+.1f} %",
                flush=True,
            )


if __name__ == "__main__":
    main()
