"""Converts the state of torch.optim optimizers to JSON and tensors, and back.

The runtime keeps each node's state in this form, and passes it to the executor that steps the node.
``Optimizer.state_dict`` would not do: it omits attributes, ``load_state_dict`` copies and casts
every tensor, and both need pickle for anything else. Restoring runs no code from the state.
"""

from __future__ import annotations

import bisect
import collections
import contextlib
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

import numpy as np
import torch
from torch.optim import Optimizer

from ..errors import TaskError
from ..names import plain_name
from ..transport.tensors import DTYPE_NAMES, aligned, is_storable, span_of
from .loaded_state import LoadedState

#: The tensors of a state by kind, such as "exp_avg.F32". Each list travels as one vector.
TensorLists = dict[str, list[torch.Tensor]]

_CPU = torch.device("cpu")
_SEQUENCES = {kind.__name__: kind for kind in (list, tuple, torch.Size)}
_DICTIONARIES = {kind.__name__: kind for kind in (dict, collections.OrderedDict)}
_DEFAULTS = {kind.__name__: kind for kind in (dict, list, int, float)}


def nested_optimizers(value: Any) -> list[Optimizer]:
    """Lists the optimizers in a list, tuple or dictionary, and those that they wrap."""
    result, pending = [], [value]
    while pending:
        candidate = pending.pop(0)
        if isinstance(candidate, Optimizer) and candidate not in result:
            result.append(candidate)
            pending += [
                attribute
                for name, attribute in vars(candidate).items()
                if name not in ("state", "param_groups")
            ]
        elif isinstance(candidate, (list, tuple, Mapping)):
            items = candidate.values() if isinstance(candidate, Mapping) else candidate
            pending += [item for item in items if isinstance(item, Optimizer)]
    return result


def parameter_groups(optimizers: Sequence[Optimizer]) -> list[dict[str, Any]]:
    """Lists each group once, although a wrapper shares its groups with the inner optimizer."""
    return list(
        {id(group): group for optimizer in optimizers for group in optimizer.param_groups}.values()
    )


