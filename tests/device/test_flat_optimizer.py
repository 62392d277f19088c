"""A step on whole vectors equals PyTorch's step on the parameters: on a GPU, bit for bit."""

import collections
import copy

import pytest
import torch

from caps_runtime._executor.optimization.flat_optimizer import FlatOptimizer, IrregularStateError
from caps_runtime._executor.optimization.optimizers import OptimizerSet
from caps_runtime._executor.transport.task_wire import StepRates

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
SIZES = [7, 1, 70_001, 12, 5]
OPTIMIZERS = {
    "plain": ("SGD", {}),
    "nesterov": ("SGD", {"momentum": 0.9, "nesterov": True}),
    "fused_sgd": ("SGD", {"momentum": 0.9, "fused": True}),
    "amsgrad": ("Adam", {"amsgrad": True, "foreach": False}),
    "fused_adamw": ("AdamW", {"fused": True}),
    "rmsprop": ("RMSprop", {"momentum": 0.5, "centered": True}),
    **{name: (name, {}) for name in ("AdamW", "Adadelta", "Adagrad", "Adamax", "RAdam")},
}


def stepped_once(kind, **options):
    torch.manual_seed(0)
    parameters = [torch.randn(size, device=DEVICE, requires_grad=True) for size in SIZES]
    groups = [
        {"params": [parameters[i] for i in (0, 2, 3)], "weight_decay": 0.1},
        {"params": [parameters[i] for i in (1, 4)], "lr": 0.2},
    ]
    optimizer = getattr(torch.optim, kind)(groups, lr=0.1, **options)
    step(parameters, optimizer)
    return parameters, optimizer


def step(parameters, optimizer, skipped=None):
    gradient = torch.randn(sum(SIZES), device=DEVICE)
    for i, (parameter, part) in enumerate(zip(parameters, gradient.split(SIZES))):
        parameter.grad = None if i == skipped else part.clone()
    optimizer.step()
    return gradient


def state_of(optimizer):
    parts = collections.defaultdict(list)
    for entries in optimizer.state.values():
        for key, entry in entries.items():
            parts[key].append(entry)
    return {key: torch.cat([part.view(-1) for part in own]) for key, own in parts.items()}, parts


def flattened(parameters, optimizer):
    parameters, optimizer = copy.deepcopy((parameters, optimizer))
    state, parts = state_of(optimizer)
    for key, own in parts.items():
        for part, view in zip(own, state[key].split([part.numel() for part in own])):
            part.data = view.view_as(part)
    starts = {parameter: sum(SIZES[:i]) for i, parameter in enumerate(parameters)}
    flat = FlatOptimizer(OptimizerSet(optimizer, {}, {}, False, []), starts, state)
    return flat, torch.cat(parameters).detach(), state


def rates(hyperparameters="[]"):
    return StepRates(position=0, factor=1, learning_rate=0.1, hyperparameters=hyperparameters)


@pytest.mark.parametrize("name", OPTIMIZERS)
def test_flat_steps_equal_pytorchs(name):
    kind, options = OPTIMIZERS[name]
    parameters, optimizer = stepped_once(kind, **options)
    flat, weights, state = flattened(parameters, optimizer)
    for rate in 0.1, 0.05, 0.3:
        optimizer.param_groups[0]["lr"] = rate
        gradient = step(parameters, optimizer)
        assert flat.step(weights, gradient, state, rates(f'[[0, "lr", {rate}]]'))
    # A CPU's vectorized loop may round its last elements differently.
    limits = {"rtol": 0, "atol": 0} if DEVICE == "cuda" else {}
    expected = torch.cat(parameters), state_of(optimizer)[0]
    torch.testing.assert_close((weights, state), expected, **limits)


def test_a_step_that_needs_single_parameters_changes_nothing():
    uneven = stepped_once("Adam")
    step(*uneven, skipped=2)
    for pair, row in (uneven, "[]"), (stepped_once("SGD"), '[[1, "momentum", 0.9]]'):
        flat, weights, state = flattened(*pair)
        assert not flat.step(weights, torch.ones_like(weights), state, rates(row))
        assert torch.equal(weights, torch.cat(pair[0]))


def test_other_scalars_than_counters_are_irregular():
    with pytest.raises(IrregularStateError):
        flattened(*stepped_once("NAdam"))
