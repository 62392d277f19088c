"""Predicts real runs of a model with 10 M parameters from a proxy of a hundredth of its size.

The real model trains in network namespaces. The prediction knows the rates of the links and the
step time, which `compute.measure` takes on one node; nothing is fitted to a distributed run.
Needs the same as validate.py, and about five minutes.
"""

import argparse
import json
import os
import statistics
import tempfile
from pathlib import Path

import tomllib
from cases import PEER_PROTOCOLS, SERVER_PROTOCOLS
from testbed import Links, Testbed, caps_runtime
from validate import SCENARIO

HOSTS = 3
#: With smaller packets, forwarding them would saturate two cores.
MTU = 9000
MODEL = ["model.name=mlp", "model.hidden=[12800]"]
PROXY = ["model.name=mlp", "model.hidden=[128]"]
PROTOCOLS = PEER_PROTOCOLS | SERVER_PROTOCOLS
PROTOCOLS |= {
    "all-reduce, bfloat16": ["protocol.name=allreduce_sgd", "protocol.allreduce_dtype=bfloat16"],
    "DiLoCo, ring": ['protocol={name="diloco", collective="ring", local_steps=2}'],
}
CASES = [
    "D-SGD, ring",
    "all-reduce",
    "all-reduce, bfloat16",
    "DiLoCo, ring",
    "sync server",
    "async server, float16",
]
# A recording sends each node's weights to the head, and the simulator does not model that traffic.
COMMON = ["training.steps=10", "compute.delay=0s", "recording.level=off"]


def run_time(results):
    """Returns the seconds from the start of training to its end."""
    return json.loads((results / "summary.json").read_text())["virtual_seconds"]


def predict(settings, directory):
    out = Path(tempfile.mkdtemp(dir=directory))
    options = [f"--set={setting}" for setting in settings]
    caps_runtime(directory, f"--scenario={SCENARIO}", f"--out={out}", *options)
    return run_time(out)


def describe_model(directory):
    """Returns the settings that charge a proxy's run at the size and speed of the real model."""
    settings = [*MODEL, "nodes.count=1", "training.steps=1", "compute.measure=true"]
    options = [f"--set={setting}" for setting in settings]
    caps_runtime(directory, f"--scenario={SCENARIO}", "--threads=1", "--out=alone", *options)
    summary = json.loads(Path(directory, "alone/summary.json").read_text())
    compute = tomllib.loads(Path(directory, "alone/scenario.toml").read_text())["compute"]
    return [
        f'target={{parameters={summary["parameters"]}, dtype="float32"}}',
        f"compute.step_time={compute['measured_step_time']}",
    ]


def compare(rate, target, directory):
    """Yields the error of each case in percent, on links of `rate` Mbit/s."""
    network = f'network={{uplink="{rate}Mbit/s", downlink="{rate}Mbit/s"}}'
    with Testbed(HOSTS, Links(rate, rate, mtu=MTU), tempfile.mkdtemp(dir=directory)) as testbed:
        for index, case in enumerate(CASES):
            workers = HOSTS - (case in SERVER_PROTOCOLS)
            settings = [*COMMON, f"nodes.count={workers}", *PROTOCOLS[case]]
            predicted = predict([*settings, *PROXY, *target, network], directory)
            measured = run_time(testbed.run(SCENARIO, settings + MODEL, f"run-{index}"))
            error = 100 * (predicted / measured - 1)
            print(
                f"{rate} Mbit/s  {case:22}  measured {measured:6.2f} s  "
                f"predicted {predicted:6.2f} s  {error:+5.1f} %",
                flush=True,
            )
            yield error


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default="build/caps_runtime")
    parser.add_argument("--rates", type=int, nargs="+", default=[200], help="in Mbit/s")
    arguments = parser.parse_args()
    os.environ["CAPS_RUNTIME"] = arguments.program
    with tempfile.TemporaryDirectory() as directory:
        target = describe_model(directory)
        print(*target, flush=True)
        for rate in arguments.rates:
            errors = [abs(error) for error in compare(rate, target, directory)]
            print(f"median error {statistics.median(errors):.1f} %, worst {max(errors):.1f} %")


if __name__ == "__main__":
    main()
