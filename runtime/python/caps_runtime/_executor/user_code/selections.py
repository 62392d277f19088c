"""Watches the random draws with which a task may select samples, and can change their results."""

from __future__ import annotations

import contextlib
import functools
import random
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Literal

import numpy as np
import torch
from torch.overrides import TorchFunctionMode

#: A shuffle changes which samples a set has, and a mask as in ``rand(n) < 0.8`` how many.
#: Normal numbers and matrices of uniform ones are the values of synthetic data.
Draw = Literal["shuffle", "mask", "values"]
Function = Callable[..., Any]

_TORCH_DRAWS = torch.randperm, torch.multinomial, torch.rand, torch.randint, torch.randn


class Selections(TorchFunctionMode):
    """Watches each library's global generator, until the task gives that a seed of its own.

    Attributes:
        seen: The kinds of draws that have followed the run's seed.
    """

    def __init__(self, changed: Draw | None = None) -> None:
        """Draws of the kind `changed` get other results, and advance the generators as usual."""
        super().__init__()
        self.seen: set[Draw] = set()
        self._changed, self._torch_seed = changed, torch.initial_seed()
        self._libraries = {"python", "numpy", "torch"}

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        replacements = list(self._replacements())
        originals = [(owner, name, getattr(owner, name)) for owner, name, _ in replacements]
        try:
            for entry in replacements:
                setattr(*entry)
            with self:
                yield
        finally:
            self._libraries.clear()  # the task's modules may have imported a replacement
            for entry in originals:
                setattr(*entry)

    def __torch_function__(
        self, function: Function, types: Any, args: Sequence[Any] = (), kwargs: Any = None
    ) -> Any:
        kwargs = kwargs or {}
        if (
            function in _TORCH_DRAWS
            and kwargs.get("generator") in (None, torch.default_generator)
            and torch.initial_seed() == self._torch_seed
        ):
            if function is torch.randperm:
                function = self._shuffle("torch", function, _other_order)
            elif function is torch.multinomial and not (
                args[2] if args[2:] else kwargs.get("replacement")
            ):
                function = self._shuffle("torch", function, _other_multinomial)
            else:
                function = self._numbers("torch", function, are_normal=function is torch.randn)
        return function(*args, **kwargs)

    def _replacements(self) -> Iterator[tuple[Any, str, Any]]:
        shared, other = np.random.mtrand._rand, np.random.RandomState(0)
        methods = {"seed": self._seed("numpy", shared.seed)}
        for name in "rand", "random", "random_sample", "uniform", "randint":
            methods[name] = self._numbers("numpy", getattr(shared, name))
        for name in "randn", "normal", "standard_normal":
            methods[name] = self._numbers("numpy", getattr(shared, name), are_normal=True)
        # Hugging Face's datasets seed their shuffles from the state.
        for name in "shuffle", "permutation", "get_state":
            methods[name] = self._shuffle("numpy", getattr(shared, name), getattr(other, name))
        methods["choice"] = _choice(
            self._numbers("numpy", shared.choice),
            self._shuffle("numpy", shared.choice, other.choice),
        )
        yield from ((np.random, name, method) for name, method in methods.items())

        class StandIn(np.random.RandomState):
            """scikit-learn and SciPy call the methods of the global generator itself."""

            def __getattribute__(self, name: str) -> Any:
                return methods.get(name) or getattr(shared, name)

        yield np.random.mtrand, "_rand", StandIn(np.random.get_bit_generator())
        for name in "shuffle", "sample":
            method = getattr(random.Random(0), name)
            yield random, name, self._shuffle("python", getattr(random, name), method)
        number = random.random
        yield random, "random", lambda: number() ** (2 if self._changes("python", "mask") else 1)
        yield random, "seed", self._seed("python", random.seed)
        # The task's own seed may happen to be the run's.
        yield torch, "manual_seed", self._seed("torch", torch.manual_seed)

    def _seed(self, library: str, original: Function) -> Function:
        @functools.wraps(original)
        def seed(*arguments: Any, **options: Any) -> Any:
            self._libraries.discard(library)
            return original(*arguments, **options)

        return seed

    def _shuffle(self, library: str, original: Function, other: Function) -> Function:
        def shuffle(*arguments: Any, **options: Any) -> Any:
            result = original(*arguments, **options)
            return other(*arguments, **options) if self._changes(library, "shuffle") else result

        return shuffle

    def _numbers(self, library: str, original: Function, are_normal: bool = False) -> Function:
        def numbers(*arguments: Any, **options: Any) -> Any:
            result = original(*arguments, **options)
            is_vector = np.ndim(result) == 1 and not are_normal
            if np.ndim(result) and self._changes(library, "mask" if is_vector else "values"):
                _change_half(result)
            return result

        return numbers

    def _changes(self, library: str, draw: Draw) -> bool:
        if library not in self._libraries:
            return False
        self.seen.add(draw)
        return draw == self._changed


def _change_half(values: Any) -> None:
    """Changes how many values pass a threshold, and their order."""
    half = values[: len(values) // 2]
    is_real = values.is_floating_point() if torch.is_tensor(values) else values.dtype.kind == "f"
    with torch.no_grad():
        half[...] = half**3 if is_real else values[-1:]


def _other_multinomial(*arguments: Any, **options: Any) -> torch.Tensor:
    with torch.random.fork_rng(devices=[]):
        return torch.multinomial(*arguments, **options)  # the next draw


def _other_order(size: int, **options: Any) -> torch.Tensor:
    order = np.random.RandomState(0).permutation(size)
    return torch.as_tensor(order, dtype=options.get("dtype"), device=options.get("device"))


def _choice(generate: Function, select: Function) -> Function:
    def choice(a: Any, size: Any = None, replace: bool = True, p: Any = None) -> Any:
        return (generate if replace else select)(a, size, replace, p)

    return choice
