"""Gives a compiled model the names of the plain one.

``torch.compile(module)`` returns a wrapper with the submodule "_orig_mod", which PyTorch puts into
the name of every tensor within. The runtime leaves it out of its own names, and out of those that
it reads in patterns and weight files. The model itself is not changed.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import torch

WRAPPED = "_orig_mod"


def plain_name(name: str) -> str:
    if WRAPPED not in name:
        return name
    return ".".join(part for part in name.split(".") if part != WRAPPED)


def with_plain_names[T](entries: Iterable[tuple[str, T]]) -> dict[str, T]:
    """For ``named_modules``, a wrapped module replaces its wrapper, which has the same name."""
    return {plain_name(name): value for name, value in entries}


def plain_state_dict(model: torch.nn.Module, keep_vars: bool = False) -> dict[str, Any]:
    return with_plain_names(model.state_dict(keep_vars=keep_vars).items())


def with_names_of(model: torch.nn.Module, entries: Mapping[str, Any]) -> dict[str, Any]:
    """Turns plain names into those that the model's ``load_state_dict`` expects."""
    modules = {plain_name(name): name for name, _ in model.named_modules(remove_duplicate=False)}

    def own_name(name: str) -> str:
        # A hook may have renamed the entry, so look for the innermost module that has it.
        parts = name.split(".")
        depth = max(i for i in range(len(parts)) if ".".join(parts[:i]) in modules)
        return ".".join([modules[".".join(parts[:depth])], *parts[depth:]]).lstrip(".")

    return {own_name(name): value for name, value in entries.items()}
