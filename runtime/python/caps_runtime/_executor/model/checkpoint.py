"""Saves and loads a model's checkpoints, including those that omit its frozen tensors.

The task's executor calls this module for the runtime. Frozen tensors are those that training never
changes, such as the base model of LoRA. A file that omits them stores their digest, so that loading
it into a model with other frozen values fails.
"""

from __future__ import annotations

import ast
import contextlib
import json
from collections.abc import Collection, Hashable, Mapping
from pathlib import Path
from typing import Any

import torch

from ..errors import TaskError, list_names
from ..names import WRAPPED, plain_name, plain_state_dict, with_names_of, with_plain_names
from ..transport.tensors import Tensors, have_same_bits, is_storable, read_safetensors
from ..user_code.reproducibility import digest
from .adapters import find_adapter
from .slots import Slot

#: The metadata key of a file that omits frozen tensors. Its value is their digest.
_FROZEN_TENSORS = "frozen_tensors"
#: The metadata key of a file that also omits what ``model.tensors`` froze; see policy_task.cpp.
_FROZEN_PARAMETERS = "frozen_parameters"
#: The metadata key that marks a PEFT adapter, of which policy_task.cpp keeps all parameters.
_PEFT_TYPE = "peft_type"
#: The metadata key for the tensors that training changes outside an adapter, as a JSON list.
_OUTSIDE_ADAPTER = "trained_outside_adapter"


def extra_state(state_dict: Mapping[str, Any]) -> dict[str, Any]:
    """Copies the entries of a state dictionary that are Python literals instead of tensors."""
    result = {}
    for name, value in state_dict.items():
        if not torch.is_tensor(value):
            with contextlib.suppress(ValueError, SyntaxError):
                result[name] = ast.literal_eval(repr(value))
    return result


def has_plain_state_dict(model: torch.nn.Module) -> bool:
    """Whether no module overrides or hooks what `state_dict` returns."""
    methods = "state_dict", "_save_to_state_dict", "get_extra_state"
    return not any(
        module._state_dict_hooks
        or module._state_dict_pre_hooks
        or any(
            getattr(getattr(module, name, None), "__func__", None)
            is not getattr(torch.nn.Module, name)
            for name in methods
        )
        for module in model.modules()
    )


def split_state_dict(state_dict: Mapping[str, Any], extra: set[str]) -> tuple[dict, Tensors]:
    """Returns safetensors metadata, which holds the entries named in `extra`, and tensors."""
    metadata = {"format": "pt"}
    if literals := {
        name: value for name, value in extra_state(state_dict).items() if name in extra
    }:
        metadata["extra_state"] = repr(literals)
    return metadata, {name: value for name, value in state_dict.items() if is_storable(value)}


def join_state_dict(metadata: Mapping[str, str], tensors: Tensors) -> dict[str, Any]:
    """The inverse of `split_state_dict`."""
    try:
        return tensors | ast.literal_eval(metadata.get("extra_state", "{}"))
    except (ValueError, TypeError, SyntaxError, MemoryError, RecursionError):
        raise TaskError("the weight file's 'extra_state' is not a dictionary of literals") from None


def read_state_dict(path: str) -> tuple[dict[str, str], Mapping[str, Any]]:
    """Returns the metadata and content of a safetensors or ``torch.save`` file. Runs no code."""
    content = Path(path).read_bytes()
    # ``torch.save`` writes a zip archive, which begins with these bytes.
    if not content.startswith(b"PK\3\4"):
        metadata, tensors = read_safetensors(bytearray(content))
        return metadata, join_state_dict(metadata, tensors)
    try:
        result = torch.load(path, map_location="cpu", weights_only=True)
    except Exception:
        result = None
    if not isinstance(result, Mapping):
        raise TaskError(f"{path}: expected the result of torch.save(model.state_dict(), ...)")
    return {}, result


class FrozenTensors:
    """The entries of a state dictionary that all nodes share, and that a file may thus omit."""

    def __init__(self, model: torch.nn.Module, constants: list[Slot]) -> None:
        shared = {_identity(slot.value) for slot in constants if torch.is_tensor(slot.value)}
        entries = plain_state_dict(model, keep_vars=True)
        self._model, self._adapter = model, find_adapter(model)
        self.names = {
            name
            for name, value in entries.items()
            if is_storable(value) and _identity(value) in shared
        }
        self._digest = ""

    def describe(self, tensors: Tensors) -> dict[str, str]:
        """Returns the metadata that `SavedModel.complete_adapter` needs."""
        if not self._adapter:
            return {}
        names = [
            name for name in tensors if name not in self.names and not self._adapter.owns(name)
        ]
        return {_OUTSIDE_ADAPTER: json.dumps(names)}

    def omit(self, metadata: dict[str, str], tensors: Tensors) -> tuple[dict[str, str], Tensors]:
        """Replaces the frozen tensors by their digest, except for those of a PEFT adapter."""
        adapter = self._adapter
        kept = {
            name: tensor
            for name, tensor in tensors.items()
            if name not in self.names or (adapter and adapter.owns(name))
        }
        self._digest = self._digest or _digest_of(_omitted(self._model, kept))
        metadata = {**metadata, _FROZEN_TENSORS: self._digest}
        if adapter:
            metadata[_PEFT_TYPE] = adapter.config.peft_type
        return metadata, kept


