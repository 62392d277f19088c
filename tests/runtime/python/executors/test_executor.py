"""The executor without the program: a reply must not depend on the requests before it."""

import contextlib
import copy
import math
import random
import re
import subprocess
import sys
from types import SimpleNamespace

import numpy as np
import pytest
import torch
import torch.utils.checkpoint
from torch import nn
from torch.testing import assert_close
from torch.utils.data import ConcatDataset, Subset, TensorDataset, default_collate

from caps_runtime import Task
from caps_runtime._executor.data import datasets, overlap
from caps_runtime._executor.errors import TaskError
from caps_runtime._executor.model import checkpoint
from caps_runtime._executor.transport import task_wire as wire
from caps_runtime._executor.user_code import loading
from executor_client import ExecutorClient, training_batch

GLOBAL_GENERATOR = np.random.default_rng()


class Client(ExecutorClient):
    """Runs the steps of `task` in an executor, and returns their gradients."""

    def __init__(self, task):
        super().__init__(lambda: task)
        self.warnings = " ".join(self.description.warnings)
        self._initial = self.weights.clone(), self.buffers.clone()

    def step(self, samples=range(4), seed=0):
        self.reply = self.compute_gradient(training_batch(samples, seed))
        return self.gradient.clone()

    def first_step(self, samples=range(4), seed=0):
        """Takes a step from the initial weights and buffers, like a node that is new."""
        self.weights[:], self.buffers[:] = self._initial
        return self.step(samples, seed)


class Rows:
    def __init__(self, transform=lambda row: row, size=8):
        self.x, self.transform = torch.randn(size, 3), transform

    def __len__(self):
        return len(self.x)

    def __getitem__(self, i):
        return self.transform(self.x[i])


class Stateful(nn.Linear):
    """A linear layer whose input first passes through `function`, which may change attributes."""

    def __init__(self, function, **attributes):
        super().__init__(3, 3)
        self.function, self.dropout = function, nn.Dropout(0.0)
        vars(self).update(attributes)

    def forward(self, x):
        return super().forward(self.function(self, x))


def loss(model, batch):
    return model(batch).square().mean()


@pytest.fixture(autouse=True)
def _seed():
    torch.manual_seed(0)


@pytest.mark.parametrize(
    ("generator", "draw"),
    [
        (random.Random(), lambda rng: rng.random()),
        (np.random.RandomState(), lambda rng: rng.rand()),
        (torch.Generator(), lambda rng: torch.rand(1, generator=rng)),
        (None, lambda _: GLOBAL_GENERATOR.random()),
    ],
)
def test_own_generators_are_seeded_for_each_batch(generator, draw):
    client = Client(Task(nn.Linear(3, 1), Rows(lambda row: row + draw(generator)), loss=loss))
    first, other, again = (client.first_step(seed=seed) for seed in (1, 2, 1))
    assert torch.equal(first, again)
    assert not torch.equal(first, other)
    assert not client.warnings


def test_gradients_that_share_memory_accumulate_separately():
    def summed(model, batch):
        return ((model[0].view(1, 3) + model[1].view(1, 3)) * batch).sum()

    rows = Rows()
    client = Client(Task(nn.ParameterList([torch.zeros(3), torch.ones(3)]), rows, loss=summed))
    client.compute_gradient(training_batch([0]), training_batch([1]))
    assert_close(client.gradient, rows.x[:2].mean(0).repeat(2))


def test_collate_may_modify_its_samples():
    def collate(samples):
        return torch.stack([sample.pop("x").mul_(2) for sample in samples])

    data = [{"x": row} for row in torch.randn(8, 3)]
    client = Client(Task(nn.Linear(3, 1), data, loss=loss, collate=collate))
    assert torch.equal(client.first_step(), client.first_step())


def test_a_transform_that_modifies_stored_samples_is_reported():
    data = Rows(lambda row: row.index_fill_(0, torch.randint(3, (1,)), 0))
    assert "clone a stored sample" in Client(Task(nn.Linear(3, 1), data, loss=loss)).warnings