class OptimizerState:
    """Saves and restores ``state``, the hyperparameters and the attributes of optimizers.

    Hyperparameters and attributes that are not plain data, such as functions, are taken for
    constants.
    """

    def __init__(
        self,
        optimizers: list[Optimizer],
        parameters: Mapping[str, torch.Tensor],
        classes: dict[str, type],
        keeps_gradients: bool = False,
    ) -> None:
        """`classes` is a shared registry of the classes of objects within the state.

        `save` adds the classes that it meets, and `load` refuses to create objects of any other.
        With `keeps_gradients`, the parameters' ``grad`` is part of the state, because ``Task.step``
        may accumulate gradients over several calls.
        """
        self._keeps_gradients = keeps_gradients
        self._optimizers, self._parameters, self._classes = optimizers, parameters, classes
        self._names = {id(tensor): name for name, tensor in parameters.items()}
        self._device = next(
            (tensor.device for tensor in parameters.values() if tensor.requires_grad), _CPU
        )
        self._tables = [vars(optimizer) for optimizer in optimizers] + parameter_groups(optimizers)
        #: The keys of each table that the last saved or loaded state had; `load` removes them.
        self._keys: list[Collection[str]] = [() for _ in self._tables]
        #: The `constants` at the last `save`, except for functions, devices and dtypes.
        self.unsaved: list[tuple[str, Any]] = []

    def save(self, names: Collection[str]) -> tuple[Any, TensorLists]:
        """Returns JSON data and its tensors, leaving out parameters other than `names`."""
        encoder = self._encoder()
        others = {key for key, name in self._names.items() if name not in names}
        try:
            states = [
                encoder.encode(
                    {key: value for key, value in state.items() if id(key) not in others}
                )
                for state in self._states()
            ]
        except _UnsupportedError as error:
            raise TaskError(
                f"the optimizer's state contains a {error}, which a node cannot keep; only dense "
                "tensors, numbers, strings and containers of them are supported"
            ) from None
        tables = [encoder.encode_table(table) for table in self._tables]
        self._keys = [table.keys() for table in tables]
        self.unsaved = [
            (key, value)
            for table, saved in zip(self._tables, tables)
            for key, value in table.items()
            if (key == "defaults" or not (key in saved or _is_structure(key) or callable(value)))
            and not isinstance(value, (torch.device, torch.dtype))
        ]
        data: dict[str, Any] = {"states": states, "tables": tables}
        if self._keeps_gradients:
            gradients = [(tensor, _parts_of(tensor.grad)) for tensor in self._parameters.values()]
            data["gradients"] = encoder.encode(gradients, "grad")
        tensors = encoder.tensor_lists()
        # Most states thus have the same size on a device, and take as long to send.
        if unusual := [kind for kind in tensors if not encoder.is_usual(kind, tensors[kind][0])]:
            data["unusual_kinds"] = unusual
        return data, tensors

    def constants(self) -> list[tuple[str, Any]]:
        """Lists the attributes and hyperparameters that `save` leaves out, with their names."""
        return [
            (key, value)
            for table in self._tables
            for saved in [self._encoder().encode_table(table)]
            for key, value in table.items()
            if key not in saved and key not in ("state", "param_groups")
        ]

    def load(
        self, data: Any, vectors: Mapping[str, torch.Tensor], aligns: bool = False
    ) -> LoadedState | None:
        """Restores a state from the results of `save`.

        Contiguous tensors become views of `vectors` on their device, or with `aligns`, copies if
        they are misaligned. Returns a `LoadedState` if the decoded objects can be reused for
        another node's state with the same `data`, and otherwise None.
        """
        decoder = _Decoder(self._parameters, self._classes, vectors, aligns, self._device)
        # Decode in the order of `save`, since each tensor takes the next part of its vector.
        for state, saved in zip(self._states(), data["states"]):
            state.clear()
            state.update(decoder.decode(saved))
        # The previous node's attributes must go, because this node's state may lack some of them.
        for table, keys, saved in zip(self._tables, self._keys, data["tables"]):
            for key in keys:
                table.pop(key, None)
            if any(_is_structure(key) for key in saved):
                raise TaskError("the saved optimizer state is corrupt")
            table.update({key: decoder.decode(value) for key, value in saved.items()})
            if "capturable" in saved and self._device == _CPU:  # the state may come from a GPU
                table["capturable"] = False
        self._keys = [table.keys() for table in data["tables"]]
        for parameter, parts in decoder.decode(data["gradients"]) if self._keeps_gradients else ():
            is_sparse = isinstance(parts, tuple)
            parameter.grad = (
                torch.sparse_coo_tensor(parts[0], parts[1], parameter.shape) if is_sparse else parts
            )
        # `LoadedState` can only redirect and watch tensors in plain containers.
        if self._keeps_gradients or decoder.has_opaque_values:
            return None
        return LoadedState([*self._states(), *self._tables, *decoder.containers], decoder.parts)

    def clear(self) -> None:
        """Frees the tensors in ``state``."""
        for state in self._states():
            state.clear()

    def entries_of(self, parameter: torch.Tensor) -> dict[str, torch.Tensor]:
        """Returns a parameter's state that has one value per element, such as "exp_avg"."""
        tables = (state.get(parameter) for state in self._states())
        return {
            name: entry
            for table in tables
            if isinstance(table, dict)
            for name, entry in table.items()
            if type(name) is str
            and name != "step"
            and torch.is_tensor(entry)
            and entry.shape == parameter.shape
        }

    def _encoder(self) -> _Encoder:
        return _Encoder(self._parameters, self._classes, self._device)

    def _states(self) -> Iterator[dict[Any, Any]]:
        return iter(
            {id(optimizer.state): optimizer.state for optimizer in self._optimizers}.values()
        )


def state_by_name(data: Any, vectors: Mapping[str, torch.Tensor]) -> dict[Any, Any]:
    """Decodes what `OptimizerState.save` made of ``state``, without the task and its classes."""
    decoder = _PlainDecoder({}, {}, vectors)
    result: dict[Any, Any] = {}
    for saved in data["states"]:
        for key, value in decoder.decode(saved).items():
            earlier = result.get(key)  # from an optimizer that wraps this one
            result[key] = earlier | value if type(earlier) is type(value) is dict else value
    return result


def is_on_host(kind: str, data: Any) -> bool:
    """Whether the vector of a kind belongs in host memory, although the model is on a device."""
    return _is_counter(kind) != (kind in data.get("unusual_kinds", ()))


def _parts_of(gradient: torch.Tensor | None) -> Any:
    if gradient is not None and gradient.is_sparse:
        return gradient._indices(), gradient._values()
    return gradient


def _is_counter(kind: str) -> bool:
    """Whether torch.optim keeps such tensors on the CPU, also for parameters on a device."""
    return kind.startswith(("step.", "mu_product."))


def _is_structure(key: str) -> bool:
    """Whether an attribute or entry belongs to the optimizer's structure, not to its state."""
    return key in ("state", "param_groups", "defaults", "params") or key.endswith("_hooks")


class _UnsupportedError(Exception):
    """A value has no encoding. The message is the name of its type."""


