"""A compiled model has the names of the plain one, in weight files and in patterns."""

import runpy

import torch
from torch.testing import assert_close

SCENARIO = """
nodes.count = 2
task.python = "compiled.py:task"
model = { init_from = "start.pt", tensors = { "head.*" = "personal", "*.2.running_*" = "local" } }
training = { steps = 2, batch_size = 8 }
checkpoint.tensors = "all"
"""


def test_it_loads_trains_and_saves_as_the_plain_model(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    task = runpy.run_path(sandbox.path / "compiled.py")["task"]
    torch.manual_seed(0)
    plain = task().model
    start = plain.state_dict()
    torch.save(start, sandbox.path / "start.pt")
    sandbox.train("s", "task.options.compiled=true")
    plain.load_state_dict(sandbox.weights())

    # The plain model gets the names that PyTorch gives to the compiled one.
    torch.manual_seed(0)
    start = task().model.state_dict()
    torch.save({f"_orig_mod.{name}": start[name] for name in start}, sandbox.path / "start.pt")
    (sandbox.path / "s.toml").write_text(SCENARIO.replace("head.*", "_orig_mod.head.*"))
    sandbox.train("s", out="plain")
    for node in 0, 1:
        assert_close(sandbox.weights(node=node), sandbox.weights("plain", node))
    assert_close(sandbox.weights()["body.0.weight"], start["body.0.weight"])
    assert not sandbox.weights()["head.weight"].equal(sandbox.weights(node=1)["head.weight"])
