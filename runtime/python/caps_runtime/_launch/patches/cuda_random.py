"""Gives the emulated GPU a random number generator of its own.

With `--emulate-cuda`, a program's GPU tensors are really on the CPU. On real hardware, drawing on
one device does not advance the other's generator, and each is seeded separately.

For the versions that were tested, see `hooks.PYTORCH`.
"""

from __future__ import annotations

import functools
import os
from typing import Any

import torch
from torch import Tensor

from ..callers import caller, is_user_code
from ..generators import GENERATORS, GPU, GPU_SEED_MASK
from ..locations import Locations
from .cuda_tensors import is_gpu, on_cpu
from .hooks import PYTORCH, Function, stand_in, wrap_operator

_OPERATORS = {
    torch: "bernoulli multinomial normal poisson rand rand_like randint randint_like randn "
    "randn_like randperm",
    torch._VF: "alpha_dropout dropout dropout_ feature_dropout feature_dropout_ gru lstm",
    torch.nn.functional: "scaled_dot_product_attention",
    Tensor: "bernoulli bernoulli_ exponential_ multinomial",
}
#: These use the GPU's generator only for a tensor that is known to be on the GPU. One of unknown
#: location is usually a new parameter on the host.
_INITIALIZERS = "cauchy_ geometric_ log_normal_ normal_ random_ uniform_"


def install(locations: Locations) -> None:
    """Makes random operators use the GPU's generator if their result is on the emulated GPU."""
    process, generator = os.getpid(), torch.Generator

    # A location is True for the GPU, False for the host, and None if it is unknown. `gpu_locations`
    # lists those for which the operator uses the GPU's generator.
    def draw(gpu_locations: Any, original: Function, /, *arguments: Any, **options: Any) -> Any:
        device = options.get("device")
        location = locations.of_result(arguments) if device is None else is_gpu(device)
        is_default = options.get("generator") is None
        if location not in gpu_locations or not is_default or os.getpid() != process:
            return original(*arguments, **options)
        # Not every operator accepts a generator, so give the default one the GPU's state meanwhile.
        _swap_generators()
        try:
            return original(*arguments, **options)
        finally:
            _swap_generators()

    for owner, names in _OPERATORS.items():
        for name in names.split():
            wrap_operator(owner, name, functools.partial(draw, (True, None)))
    for name in _INITIALIZERS.split():
        PYTORCH.wrap(Tensor, name, functools.partial(draw, (True,)))
    cpu_generator = stand_in(generator, lambda device="cpu": generator(on_cpu(device)))
    PYTORCH.replace(torch, "Generator", cpu_generator)
    _replace_state_functions()
    _rewind_both_generators()


def _swap_generators() -> None:
    state = GPU.get_state()
    GPU.set_state(torch.default_generator.get_state())
    torch.default_generator.set_state(state)


def _replace_state_functions() -> None:
    functions = {
        "manual_seed": GENERATORS["gpu"].seed,
        "manual_seed_all": GENERATORS["gpu"].seed,
        "initial_seed": lambda: GPU.initial_seed() ^ GPU_SEED_MASK,
        "get_rng_state": lambda device=None: GPU.get_state(),
        "set_rng_state": lambda new_state, device=None: GPU.set_state(new_state),
        "get_rng_state_all": lambda: [GPU.get_state()],
        "set_rng_state_all": lambda new_states: GPU.set_state(new_states[0]),
    }
    for owner in (torch.cuda, torch.cuda.random):
        for name, function in functions.items():
            PYTORCH.replace(owner, name, function)


def _rewind_both_generators() -> None:
    """Makes a library that saves and restores the CPU's generator also restore the GPU's.

    An activation checkpoint must repeat its dropout masks. It sees the emulated GPU's tensors on
    the CPU, and so would save only the CPU's state.
    """

    def get_state(original: Function) -> Tensor:
        state = original()
        if not is_user_code(caller()):
            state.of_gpu = GPU.get_state()
        return state

    def set_state(original: Function, new_state: Tensor) -> None:
        original(new_state)
        if hasattr(new_state, "of_gpu"):
            GPU.set_state(new_state.of_gpu)

    PYTORCH.wrap(torch, "get_rng_state", get_state)
    PYTORCH.wrap(torch, "set_rng_state", set_state)