class _Encoder:
    """Encodes scalars as themselves, and all else as a list that starts with a tag."""

    def __init__(
        self, parameters: Mapping[str, torch.Tensor], classes: dict[str, type], device: torch.device
    ) -> None:
        self._parameters, self._device = parameters, device
        self._names = {id(tensor): name for name, tensor in parameters.items()}
        self._starts = sorted(
            (tensor.data_ptr(), name) for name, tensor in parameters.items() if is_storable(tensor)
        )
        self._classes: dict[str, type] | None = classes
        #: The index, kind and value of each tensor by its id.
        self._tensors: dict[int, tuple[int, str, torch.Tensor]] = {}

    def tensor_lists(self) -> TensorLists:
        result = collections.defaultdict(list)
        for _, kind, tensor in self._tensors.values():
            result[kind].append(tensor)
        return result

    def is_usual(self, kind: str, tensor: torch.Tensor) -> bool:
        """Whether a tensor is on the device on which torch.optim would keep it."""
        return self._device == _CPU or tensor.is_cpu == _is_counter(kind)

    def encode_table(self, table: dict[str, Any]) -> dict[str, Any]:
        """Encodes the plain data among an optimizer's attributes or a group's entries."""
        self._classes = None  # objects in attributes may be anything, such as the model
        result = {}
        for key, value in table.items():
            if _is_structure(key):
                continue
            count = len(self._tensors)
            with contextlib.suppress(_UnsupportedError, RecursionError):
                result[key] = self.encode(value, key)
            # If the value was not plain data, forget the tensors that were found in it.
            while key not in result and len(self._tensors) > count:
                self._tensors.popitem()
        return result

    def encode(self, value: Any, label: str = "tensor") -> Any:
        """Returns the JSON data for a value, and collects its tensors.

        `label` is the innermost string key, which names the kind of a tensor.
        """
        kind = type(value)
        if value is None or kind in (str, bool, float):
            return value
        if id(value) in self._names:
            return ["parameter", self._names[id(value)]]
        if kind in (torch.Tensor, torch.nn.Parameter) and is_storable(value):
            return self._view(value) or self._tensor(value, label)
        if kind is int:
            # An integer may be the id() of a parameter, which differs between executors.
            return ["id", self._names[value]] if value in self._names else value
        if kind in _SEQUENCES.values():
            return ["sequence", kind.__name__, [self.encode(item, label) for item in value]]
        if kind is collections.deque:
            return ["deque", value.maxlen, [self.encode(item, label) for item in value]]
        if kind in _DICTIONARIES.values():
            return ["dictionary", kind.__name__, self._items(value, label)]
        if kind is collections.defaultdict and value.default_factory in _DEFAULTS.values():
            return ["defaultdict", value.default_factory.__name__, self._items(value, label)]
        if isinstance(value, (np.ndarray, np.generic)) and value.dtype.kind in "bif":
            tensor = torch.from_numpy(np.array(value))
            return ["numpy", isinstance(value, np.generic), self._tensor(tensor, label)]
        if kind is torch.Generator:
            return ["generator", value.device.type == "cpu", self._tensor(value.get_state(), label)]
        if (
            self._classes is None
            or callable(value)
            or not hasattr(value, "__dict__")
            or torch.is_tensor(value)
        ):
            raise _UnsupportedError(kind.__name__)
        self._classes[kind.__qualname__] = kind
        return ["object", kind.__qualname__, self._items(vars(value), label)]

    def _items(self, table: Mapping[Any, Any], label: str) -> list[Any]:
        return [
            [self.encode(key), self.encode(value, key if type(key) is str else label)]
            for key, value in table.items()
        ]

    def _view(self, tensor: torch.Tensor) -> list[Any] | None:
        """Encodes a view of a parameter, such as its ``data``, which must follow the weights."""
        address = tensor.data_ptr()
        if not (index := bisect.bisect_left(self._starts, (address + 1,))):
            return None
        start, name = self._starts[index - 1]
        owner = self._parameters[name]
        if address not in span_of(owner) or owner.dtype != tensor.dtype or not tensor.numel():
            return None
        offset = (address - start) // tensor.element_size()
        return ["view", name, tensor.shape, tensor.stride(), offset]

    def _tensor(self, tensor: torch.Tensor, label: str) -> list[Any]:
        if id(tensor) in self._tensors:
            return ["alias", self._tensors[id(tensor)][0]]
        kind = f"{label if label.isidentifier() else 'tensor'}.{DTYPE_NAMES[tensor.dtype]}"
        self._tensors[id(tensor)] = len(self._tensors), kind, tensor
        # The memory format decides which kernels run, and thus the rounding.
        strides = None if tensor.is_contiguous() or 0 in tensor.stride() else tensor.stride()
        return ["tensor", kind, tensor.shape, strides, self.is_usual(kind, tensor)]