def test_parameters_outside_the_model_are_reported():
    head = nn.Linear(1, 1)
    task = Task(nn.Linear(3, 1), Rows(), loss=lambda model, batch: loss(head, model(batch)))
    assert "outside Task.model" in Client(task).warnings
    task.loss = lambda model, batch: loss(model, batch) * nn.Parameter(torch.ones(()))
    assert not Client(task).warnings


@pytest.mark.parametrize("size", [100, 3000])
@pytest.mark.parametrize(
    "wrap",
    [list, lambda dataset: dataset, lambda dataset: Subset(dataset, range(len(dataset) - 1))],
)
def test_the_digest_covers_every_sample(size, wrap):
    data = Rows(size=size)
    task = Task(nn.Linear(3, 1), wrap(data), loss=loss)
    before = Client(task).description
    assert Client(task).description == before
    data.x[1, 0] += 1
    assert Client(task).description.train != before.train
    assert not before.warnings


def test_a_partial_digest_is_no_warning():
    data = Rows(lambda _: torch.ones(3))
    data.x = ["file"] * 3000
    assert not Client(Task(nn.Linear(3, 1), data, loss=loss)).warnings


def initialize_once(self, x):
    if not self.state:
        self.bias.data.copy_(x.mean(0))
        self.state = True
    return x


def running_max(self, x):
    self.state = max(self.state, x.max().item())
    return x / self.state


def count_in_dictionary(self, x):
    self.state = {"calls": self.state["calls"] + 1}
    return x * (2 if self.state["calls"] == 3 else 1)


@pytest.mark.parametrize(
    ("function", "state"),
    [(initialize_once, False), (running_max, 0.0), (count_in_dictionary, {"calls": 0})],
)
def test_attributes_are_kept_per_node(function, state):
    data = torch.arange(24.0).view(8, 3)
    model, reference = (Stateful(function, state=state) for _ in range(2))
    reference.load_state_dict(model.state_dict())
    client = Client(Task(model, data, loss=loss))
    client.first_step(range(4, 8))
    for step in client.first_step, client.step, client.step:
        expected = torch.autograd.grad(loss(reference, data[:4]), list(reference.parameters()))
        assert_close(step(), nn.utils.parameters_to_vector(expected))


def test_a_lazily_created_average_is_refused():
    def center(self, x):
        self.mean = x.mean(0) if self.mean is None else self.mean.lerp(x.mean(0), 0.1)
        return x - self.mean

    with pytest.raises(TaskError, match="cannot be kept per node"):
        Client(Task(Stateful(center, mean=None), Rows(), loss=loss))


def test_a_scheduled_setting_of_a_submodule_does_not_leak():
    def late_dropout(self, x):
        self.calls += 1
        if self.calls == 2:
            self.dropout.p = 0.5
        return self.dropout(x)

    # The counter starts at -3, so the fifth step is the first that changes the dropout rate.
    client = Client(Task(Stateful(late_dropout, calls=-3), Rows(), loss=loss))
    gradients = [client.step() for _ in range(6)]
    assert [torch.equal(gradient, gradients[0]) for gradient in gradients] == [1, 1, 1, 1, 0, 0]
    assert torch.equal(client.first_step(), gradients[0])


class Annealed(nn.Module):
    def __init__(self, delay):
        super().__init__()
        self.delay = delay
        self.register_buffer("step", torch.tensor(0))

    def forward(self, model, batch):
        self.step += 1
        return loss(model, batch) * max(1, self.step - self.delay)


def count_in_object(self, x):
    self.state.step += 1
    return x


def count_in_array(self, x):
    self.state += 1
    return x


@pytest.mark.parametrize(
    ("model", "task_loss", "name"),
    [
        (Stateful(count_in_object, state=SimpleNamespace(step=0)), loss, "state.step"),
        (Stateful(count_in_array, state=np.zeros(1)), loss, "state"),
        (nn.Linear(3, 1), Annealed(delay=100), "loss.step"),
    ],
)
def test_state_that_nodes_would_share_is_named(model, task_loss, name):
    with pytest.raises(TaskError, match=re.escape(f"Task(caches=['{name}'])")):
        Client(Task(model, Rows(), loss=task_loss))
    Client(Task(model, Rows(), loss=task_loss, caches=[name])).step()


