"""A request to an executor refers to a node's vectors in shared memory.

These tests check how many requests and copies a step takes, and that neither the task's code nor a
lost executor can corrupt the vectors.
"""

import json
import tempfile

import pytest
import torch
from torch import nn
from torch.testing import assert_close

from caps_runtime import Task
from caps_runtime._executor import linux
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.transport import task_wire as wire
from executor_client import ExecutorClient, training_batch
from tasks import metered

ROUNDS = "protocol.local_steps=5"
#: The settings, and the requests and copied vectors from one gradient or round to the next.
COSTS = {
    # The gradient is copied out of autograd. The weights and the momentum are copied so that the
    # step can be repeated if the executor is lost.
    "dsgd": (["training.steps=10"], 2, 3),
    "async_sgd": (["training.steps=10"], 2, 3),
    "local_sgd": ([ROUNDS, "training.steps=50"], 1, 3),
    # A new optimizer clones the gradient, and its state is copied to the node.
    "fedavg": ([ROUNDS, "training.rounds=10"], 1, 4),
}


def train(sandbox, protocol, *settings, out="out"):
    """Returns the executor's log."""
    log = sandbox.path / f"{out}.log"
    settings = [f"protocol.name={protocol}", *COSTS[protocol][0], *settings]
    sandbox.train("metered", *settings, f"task.options.log={log}", out=out)
    return [json.loads(line) for line in log.read_text().splitlines()]


@pytest.mark.parametrize("protocol", COSTS)
@pytest.mark.matrix(3)
def test_requests_and_copied_bytes_per_step(sandbox, protocol):
    # If the kernel cannot report writes to copy-on-write pages, the executor must copy its inputs.
    with tempfile.TemporaryFile(buffering=0) as file:
        file.write(b"0")
        copied_inputs = 0 if linux.reports_copied_pages(file.fileno()) else 2
    settings, requests, vectors = COSTS[protocol]
    rows = train(sandbox, protocol)
    opener = "train" if ROUNDS in settings else "gradient"
    starts = [index for index, row in enumerate(rows) if row["method"] == opener]
    count, first, end = 8, starts[8], starts[16]  # after the first steps
    copied = rows[end]["program_total"] - rows[first]["program_total"]
    copied += sum(row["executor_bytes"] for row in rows[first:end])
    assert (end - first) / count == requests
    assert vectors <= copied / count / metered.VECTOR_BYTES < vectors + copied_inputs + 0.1
    steps = count * (5 if ROUNDS in settings else 1)
    assert sum(row["request_bytes"] for row in rows[first:end]) / steps < 500


@pytest.mark.parametrize("protocol", COSTS)
@pytest.mark.matrix(4)
def test_an_executor_that_dies_after_its_writes_changes_no_bit(sandbox, protocol):
    methods = ["gradient", "optimizer_step", "store_optimizer_state", "train"]
    whole = train(sandbox, protocol)
    repeated = train(sandbox, protocol, f"task.options.dies_after={methods}", out="lost")
    assert len(repeated) > len(whole) + 2
    nodes = [file.stem for file in sandbox.path.glob("out/*.safetensors")]
    assert nodes
    for node in nodes:
        assert_close(sandbox.weights("lost", node), sandbox.weights("out", node), rtol=0, atol=0)


@pytest.mark.parametrize("width", [3, 300])
@pytest.mark.parametrize("has_page_map", [True, False])
def test_a_rare_write_of_the_model_is_found_and_confined(monkeypatch, width, has_page_map):
    """A width of 3 gives a vector that is copied, and 300 one that is mapped copy-on-write."""

    def loss(model, batch):
        # No dry run reads this sample, and a write through NumPy does not advance the tensor's
        # version.
        if batch.tolist() == [7]:
            model.bias.data.numpy()[-1] = 5
        return model.bias.square().sum()

    if not has_page_map:
        monkeypatch.setattr(linux, "reports_copied_pages", lambda _: False)
    client = ExecutorClient(lambda: Task(nn.Linear(width, width), range(8), loss=loss))
    for value, sample in enumerate([0, 0, 7, 0, 7]):
        client.weights.fill_(value)
        assert client.request_gradient(training_batch([sample])).has_new_weights == (sample == 7)
        assert (client.weights == value).all()
        expected = [value, 5 if sample == 7 else value]
        assert (client.gradient[-2:] / 2).tolist() == expected
        client.call(wire.StoreModel(client.model))
        assert client.weights[-2:].tolist() == expected


