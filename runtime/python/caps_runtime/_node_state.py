"""Converts the debugger's flat vectors into tensors by parameter name, for `Cursor`.

The replay debugger sends a node's weights, optimizer state or protocol state at one event. Flat
vectors have two layouts: "shared" for the parameters that nodes exchange, and "personal" for those
that each node trains for itself.
"""

from __future__ import annotations

import json
import math
from collections.abc import Mapping
from typing import Any

import torch

from ._executor.model.checkpoint import join_state_dict
from ._executor.optimization.optimizer_state import state_by_name
from ._executor.transport.tensors import Tensors, read_safetensors

#: The shapes of the parameters in a flat vector, in order.
Layout = Mapping[str, list[int]]

#: What torch.optim calls the fields of the built-in optimizers.
_TORCH_NAMES = {
    "velocity": "momentum_buffer",
    "mean": "exp_avg",
    "square": "exp_avg_sq",
    "largest_square": "max_exp_avg_sq",
    "steps": "step",
}


class NodeState:
    """A node's tensors as the debugger sent them, with one method to decode each kind of state."""

    def __init__(self, reply: Mapping[str, Any]) -> None:
        tensors = read_safetensors(reply["content"])[1]
        self.tensors = {name: tensors[name] for name in reply["names"]}
        self._metadata = reply["metadata"]
        self._layouts: Mapping[str, Layout] = reply["layouts"]

    def state_dict(self) -> dict[str, Any]:
        return join_state_dict(self._metadata, self.tensors)

    def optimizer(self) -> dict[str, dict[str, Any]]:
        """Return the state of the optimizers of shared and personal parameters, by parameter."""
        result = _optimizer_state(_under("optimizer.", self.tensors), self._layouts["shared"])
        if personal := _under("personal_optimizer.", self.tensors):
            result |= _optimizer_state(personal, self._layouts["personal"])
        return result

    def protocol(self) -> dict[str, Any]:
        """Return the protocol's state, with a field such as "dual[2]" as ``result["dual"][2]``.

        The metadata of a field is the id of its neighbor, or "text" if the tensor holds a string.
        """
        result: dict[str, Any] = {}
        for label, value in self._by_parameter(dict(self.tensors)).items():
            if self._metadata.get(label) == "text":
                result[label] = value.numpy().tobytes().decode(errors="replace")
            elif neighbor := self._metadata.get(label):
                result.setdefault(label.removesuffix(f"[{neighbor}]"), {})[int(neighbor)] = value
            else:
                result[label] = value
        return result

    def snapshot(self) -> dict[str, Any]:
        """Return all fields of the protocol's state in the node's snapshot, by full name."""
        return self._by_parameter(_under("protocol.state.", self.tensors))

    def _by_parameter(self, fields: Tensors) -> dict[str, Any]:
        """Split each field that is as long as the parameters into tensors by parameter name."""
        optimizers = _take_task_optimizers(fields)
        layout = self._layouts["shared"]
        return {
            name: _split(tensor, layout) if _has_layout(tensor, layout) else tensor
            for name, tensor in fields.items()
        } | optimizers


def _under(prefix: str, fields: Tensors) -> Tensors:
    """Return the fields whose names start with `prefix`, without that prefix."""
    return {
        name[len(prefix) :]: tensor for name, tensor in fields.items() if name.startswith(prefix)
    }


def _has_layout(tensor: torch.Tensor, layout: Layout) -> bool:
    return tensor.is_floating_point() and tensor.shape == (sum(map(math.prod, layout.values())),)


def _split(flat: torch.Tensor, layout: Layout) -> Tensors:
    parts = flat.split([math.prod(shape) for shape in layout.values()])
    return {name: part.view(shape) for (name, shape), part in zip(layout.items(), parts)}


def _take_task_optimizers(fields: Tensors) -> dict[str, Any]:
    """Remove the fields of torch.optim optimizers from `fields`, and return their decoded states.

    python_optimizer.cpp saves each such optimizer under one prefix, as the fields "structure"
    (JSON), "names" and "state.*". The result is keyed by that prefix.
    """
    result = {}
    for key in [name for name in fields if name.rpartition(".")[2] == "structure"]:
        prefix = key.removesuffix("structure")
        if f"{prefix}names" not in fields:
            continue
        own = {name: fields.pop(prefix + name) for name in _under(prefix, fields)}
        text = own["structure"].numpy().tobytes()
        state = state_by_name(json.loads(text), _under("state.", own)) if text else {}
        result[prefix.removesuffix(".")] = state
    return result


def _optimizer_state(fields: Tensors, layout: Layout) -> dict[str, dict[str, Any]]:
    """Return the state of a task's or a built-in optimizer, by parameter and torch.optim key."""
    if of_task := _take_task_optimizers(fields):
        return next(iter(of_task.values()))
    result: dict[str, dict[str, Any]] = {}
    for path, tensor in fields.items():
        owner, _, field = path.rpartition(".")
        if field == "learning_rate":
            continue
        # With parameter groups, each parameter has an optimizer of its own.
        part, key = ({owner: layout[owner]}, field) if owner in layout else (layout, path)
        # A field that is no flat vector, such as the step count, applies to every parameter.
        values = (
            _split(tensor, part)
            if _has_layout(tensor, part)
            else {name: tensor.clone() for name in part}
        )
        for name, value in values.items():
            result.setdefault(name, {})[_TORCH_NAMES.get(key, key)] = value
    return result