def test_shared_state_that_changes_the_loss_is_named():
    with pytest.raises(TaskError, match=r"per node, such as 'loss\.step'"):
        Client(Task(nn.Linear(3, 1), Rows(), loss=Annealed(delay=0)))


def test_caches_and_derived_values_are_not_reported():
    def forward(self, x):
        self.calls += 1
        self.state.rate = 1 / self.calls
        self.state.largest = max(self.state.largest, x.max().item())
        return x

    model = Stateful(forward, calls=0, state=SimpleNamespace(largest=0))
    assert not Client(Task(model, torch.arange(24.0).view(8, 3), loss=loss)).warnings


@pytest.mark.parametrize(
    ("value", "copied"),
    [
        (torch.tensor([1 - 1e-9], dtype=torch.float64), 0),
        (torch.zeros(100_000, dtype=torch.uint8), 0),
        (torch.ones(1).expand(3), 3),
    ],
)
def test_constant_buffers_keep_their_value(value, copied):
    model = nn.Linear(3, 1)
    model.register_buffer("table", value)
    expected = value.clone()
    client = Client(Task(model, Rows(), loss=loss))
    client.step()
    assert torch.equal(model.table, expected)
    assert len(client.buffers) - client.description.attribute_numel == copied


def test_a_running_minimum_that_starts_at_infinity_is_not_averaged():
    model = nn.Sequential(nn.Linear(3, 1), torch.ao.quantization.MinMaxObserver())
    description = Client(Task(model, Rows(), loss=loss)).description
    local = [buffer for buffer in description.buffers if buffer.is_local]
    assert [buffer.name for buffer in local] == ["1.min_val", "1.max_val"]


def test_a_batch_may_depend_on_the_weights():
    model = nn.Sequential(nn.Embedding(8, 3), nn.Linear(3, 1))

    def collate(samples):
        return model[0](torch.tensor(samples))

    task = Task(model, range(8), loss=lambda model, batch: loss(model[1], batch), collate=collate)
    expected = torch.autograd.grad(loss(model, torch.arange(4)), list(model.parameters()))
    assert_close(Client(task).step(), nn.utils.parameters_to_vector(expected))


def test_derivatives_in_evaluation_are_explained():
    def slope(model, x):
        (result,) = torch.autograd.grad(model(x.requires_grad_()).sum(), x, create_graph=True)
        return result.square().mean()

    def evaluate(task_loss):
        client = Client(Task(nn.Linear(3, 1), Rows(), loss=task_loss))
        client.call(wire.Evaluate(client.model, "train", [0, 1, 2, 3]))

    with pytest.raises(TaskError, match="enable_grad"):
        evaluate(slope)
    evaluate(torch.enable_grad()(slope))


def test_the_default_loss_counts_labels():
    labels = torch.tensor([[0, 1], [1, -100], [-100, -100], [0, 0]])
    client = Client(Task(nn.Conv1d(3, 2, 1), TensorDataset(torch.randn(4, 3, 2), labels)))
    client.step()
    assert client.reply.batches[0].count == 5
    assert not client.step([2]).any()


@pytest.mark.parametrize("count", [-1, math.nan, math.inf, None, torch.ones(2)])
def test_an_invalid_count_is_refused(count):
    with pytest.raises(TaskError, match=r"Task\.count returned .*, expected a number"):
        Client(Task(nn.Linear(3, 1), Rows(), loss=loss, count=lambda _: count)).step()


class Pretrained(nn.Sequential):
    """Is in eval mode, like the result of Hugging Face's from_pretrained."""

    save_pretrained = None

    def __init__(self):
        super().__init__(nn.Linear(3, 3), nn.Dropout())
        self.eval()


class Peft(nn.Sequential):
    save_pretrained = None

    def get_base_model(self):
        return self[0]