class _Decoder:
    """The inverse of `_Encoder`. Values must be decoded in the order of their encoding."""

    def __init__(
        self,
        parameters: Mapping[str, torch.Tensor],
        classes: Mapping[str, type],
        vectors: Mapping[str, torch.Tensor],
        aligns: bool = False,
        device: torch.device = _CPU,
    ) -> None:
        self._aligns, self._device = aligns, device
        self._parameters, self._classes, self._vectors = parameters, classes, vectors
        self._offsets = dict.fromkeys(vectors, 0)
        self._tensors: list[torch.Tensor] = []
        #: For `LoadedState`.
        self.containers: list[Any] = []
        self.parts: dict[str, list[tuple[torch.Tensor, bool]]] = collections.defaultdict(list)
        self.has_opaque_values = False

    def decode(self, encoded: Any) -> Any:
        if type(encoded) is not list:
            return encoded
        result = getattr(self, f"_decode_{encoded[0]}")(*encoded[1:])
        self.has_opaque_values |= encoded[0] in ("numpy", "generator", "object", "view")
        if isinstance(result, (dict, list, collections.deque)):
            self.containers.append(result)
        return result

    def _decode_parameter(self, name: str) -> torch.Tensor:
        return self._parameters[plain_name(name)]  # a stored run may have the wrapper's names

    def _decode_id(self, name: str) -> int:
        return id(self._decode_parameter(name))

    def _decode_view(self, name: str, shape: list[int], strides: list[int], offset: int) -> Any:
        data = self._decode_parameter(name).data
        return data.as_strided(shape, strides, data.storage_offset() + offset)

    def _decode_alias(self, index: int) -> torch.Tensor:
        return self._tensors[index]

    def _decode_tensor(
        self, kind: str, shape: list[int], strides: list[int] | None, is_usual: bool
    ) -> torch.Tensor:
        start = self._offsets[kind]
        end = self._offsets[kind] = start + torch.Size(shape).numel()
        result = view = self._vectors[kind][start:end].view(shape)
        # A tensor returns to where it was when it was saved. In a state that was saved on the CPU,
        # all count as usual, so all but the counters go to the device.
        if self._device != _CPU:
            result = result.to(_CPU if is_usual == _is_counter(kind) else self._device)
        if self._aligns:
            result = aligned(result)
        if strides is not None:
            result = result.new_empty_strided(shape, strides).copy_(result)
        self._tensors.append(result)
        self.parts[kind].append((result, result is view))
        return result

    def _decode_sequence(self, kind: str, items: list[Any]) -> Any:
        return _SEQUENCES[kind]([self.decode(item) for item in items])

    def _decode_deque(self, limit: int | None, items: list[Any]) -> collections.deque:
        return collections.deque(map(self.decode, items), limit)

    def _decode_dictionary(self, kind: str, items: list[Any]) -> dict:
        return _DICTIONARIES[kind](self._pairs(items))

    def _decode_defaultdict(self, default: str, items: list[Any]) -> dict:
        return collections.defaultdict(_DEFAULTS[default], self._pairs(items))

    def _decode_numpy(self, is_scalar: bool, tensor: Any) -> Any:
        array = self.decode(tensor).cpu().numpy()
        return array[()] if is_scalar else array

    def _decode_generator(self, is_cpu: bool, state: Any) -> torch.Generator:
        result = torch.Generator("cpu" if is_cpu else self._device)
        result.set_state(self.decode(state).cpu().clone())
        return result

    def _decode_object(self, name: str, items: list[Any]) -> Any:
        if name not in self._classes:
            raise TaskError(
                f"the optimizer's state contains a {name}, but had none in its first steps; "
                "keep tensors and numbers instead"
            )
        result: object = object.__new__(self._classes[name])
        vars(result).update(self._pairs(items))
        return result

    def _pairs(self, items: list[Any]) -> list[tuple[Any, Any]]:
        return [(self.decode(key), self.decode(value)) for key, value in items]


class _PlainDecoder(_Decoder):
    """Decodes a state for inspection, without the task's code.

    A parameter or a view of it becomes its name, an object a dictionary of its attributes, and a
    generator its state.
    """

    def _decode_parameter(self, name: str, *_: Any) -> Any:
        return name

    _decode_id = _decode_view = _decode_parameter  # type: ignore[assignment]

    def _decode_generator(self, is_cpu: bool, state: Any) -> Any:
        return self.decode(state)

    def _decode_object(self, name: str, items: list[Any]) -> Any:
        return dict(self._pairs(items))
