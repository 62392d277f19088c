"""Compares the built-in gpt model with the PyTorch module of the nanoGPT reproduction."""

from pathlib import Path

import pytest
import torch

import caps_runtime as caps

NANOGPT = Path(__file__).parents[4] / "scenarios/reproductions/nanogpt"


def test_built_in_model_and_task_train_alike_with_muon(tmp_path):
    architecture = {"layers": 1, "heads": 2, "width": 8}
    text = {"path": __file__, "context_length": 8}
    built_in = {"data": {"name": "text", **text}, "model": {"name": "gpt", **architecture}}
    task = {"python": f"{NANOGPT}/gpt_task.py:make_task", "options": text | architecture}
    common = {
        "nodes": {"count": 2},
        "training": {"steps": 4},
        "optimizer": {
            "name": "muon",
            "lr": 0.02,
            "adamw_weight_decay": 1.0,
            "adamw_decay_weights_only": True,
        },
    }
    caps.run(common | built_in, out=tmp_path / "start")
    start = {"model.init_from": str(tmp_path / "start/0.safetensors")}
    ours = caps.run(common | built_in, overrides=start, out=tmp_path / "built_in")
    theirs = caps.run(common | {"task": task}, overrides=start, out=tmp_path / "task")
    torch.testing.assert_close(ours.state_dict(0), theirs.state_dict(0), atol=1e-4, rtol=0)
    key = "mean_test_perplexity"
    assert ours.summary[key] == pytest.approx(theirs.summary[key], rel=1e-5)
