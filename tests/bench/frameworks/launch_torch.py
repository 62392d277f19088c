"""Compares `caps_runtime launch` with `torchrun` on the same cores. The times include startup."""

import argparse
import sys
import tempfile
from pathlib import Path

from launch_flower import HERE, measure

SCRIPT = HERE.parents[1] / "runtime/python/tasks/scripts/train.py"


def launch(program, ranks, script, folder):
    (scenario := folder / "ranks.toml").write_text(f"nodes.count = {ranks}")
    command = [program, "launch", f"--scenario={scenario}", f"--out={tempfile.mkdtemp(dir=folder)}"]
    return measure(f"CaPS, {ranks} ranks", [*command, *script], folder)


def main(program, folder):
    script = [SCRIPT, "ddp", f"--out={folder}", "--width=256"]
    ours = launch(program, 4, [*script, "--steps=1000"], folder)
    torchrun = [sys.executable, "-m", "torch.distributed.run", "--standalone", "--nproc-per-node=4"]
    theirs = measure("torchrun, 4 ranks", [*torchrun, *script, "--steps=1000"], folder)
    print(f"CaPS takes {ours / theirs:.2f} times as long (target: 1.2)")
    launch(program, 32, [*script, "--steps=20"], folder)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default=HERE.parents[2] / "build/caps_runtime")
    with tempfile.TemporaryDirectory() as temporary:
        main(parser.parse_args().program, Path(temporary))