class SavedModel:
    """The content of a weight file, which may omit frozen tensors."""

    def __init__(self, metadata: Mapping[str, str], given: Mapping[str, Any], origin: str) -> None:
        self._metadata, self._origin = metadata, origin
        self._given = with_plain_names(given.items())
        self._has_wrapped_names = any(WRAPPED in name for name in given)
        self._omitted: Tensors = {}

    def load(self, model: torch.nn.Module) -> None:
        """Loads the file into `model`, which keeps its values of omitted, untrained tensors."""
        omitted = _omitted(model, self._given)
        if _FROZEN_PARAMETERS in self._metadata:  # the runtime checks what this file omits
            load_state_dict(model, omitted | dict(self._given), self._origin)
            return
        self._omitted = {
            name: tensor for name, tensor in omitted.items() if not tensor.requires_grad
        }
        load_state_dict(model, self._omitted | dict(self._given), self._origin)
        saved = self._metadata.get(_FROZEN_TENSORS)
        # The digest covers the names, in the form in which the file has them.
        named = with_names_of(model, self._omitted) if self._has_wrapped_names else self._omitted
        if saved is not None and named and saved != _digest_of(named):
            raise TaskError(
                f"{self._origin} omits frozen tensors, and was trained with other values of them "
                "than this model has; build the model as in that run, with its seed and "
                "model.init_from, or merge the file into that run's initial weights"
            )

    def load_initial(self, model: torch.nn.Module) -> list[str]:
        """Like `load`, but also accepts PEFT's own files. Returns warnings."""
        adapter = find_adapter(model)
        if adapter and adapter.has_peft_keys(self._given):
            return adapter.load(self._given, self._origin)
        self.load(model)
        return []

    def complete_adapter(self, model: torch.nn.Module, folder: Path) -> list[str]:
        """Adds what PEFT left out when it saved the loaded `model`. Returns warnings."""
        names = list(map(plain_name, json.loads(self._metadata.get(_OUTSIDE_ADAPTER, "[]"))))
        adapter = find_adapter(model)
        return adapter.complete(folder, names) if adapter and names else []

    def check_omitted(self, frozen: Collection[str]) -> None:
        """Raises `TaskError` if the file has omitted tensors that it may not. Call after `load`.

        Only `frozen` tensors may be missing. A file that this runtime did not write must have
        either all of them or none.
        """
        is_partial = _FROZEN_TENSORS in self._metadata or not any(
            name in self._given for name in frozen
        )
        if missing := [name for name in self._omitted if not (is_partial and name in frozen)]:
            raise TaskError(
                f"{self._origin} does not match the model: it is missing {list_names(missing)}; "
                "a file may omit only the frozen tensors, and then all of them"
            )


def _omitted(model: torch.nn.Module, given: Mapping[str, Any]) -> Tensors:
    """Returns the model's tensors that are not in `given` under any of their names."""
    tensors = {
        name: value
        for name, value in plain_state_dict(model, keep_vars=True).items()
        if is_storable(value)
    }
    present = {_identity(tensor) for name, tensor in tensors.items() if name in given}
    return {
        name: tensor
        for name, tensor in tensors.items()
        if _identity(tensor) not in present and not name.endswith("num_batches_tracked")
    }


def _digest_of(tensors: Tensors) -> str:
    return f"{digest(tensors):016x}"


def load_state_dict(model: torch.nn.Module, given: Mapping[str, Any], origin: str) -> None:
    """Loads `given` into the model, and raises `TaskError` if they do not match.

    Safetensors files commonly lack some entries, which may therefore be missing: further names of a
    tied tensor, ``num_batches_tracked``, and values that are not dense tensors.
    """
    own = model.state_dict(keep_vars=True)
    entries = with_plain_names(own.items())
    # Tied names share one tensor, so the file must not give them different values.
    source: dict[Hashable, str] = {}  # for each tensor of the model, its first name in the file
    for name in (
        key for key in entries if is_storable(entries[key]) and torch.is_tensor(given.get(key))
    ):
        first = source.setdefault(_identity(entries[name]), name)
        if first != name and not have_same_bits(
            *(given[key].to(entries[key]) for key in (first, name))
        ):
            raise TaskError(
                f"{origin} has different values for '{first}' and '{name}', which the model ties; "
                "remove one of them, or untie them in the model"
            )
    # Fill in the tied names. Remove other missing tensors, so that PyTorch reports them.
    for name, value in list(entries.items()):
        if not is_storable(value) or name.endswith("num_batches_tracked"):
            continue
        if _identity(value) in source:
            entries[name] = given[source[_identity(value)]]
        else:
            del entries[name]
    own.clear()  # keeps the modules' versions, which are an attribute of this dictionary
    own.update(with_names_of(model, {**entries, **given}))
    try:
        model.load_state_dict(own, strict=True)
    except RuntimeError as error:
        reason = " ".join(str(error).replace(f"{WRAPPED}.", "").split())
        raise TaskError(f"{origin} does not match the model: {reason}") from None


def _identity(tensor: torch.Tensor) -> tuple:
    """Returns a key that is equal for tied tensors, even if they share only their ``data``."""
    return tensor.data_ptr() or id(tensor), tensor.shape, tensor.stride()


def check_constants(constants: list[Slot], given: Mapping[str, Any], origin: str) -> None:
    """Refuses a state dictionary that differs in values that all nodes share."""
    given = with_plain_names(given.items())
    for slot in constants:
        own = slot.tensor()
        if slot.name in given and not have_same_bits(given[slot.name].to(own), own):
            raise TaskError(
                f"{origin}: the frozen tensor '{slot.name}' differs from the task's; "
                "set model.init_from to this file"
            )


def checkpoint_warnings(model: torch.nn.Module, extra: set[str]) -> list[str]:
    omitted = [
        name
        for name, value in plain_state_dict(model).items()
        if not (is_storable(value) or name in extra)
    ]
    if not omitted:
        return []
    return [
        f"checkpoints omit {', '.join(omitted)}, because they store only dense real tensors and "
        "Python literals of a node's own state; load them with strict=False"
    ]
