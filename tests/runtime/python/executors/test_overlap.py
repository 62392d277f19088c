"""The optimizer steps of different nodes run in different executors at the same time."""

import pytest
from torch.testing import assert_close

NODES = 4
TASK = """
import os, time
from pathlib import Path
import torch
import caps_runtime as caps

def meet(count):
    "Returns once `count` executors are within the same step."
    Path(f"arrived-{os.getpid()}").touch()
    while len(list(Path().glob("arrived-*"))) < count:
        time.sleep(0.01)

def make(meeting):
    class Meeting(torch.optim.SGD):
        def step(self):
            self.calls = getattr(self, "calls", 0) + 1
            if self.calls == 5:  # after the dry runs' steps
                meet(meeting)
            super().step()

    data = torch.utils.data.TensorDataset(torch.randn(64, 4), torch.arange(64) % 2)
    optimizer = lambda model: Meeting(model.parameters(), lr=0.1, momentum=0.9)
    return caps.Task(torch.nn.Linear(4, 2), data, optimizer=optimizer)
"""


@pytest.mark.parametrize(
    "protocol",
    ["name='dsgd'", "name='ad_psgd'", "name='allreduce_sgd'", "name='dsgd', mix='fresh'"],
)
@pytest.mark.matrix(3)
def test_all_nodes_step_at_once_with_the_same_bits(sandbox, protocol):
    """The fifth steps wait for each other, so the run would time out if they ran in turn."""
    (sandbox.path / "meeting.py").write_text(TASK)
    (sandbox.path / "s.toml").write_text(
        f"nodes.count = {NODES}\nprotocol = {{{protocol}}}\n"
        "training = {steps=8, batch_size=2}\ntask = {python='meeting.py:make', timeout='60s'}"
    )
    for count in NODES, 1:
        flags = [f"--threads={count}", f"--set=task.options.meeting={count}"]
        sandbox.command("--scenario=s.toml", f"--out={count}", *flags)
    for node in range(NODES):
        assert_close(sandbox.weights(str(NODES), node), sandbox.weights("1", node), rtol=0, atol=0)
