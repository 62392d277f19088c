"""Helpers for the tests of `caps_runtime launch`."""

import json
import re
import subprocess
import sys
import textwrap

import torch

from conftest import reserved_address

SCENARIO = 'nodes.count = 3\ncompute.step_time = "30ms"\n'
#: One megabyte per second.
SLOW = "network={uplink='8Mbit/s', queueing='fair'}"
PROLOG = """\
import os, sys, time, torch, torch.distributed as dist
dist.init_process_group("gloo"); rank = dist.get_rank()
"""
#: Runs a script up to the teardown of its group, in which Gloo can hang after a Python hook.
WITHOUT_TEARDOWN = """\
import os, runpy, sys, torch.distributed as dist
dist.destroy_process_group = lambda: (dist.barrier(), os._exit(0))
del sys.argv[0]
sys.path[0] = os.path.dirname(sys.argv[0])
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def launch(sandbox, command, *settings, out="out", code=0):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    options = [f"--out={out}", "--force", *(f"--set={setting}" for setting in settings)]
    return sandbox.command("launch", "--scenario=s.toml", *options, *command.split(), code=code)


def launch_code(sandbox, source, *settings, prolog=PROLOG, flags="", **options):
    """Launches `source` as script.py. It starts in line 3, after the two lines of `prolog`."""
    (sandbox.path / "script.py").write_text(prolog + textwrap.dedent(source).lstrip("\n"))
    return launch(sandbox, f"{flags} script.py", *settings, **options)


def run_on_gloo(sandbox, command, ranks):
    """Runs a script on real Gloo processes, without the runtime."""
    with reserved_address() as address:
        variables = dict(zip(("MASTER_ADDR", "MASTER_PORT"), address.split(":")))
        variables |= {"WORLD_SIZE": str(ranks), "OMP_NUM_THREADS": "1", "GLOO_SOCKET_IFNAME": "lo"}
        processes = [
            subprocess.Popen(
                [sys.executable, "-c", WITHOUT_TEARDOWN, *command.split()],
                cwd=sandbox.path,
                env=sandbox.environment | variables | {"RANK": str(rank), "LOCAL_RANK": str(rank)},
            )
            for rank in range(ranks)
        ]
        try:
            assert [child.wait(timeout=300) for child in processes] == [0] * ranks
        finally:
            for process in processes:
                process.kill()


def saved(sandbox, folder, rank=0):
    return torch.load(sandbox.path / folder / f"{rank}.pt")


def summary(sandbox, out="out"):
    return json.loads((sandbox.path / out / "summary.json").read_text())


def printed(output):
    """Returns the numbers of the lines that start with "=", in ascending order."""
    return sorted(float(number) for number in re.findall(r"^= (\S+)$", output, re.MULTILINE))


def warnings(sandbox):
    return "\n".join(summary(sandbox)["warnings"])
