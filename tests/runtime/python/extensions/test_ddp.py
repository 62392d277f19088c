"""`compress_gradients`, on real Gloo and under `launch`."""

import json
from pathlib import Path

import pytest
import torch
from pytest import approx

import caps_runtime
from launching import launch, run_on_gloo

ROOT = Path(__file__).parents[4]


def test_results_match_plain_ddp_on_gloo(sandbox):
    run_on_gloo(sandbox, "scripts/compressed.py --sparse", 3)


@pytest.mark.long
def test_results_match_plain_ddp_under_launch(sandbox):
    launch(sandbox, "scripts/compressed.py")


def test_sockets_carry_fewer_bytes(sandbox, capfd):
    run_on_gloo(sandbox, f"{ROOT}/tests/bench/ddp_hook.py --steps 4 embedding dense", 2)
    rows = [
        json.loads(line) for line in capfd.readouterr().out.splitlines() if line.startswith("{")
    ]
    sent = {row["case"]: row["bytes_per_step"] for row in rows}
    assert sent["dense adam plain"] == approx(2 * 4 * 257 * 256, rel=0.02)
    assert sent["dense adam lossless"] == approx(sent["dense adam plain"], rel=0.02)
    assert sent["dense adam caps"] == approx(sent["dense adam fp16"], rel=0.02)
    assert sent["embedding adam caps"] < sent["embedding adam fp16"] / 15


def test_the_example_sends_fewer_bytes_at_the_same_loss(sandbox):
    for out, option in ("caps", ""), ("plain", "--plain"):
        script = ROOT / "scenarios/examples/scripts/ddp.py"
        launch(sandbox, f"{script} {option}", "nodes.count=2", out=out)
    (first, *_, caps), plain = sandbox.metrics("caps"), sandbox.metrics("plain")[-1]
    assert float(caps["train_loss"]) < 0.6 * float(first["train_loss"])
    assert float(caps["train_loss"]) == approx(float(plain["train_loss"]), rel=0.01)
    assert int(caps["bytes_sent"]) < int(plain["bytes_sent"]) / 15


def test_an_optimizer_or_a_plain_model_is_refused():
    model = torch.nn.Linear(1, 1)
    for argument in model, torch.optim.SGD(model.parameters(), 1):
        with pytest.raises(TypeError, match="expected a DistributedDataParallel"):
            caps_runtime.compress_gradients(argument)