def client_with(optimizer):
    def loss(model, _):
        return model.bias.sum()

    return ExecutorClient(
        lambda: Task(nn.Linear(300, 300), range(8), loss=loss, optimizer=optimizer)
    )


def test_an_optimizer_may_write_to_its_gradient():
    class Doubling(torch.optim.SGD):
        def step(self):
            for parameter in self.param_groups[0]["params"]:
                parameter.data -= parameter.grad.mul_(2)

    client = client_with(lambda model: Doubling(model.parameters(), 1))
    offsets = client.model.weights, client.gradient_place.offset
    optimizer_state, rates = (
        wire.OptimizerInput("optimizer", None, 0, b"", {}),
        wire.StepRates(0, 1, 1, "[]"),
    )
    client.weights.zero_()
    for value in 1, 2, 3:
        client.gradient.fill_(value)
        client.call(wire.OptimizerStep(*offsets, optimizer_state, rates, [False, False]))
        assert (client.gradient == value).all()
    assert (client.weights == -12).all()


VIEWS = {
    "data": lambda weight: weight.data,
    "column": lambda weight: weight.detach()[:, 1],
    "transposed": lambda weight: weight.t(),
    "expanded": lambda weight: weight.expand(2, -1, -1),
    "parameter": lambda weight: nn.Parameter(weight.data),
    "numpy": lambda weight: weight.detach().numpy(),
}


def values_in_a_kept_view(kind, is_late):
    """Returns what a view shows in six steps, whose weights are 0 to 5 and alternate in memory."""
    kept, seen = [], []

    def loss(model, batch):
        is_training = batch.tolist() == [7]
        if not kept and (is_training or not is_late):
            kept.append(VIEWS[kind](model.weight))
        if is_training:
            seen.append(kept[0].mean().item())
        return model.bias.sum()

    caches = ["loss.kept", "loss.seen"]
    client = ExecutorClient(lambda: Task(nn.Linear(300, 300), range(8), loss=loss, caches=caches))
    for value in range(6):
        client.weights.fill_(value)
        client.request_gradient(training_batch([7]))
        # The gradient's memory holds the weights of the next node.
        first, second = client.model.weights, client.gradient_place.offset
        client.model.weights, client.gradient_place.offset = second, first
        client.weights, client.gradient = client.gradient, client.weights
    return seen


@pytest.mark.parametrize(
    ("kind", "is_late"),
    # The last case, a late NumPy view, is refused; see the next test.
    [(kind, is_late) for kind in VIEWS for is_late in (False, True)][:-1],
)
def test_a_kept_view_shows_the_weights_of_each_node(kind, is_late):
    assert values_in_a_kept_view(kind, is_late) == [0, 1, 2, 3, 4, 5]


def test_a_late_numpy_view_is_refused():
    with pytest.raises(TaskError, match="keeps a NumPy view"):
        values_in_a_kept_view("numpy", is_late=True)


def test_an_optimizer_may_keep_a_view_of_the_weights():
    def optimizer(model):
        result, view = torch.optim.SGD(model.parameters(), 1), model.weight.data
        result.step = lambda: view.sub_(model.weight.grad)
        return result

    client = client_with(optimizer)
    offsets = client.model.weights, client.gradient_place.offset
    optimizer_state, rates = (
        wire.OptimizerInput("optimizer", None, 0, b"", {}),
        wire.StepRates(0, 1, 1, "[]"),
    )
    client.weights.fill_(5)
    client.gradient.fill_(2)
    client.call(wire.OptimizerStep(*offsets, optimizer_state, rates, [False, False]))
    assert client.weights[[0, -1]].tolist() == [3, 5]
