"""`launch` gives the same results and simulated times on a real GPU as with `--emulate-cuda`.

CAPS_RUNTIME names the program, and CAPS_PYTHON its interpreter. Each test runs a group of the cases
in launched_cases.py, and reports all that fail.
"""

import json
import math
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import torch

pytestmark = pytest.mark.skipif(not torch.cuda.is_available(), reason="needs a GPU")

CASES = Path(__file__).resolve().with_name("launched_cases.py")
#: A FLOP takes 10 ns and a byte 10 us, so that few of either make a visible difference.
SCENARIO = """
nodes.count = 2
compute = { peak_tflops = 1e-4, mfu = 1 }
link = { latency = "5ms", bandwidth = "800kbit/s" }
"""
#: Each reading of a simulated clock may add a microsecond.
SECONDS_TOLERANCE = 2e-5
SPAWNING = """
import torch

def rank(index):
    torch.distributed.init_process_group("nccl", rank=index, world_size=2)
    print("=", torch.rand((), device="cuda").item())

if __name__ == "__main__":
    assert not torch.cuda.is_initialized()
    torch.multiprocessing.spawn(rank, nprocs=2)
    print("=", torch.rand((), device="cuda").item())
"""


class Launch:
    """One finished run of a script, with its output and the results of its cases."""

    def __init__(self, folder, *arguments, **variables):
        folder.mkdir()
        (folder / "s.toml").write_text(SCENARIO)
        self.folder, self.output, self.problems = folder, "", []
        self.command("launch", "--scenario=s.toml", "--out=out", *arguments, **variables)
        self.results = {
            f"{name}, rank {path.stem}": result
            for path in sorted(folder.glob("?.json"))
            for name, result in json.loads(path.read_text()).items()
        }
        for name, result in self.results.items():
            if "error" in result:
                self.problems.append(f"{name}, {folder.name}: {result['error']}")

    def command(self, *arguments, **variables):
        finished = subprocess.run(
            ["timeout", "240", os.path.abspath(os.environ["CAPS_RUNTIME"]), *arguments],
            cwd=self.folder,
            env=os.environ | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.output += finished.stdout
        if finished.returncode:
            self.problems.append(f"{self.folder.name}: {arguments[0]} gave {finished.returncode}")


def launch_all(folder, runs, **variables):
    """Runs side by side. `runs` maps a name to the arguments of `launch`."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(lambda name: Launch(folder / name, *runs[name], **variables), runs))


def report(launches, problems):
    if problems := [problem for launch in launches for problem in launch.problems] + problems:
        outputs = [f"-- {launch.folder.name}:\n{launch.output[-6000:]}" for launch in launches]
        pytest.fail("\n".join(problems + outputs), pytrace=False)


def differences(real, emulated, place=""):
    """Yields the numbers that differ by more than rounding errors, and other unequal values."""
    if isinstance(real, list) and isinstance(emulated, list) and len(real) == len(emulated):
        for index, pair in enumerate(zip(real, emulated)):
            yield from differences(*pair, f"{place}[{index}]")
    elif real != emulated:
        are_numbers = isinstance(real, float) and isinstance(emulated, float)
        if not (are_numbers and math.isclose(real, emulated, rel_tol=1e-3, abs_tol=1e-4)):
            yield f"values{place} is {real}, but {emulated} if emulated"


def compare(folder, group, **variables):
    runs = {"real": [CASES, group, "."], "emulated": ["--emulate-cuda", CASES, group, "."]}
    real, emulated = launches = launch_all(folder, runs, **variables)
    problems = [] if real.results else ["no case has finished"]
    for name, result in real.results.items():
        other = emulated.results.get(name, {})
        if "values" in result and "values" in other:
            found = list(differences(result["values"], other["values"]))[:5]
            if abs(result["seconds"] - other["seconds"]) > SECONDS_TOLERANCE:
                found.append(f"took {result['seconds']} s, but {other['seconds']} s if emulated")
            problems += [f"{name}: {text}" for text in found]
    report(launches, problems)


@pytest.mark.parametrize("group", ["attention", "collectives", "ddp", "recurrent", "sharded"])
def test_a_real_gpu_agrees_with_the_emulated_one(tmp_path, group):
    compare(tmp_path, group)


def test_streams_agree_on_a_gpu_that_is_named_by_its_uuid(tmp_path):
    uuid = str(torch.cuda.get_device_properties(0).uuid).removeprefix("GPU-")
    compare(tmp_path, "streams", CUDA_VISIBLE_DEVICES=f"GPU-{uuid}")


def test_an_unseeded_script_repeats_and_replays(tmp_path):
    arguments = [CASES, "unseeded", "."]
    runs = {"first": arguments, "again": arguments, "other": ["--set=seed=2", *arguments]}
    first, again, other = launches = launch_all(tmp_path, runs)
    problems = [
        f"{name}: {result} in the first run, and {again.results.get(name)} in the second"
        for name, result in first.results.items()
        if result != again.results.get(name)
    ]
    draws = [
        launch.results.get(f"draws, rank {rank}", {}).get("values")
        for launch in (first, other)
        for rank in range(2)
    ]
    if len(set(draws)) < 4:
        problems.append(f"two ranks with two seeds drew {draws}")
    first.command("replay", "--verify", "out", "--trust")
    report(launches, problems)


def test_spawned_ranks_draw_their_own_numbers_and_their_parent_the_same(tmp_path):
    (script := tmp_path / "spawning.py").write_text(SPAWNING)
    launches = launch_all(tmp_path, {"first": [script], "again": [script]})
    first, again = (
        sorted(line for line in launch.output.splitlines() if line.startswith("= "))
        for launch in launches
    )
    is_right = first == again and len(first) == 4 and len(set(first)) == 3
    report(launches, [] if is_right else [f"the runs drew {first} and {again}"])