@pytest.mark.parametrize(
    ("wrapper", "base", "is_training", "warns"),
    [
        (Peft, Pretrained(), True, False),
        (Peft, Pretrained().requires_grad_(False), True, False),
        (nn.Sequential, Pretrained(), True, False),
        (nn.Sequential, Pretrained().requires_grad_(False), False, True),
        (nn.Sequential, nn.Sequential(*Pretrained()).eval(), False, True),
        (nn.Sequential, nn.Sequential(*Pretrained()).eval().requires_grad_(False), False, False),
        (nn.Sequential, nn.BatchNorm1d(3).eval(), False, False),
    ],
)
def test_eval_mode_is_kept_unless_it_comes_from_loading(wrapper, base, is_training, warns):
    client = Client(Task(wrapper(base, nn.Linear(3, 1)), Rows(), loss=loss))
    client.call(wire.Evaluate(client.model, "train", [0, 1, 2, 3]))
    assert {module.training for module in base.modules()} == {is_training}
    assert ("'0' is in eval mode" in client.warnings) == warns


@pytest.mark.parametrize("share_data", [False, True])
def test_a_file_must_agree_on_tied_tensors(share_data):
    model = nn.Sequential(nn.Embedding(4, 2), nn.Linear(2, 4, bias=False))
    model[1].weight = nn.Parameter(model[0].weight.data) if share_data else model[0].weight
    ones = torch.ones(4, 2)
    with pytest.raises(TaskError, match=r"different values for '0\.weight' and '1\.weight'"):
        checkpoint.load_state_dict(model, {"0.weight": ones, "1.weight": 2 * ones}, "file")
    for given in {"0.weight": ones, "1.weight": ones.half()}, {"1.weight": 3 * ones}:
        checkpoint.load_state_dict(model, given, "file")
        assert torch.equal(model[0].weight, given["1.weight"].float())


def test_per_channel_quantization_works_after_the_advised_call():
    from torch.ao import quantization

    def prepared():
        model = nn.Sequential(quantization.QuantStub(), nn.Linear(3, 2))
        model.qconfig = quantization.get_default_qat_qconfig("fbgemm")
        return quantization.prepare_qat(model)

    data = torch.randn(4, 3)
    with pytest.raises(TaskError, match=r"resizes '1\.weight_fake_quant.*call the model once"):
        Client(Task(prepared(), data, loss=loss))
    model = prepared()
    model(data)
    reference = copy.deepcopy(model)
    expected = torch.autograd.grad(loss(reference, data), list(reference.parameters()))
    assert_close(
        Client(Task(model, data, loss=loss)).step(), nn.utils.parameters_to_vector(expected)
    )


def test_a_zero_gradient_is_not_missing():
    task = Task(nn.Linear(3, 1), Rows(), loss=lambda model, _: (model.weight * -0.0).sum())
    client = Client(task)
    assert not client.step().any()
    assert client.reply.missing == [False, True]


def test_a_cache_may_be_resized_in_place():
    def forward(self, x):
        return x * self.cache.resize_(len(x), 1).fill_(2)

    model = Stateful(forward)
    model.register_buffer("cache", torch.zeros(1, 1), persistent=False)
    assert Client(Task(model, Rows(), loss=loss)).step(range(8)).any()


class Roles(nn.Module):
    """Each parameter's name starts with its role. Neither shape nor order reveals it."""

    def __init__(self):
        super().__init__()
        self.output_first = nn.Linear(4, 2, bias=False)
        self.output_second = nn.Conv1d(4, 2, 1, bias=False)
        self.embedding_table = nn.Embedding(2, 4)
        self.embedding_positions = nn.Parameter(torch.randn(1, 3, 4))
        self.embedding_rows = nn.Parameter(torch.randn(2, 4))
        self.other_scale = nn.Parameter(torch.randn(1, 1, 4))
        self.norm_weight = nn.LayerNorm([3, 4])
        self.norm_weight.bias.requires_grad_(False)
        self.convolution_layer = nn.Conv1d(3, 3, 1, bias=False)
        self.convolution_kernel = nn.Parameter(torch.randn(3, 3, 1))
        self.matrix_stack = nn.Parameter(torch.randn(3, 4, 4))
        self.bias_stack = nn.Parameter(torch.randn(3, 4))
        self.matrix_free = nn.Parameter(torch.randn(4, 4))
        self.matrix_unused = nn.Linear(4, 4, bias=False)
        self.matrix_adapter = nn.Linear(4, 4, bias=False)
        self.frozen = nn.Linear(4, 4).requires_grad_(False)

    def forward(self, batch):
        tokens = (batch > 0).long()
        x = self.embedding_table(tokens) + self.embedding_rows[tokens] + self.embedding_positions
        x = self.convolution_layer(self.norm_weight(x * self.other_scale))
        x = nn.functional.conv1d(x, self.convolution_kernel)
        x = torch.einsum("bei,eio->beo", [x, self.matrix_stack]) + self.bias_stack
        x = x @ self.matrix_free.t()
        first, second = self.output_first(x), self.output_second(x.transpose(1, 2))
        return (first @ second).sum() + self.frozen(self.matrix_adapter(x))


