"""Conversion between a model and its state dictionary."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import torch

from .errors import TaskError
from .slots import Slot
from .tensors import decode, have_same_bits, is_storable


def read_state_dict(path: str) -> Mapping[str, Any]:
    """Reads a safetensors or ``torch.save`` file without executing code from it."""
    content = Path(path).read_bytes()
    if not content.startswith(b"PK\3\4"):
        return decode(bytearray(content))[1]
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
    tied = {id(value): given[name] for name, value in own.items() if name in given}
    for name, value in list(own.items()):
        if not is_storable(value) or name.endswith("num_batches_tracked"):
            continue
        if id(value) in tied:
            own[name] = tied[id(value)]
        else:
            del own[name]
    own.update(given)
    try:
        model.load_state_dict(own, strict=True)
    except RuntimeError as error:
        raise TaskError(
            f"{origin} does not match the model: {' '.join(str(error).split())}"
        ) from None


def check_constants(constants: list[Slot], given: Mapping[str, Any], origin: str) -> None:
    """Refuses a state dictionary that differs in values that all nodes share."""
    for slot in constants:
        own = slot.tensor()
        if slot.name in given and not have_same_bits(given[slot.name].to(own), own):
            raise TaskError(
                f"{origin}: the frozen tensor '{slot.name}' differs from the task's; "
                "set model.init_from to this file"
            )


def checkpoint_warnings(model: torch.nn.Module) -> list[str]:
    omitted = [name for name, value in model.state_dict().items() if not is_storable(value)]
    if not omitted:
        return []
    return [
        f"checkpoints omit {', '.join(omitted)}, because they store only dense real tensors; "
        "load them with strict=False"
    ]
