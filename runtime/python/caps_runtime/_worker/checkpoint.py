"""Conversion between a model and its state dictionary."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import torch

from .errors import TaskError
from .slots import Slot
from .tensors import Tensors, decode, have_same_bits, is_storable


def extra_state(state_dict: Mapping[str, Any]) -> dict[str, Any]:
    """Copies the entries that are Python literals."""
    result = {}
    for name, value in state_dict.items():
        if not torch.is_tensor(value):
            with contextlib.suppress(ValueError, SyntaxError):
                result[name] = ast.literal_eval(repr(value))
    return result


def split_state_dict(state_dict: Mapping[str, Any], extra: set[str]) -> tuple[dict, Tensors]:
    """Returns safetensors metadata, which holds the entries named in `extra`, and tensors."""
    metadata = {"format": "pt"}
    if literals := {name: x for name, x in extra_state(state_dict).items() if name in extra}:
        metadata["extra_state"] = repr(literals)
    return metadata, {name: x for name, x in state_dict.items() if is_storable(x)}


def join_state_dict(metadata: Mapping[str, str], tensors: Tensors) -> dict[str, Any]:
    """The inverse of `split_state_dict`."""
    return tensors | ast.literal_eval(metadata.get("extra_state", "{}"))


def read_state_dict(path: str) -> Mapping[str, Any]:
    """Reads a safetensors or ``torch.save`` file without executing code from it."""
    content = Path(path).read_bytes()
    if not content.startswith(b"PK\3\4"):
        return join_state_dict(*decode(bytearray(content)))
    try:
        result = torch.load(path, map_location="cpu", weights_only=True)
    except Exception:
        result = None
    if not isinstance(result, Mapping):
        raise TaskError(f"{path}: expected the result of torch.save(model.state_dict(), ...)")
    return result


def load_state_dict(model: torch.nn.Module, given: Mapping[str, Any], origin: str) -> None:
    """Loads strictly, except for entries that safetensors files commonly lack."""
    own = model.state_dict(keep_vars=True)
    source = {}  # for each tensor of the model, its first name in the file
    for name in (x for x in own if is_storable(own[x]) and torch.is_tensor(given.get(x))):
        first = source.setdefault(_identity(own[name]), name)
        if first != name and not have_same_bits(*(given[x].to(own[x]) for x in (first, name))):
            raise TaskError(
                f"{origin} has different values for '{first}' and '{name}', which the model ties; "
                "remove one of them, or untie them in the model"
            )
    for name, value in list(own.items()):
        if not is_storable(value) or name.endswith("num_batches_tracked"):
            continue
        if _identity(value) in source:
            own[name] = given[source[_identity(value)]]
        else:
            del own[name]
    own.update(given)
    try:
        model.load_state_dict(own, strict=True)
    except RuntimeError as error:
        raise TaskError(
            f"{origin} does not match the model: {' '.join(str(error).split())}"
        ) from None


def _identity(tensor: torch.Tensor) -> tuple:
    """Is equal for tied tensors, including those that only share their ``data``."""
    return tensor.data_ptr() or id(tensor), tensor.shape, tensor.stride()


def check_constants(constants: list[Slot], given: Mapping[str, Any], origin: str) -> None:
    """Refuses a state dictionary that differs in values that all nodes share."""
    for slot in constants:
        own = slot.tensor()
        if slot.name in given and not have_same_bits(given[slot.name].to(own), own):
            raise TaskError(
                f"{origin}: the frozen tensor '{slot.name}' differs from the task's; "
                "set model.init_from to this file"
            )


def checkpoint_warnings(model: torch.nn.Module, extra: set[str]) -> list[str]:
    omitted = [
        name for name, x in model.state_dict().items() if not (is_storable(x) or name in extra)
    ]
    if not omitted:
        return []
    return [
        f"checkpoints omit {', '.join(omitted)}, because they store only dense real tensors and "
        "Python literals of a node's own state; load them with strict=False"
    ]