def roles_of(model):
    parameters = Client(Task(model, Rows(), loss=loss)).description.parameters
    return {parameter.name: parameter.role for parameter in parameters}


needs_torchscript = pytest.mark.skipif(not hasattr(torch.jit, "script"), reason="no TorchScript")


@pytest.mark.parametrize(
    "convert",
    [
        lambda model: model,
        pytest.param(lambda model: torch.jit.script(model), marks=needs_torchscript),
        pytest.param(
            lambda model: torch.jit.trace(model, torch.randn(4, 3)), marks=needs_torchscript
        ),
    ],
    ids=["eager", "script", "trace"],
)
def test_roles_follow_from_modules_and_their_use(convert):
    pattern = "matrix_stack|norm_weight|[a-z]+"
    expected = {
        name: re.match(pattern, name)[0]
        for name, parameter in Roles().named_parameters()
        if parameter.requires_grad
    }
    assert roles_of(convert(Roles())) == expected


def test_roles_survive_parametrizations_and_checkpoints():
    class Checkpointed(nn.Sequential):
        def forward(self, x):
            return torch.utils.checkpoint.checkpoint(super().forward, x, use_reentrant=True)

    first = nn.utils.parametrizations.spectral_norm(nn.Linear(3, 3, bias=False))
    last = Checkpointed(nn.Linear(3, 3, bias=False), nn.Linear(3, 2, bias=False))
    assert [*roles_of(nn.Sequential(first, last)).values()] == ["matrix", "matrix", "output"]


def test_a_sum_is_a_weight_or_an_input_according_to_its_use():
    class Binary(nn.Linear):
        def forward(self, x):  # the straight-through estimator
            return x @ (self.weight + (self.weight.sign() - self.weight).detach()).T

    class Positions(nn.Module):
        def __init__(self):
            super().__init__()
            self.table = nn.Parameter(torch.randn(2, 3))

        def forward(self, x):
            return x[:, None] + self.table

    model = nn.Sequential(Positions(), *(Binary(3, 3, bias=False) for _ in range(3)))
    assert [*roles_of(model).values()] == ["embedding", "matrix", "matrix", "output"]


def test_a_weight_may_have_a_low_rank_term():
    class LowRank(nn.Linear):
        def __init__(self):
            super().__init__(3, 3, bias=False)
            self.b, self.a = nn.Parameter(torch.randn(3, 2)), nn.Parameter(torch.randn(2, 3))

        def forward(self, x):
            return x @ (self.weight + self.b @ self.a).T

    model = nn.Sequential(LowRank(), LowRank())
    assert [*roles_of(model).values()] == ["matrix"] * 3 + ["output"] * 3


def test_a_product_with_data_may_follow_the_output_layer():
    class GraphConvolution(nn.Linear):
        def forward(self, x):
            return torch.ones(len(x), len(x)) @ super().forward(x)

    model = nn.Sequential(*(GraphConvolution(3, 3, bias=False) for _ in range(2)))
    assert [*roles_of(model).values()] == ["matrix", "output"]
    model[1].requires_grad_(False)
    assert [*roles_of(model).values()] == ["matrix"]


ENTRY_POINTS = """
import functools, torch, caps_runtime as caps
from os import popen

@torch.no_grad()
def decorated(width=1):
    return caps.Task(torch.nn.Linear(width, 1), [0])

partial = functools.partial(decorated, 2)
"""


