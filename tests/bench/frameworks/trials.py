"""Runs one workload in one framework."""

import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import torch

import networks
import processes
import samples
import with_caps
from workloads import Trial


@dataclass
class Result:
    seconds: float
    peak_bytes: int | None = None
    initial_loss: float | None = None
    final_loss: float | None = None


def run(workload, framework, seed, program):
    """All frameworks start from the same weights; `seed` determines batches and dropout."""
    with tempfile.TemporaryDirectory() as folder:
        trial = Trial.create(folder, workload, seed)
        samples.write(trial)
        torch.manual_seed(0)
        networks.save_model(networks.NETWORKS[workload.model](), trial.initial_weights)
        if framework in ("built-in", "task"):
            peak_bytes = run_caps(trial, framework, program)
        else:
            peak_bytes = run_script(trial, framework)
        return Result(
            trial.read_seconds(),
            peak_bytes,
            test_loss(trial, trial.initial_weights),
            test_loss(trial, trial.final_weights),
        )


def run_caps(trial, framework, program):
    keys = with_caps.python_task_keys if framework == "task" else with_caps.built_in_keys
    command = with_caps.command(trial, program, keys(trial))
    environments = [{"CAPS_PYTHON": sys.executable}]
    peak_bytes = processes.run(command, environments, trial.workload.cores, trial.folder / "log")
    with_caps.collect(trial)
    return peak_bytes


def run_script(trial, framework):
    cores = trial.workload.cores
    ranks = {"ddp": trial.workload.nodes, "pfl": cores}.get(framework, 1)
    is_distributed = ranks > 1 or framework == "ddp"
    environments = processes.torchrun_environments(ranks) if is_distributed else [{}]
    threads = cores if framework == "plain" else trial.workload.intra_op_threads
    environments = [variables | {"OMP_NUM_THREADS": threads} for variables in environments]
    command = [sys.executable, Path(__file__).with_name(f"with_{framework}.py"), trial.folder]
    return processes.run(command, environments, cores, trial.folder / "log")


@torch.no_grad()
def test_loss(trial, weights):
    model = networks.load_model(trial.workload, weights).eval()
    for module in model.modules():
        if isinstance(module, torch.nn.BatchNorm2d):
            module.train()  # a few steps do not give usable running statistics
    return networks.loss(model, samples.load(trial, "test")).item()