def test_only_task_functions_are_called(tmp_path, monkeypatch):
    def load(entry_point):
        return loading.load_task(loading.Settings(1, 1, 1, "float32", "none", "", entry_point))[0]

    for name in "path", "argv":
        monkeypatch.setattr(sys, name, list(getattr(sys, name)))
    file = tmp_path / "entry_points.py"
    file.write_text(ENTRY_POINTS)
    assert [
        load(f"{file}:{function}").model.in_features for function in ("decorated", "partial")
    ] == [1, 2]
    for name in (
        "os:system",
        "torch:load",
        "caps_runtime._program:start",
        f"{subprocess.__file__}:Popen",
        f"{file}:popen",
    ):
        with pytest.raises(TaskError, match="is a library function"):
            load(name)


@pytest.mark.parametrize("permutation", [(0, 1, 2, 3), (0, 3, 1, 2)])
def test_rows_of_tensors_are_read_as_a_data_loader_would(permutation):
    parts = [TensorDataset(torch.rand(5, 4, 4, 1).permute(permutation), torch.arange(5))] * 2
    split, task = datasets.Split("train", parts, per_node=True, nodes=2), Task(nn.Identity(), [])
    for indices in ([3, 0, 3], [9, 5], [4, 6]):
        expected = default_collate([ConcatDataset(parts)[i] for i in indices])
        assert_close(datasets.read_batch(task, split, indices), expected, check_stride=True)


ROWS = torch.arange(80.0).view(40, 2)
TABLE, RECORDS = TensorDataset(ROWS), list(range(40))


@pytest.mark.parametrize(
    ("parts", "error"),
    [
        ([TensorDataset(ROWS[:20]), TensorDataset(ROWS[20:])], None),
        ([TensorDataset(ROWS[::2]), TensorDataset(ROWS[1::2])], None),
        ([Subset(RECORDS, range(20)), Subset(RECORDS, range(20, 40)), []], None),
        ([[0, 1] * 8, [0, 1] * 8], None),
        ([TensorDataset(ROWS[:1].expand(9, 2))], None),
        ([RECORDS, RECORDS], "nodes 0 and 1"),
        ([TensorDataset(ROWS[:21]), TensorDataset(ROWS[20:])], "nodes 0 and 1"),
        ([Subset(TABLE, [39]), RECORDS, Subset(Subset(TABLE, [0, -1]), [1])], "nodes 0 and 2"),
        ([RECORDS, TABLE, TensorDataset(ROWS.clone())], "nodes 1 and 2"),
        ([ConcatDataset([RECORDS, Subset(RECORDS, [3])])], "more than once"),
        ([ConcatDataset([TABLE, TensorDataset(ROWS.clone())])], "more than once"),
        ([[*TABLE, TABLE[3]]], "more than once"),
        ([list(TABLE)[:20], list(TABLE)[20:]], None),
        ([list(TABLE)[:21], list(TABLE)[20:]], "nodes 0 and 1"),
        ([Subset(TABLE, [1, 2]), Subset(TensorDataset(ROWS.clone()), [2, 3])], "nodes 0 and 1"),
        ([Subset(TABLE, range(40))], None),
    ],
)
def test_private_training_needs_disjoint_samples(parts, error):
    def check(per_sample):
        checker = overlap.OverlapCheck(per_sample, torch.manual_seed)
        assert not checker.add(dict(enumerate(parts)))

    with pytest.raises(TaskError, match=error) if error else contextlib.nullcontext():
        check(per_sample=True)
    if error == "more than once":
        check(per_sample=False)  # a client's whole update is clipped


@pytest.mark.parametrize(
    ("train", "warning"),
    [
        (TensorDataset(ROWS[30:]), "Task.test has samples of Task.train"),
        (TensorDataset(torch.arange(40).unfold(0, 5, 1)), "overlapping windows"),
        (TensorDataset(torch.arange(40).unfold(0, 5, 4)), None),
    ],
)
def test_private_training_warns_of_unprotected_values(train, warning):
    found = overlap.OverlapCheck(True, torch.manual_seed, [TABLE]).add({0: train})
    assert [warning in message for message in found] == ([True] if warning else [])
