"""Reads and checks what a protocol class declares: options, traits and state.

Traits are the class attributes that describe a protocol to the runtime, such as ``uses_mixing``.
Declarations are recognized by the names of their classes, not with ``isinstance``, because they may
come from the installed package instead of the runtime's embedded copy.
"""

from __future__ import annotations

import dataclasses
import difflib
import glob
import inspect
import json
import math
from collections.abc import Iterator, Mapping
from typing import Any

from ... import compressor, protocol
from ..errors import TaskError
from ..transport import protocol_wire as wire
from ..transport.tensors import DTYPE_NAMES
from ..user_code.loading import check_version, import_source, source_code
from ..user_code.sources import SOURCES
from .handlers import CALLBACKS, describe_handlers, is_name
from .node_link import as_number

#: The base classes of the runtime's embedded package, by kind. A user's protocol may instead derive
#: from their twins in the installed package.
_BASES = {
    base._kind: base
    for base in (
        protocol.PeerProtocol,
        protocol.FederatedProtocol,
        protocol.Protocol,
        compressor.Compressor,
    )
}
#: The record of traits for each key of `_BASES`.
_TRAITS = {
    "peer": wire.PeerTraits,
    "federated": wire.FederatedTraits,
    "protocol": wire.RoleTraits,
    "compressor": wire.CompressorTraits,
}
#: The methods that a class must define, by the result of `kind_of`.
_REQUIRED_METHODS = {
    "peer": ("message", "update"),
    "compressor": ("compress", "decompress"),
    "neighbors": ("start",),
    "ring": ("start",),
    "servers": ("start",),
    "clients": ("start_server",),
}
#: The members of a `Protocol` that have an effect only in some groups, with those groups.
_GROUPS_OF = {
    **{name: groups for name, groups in CALLBACKS.items() if groups},
    "server_state": ("servers", "clients"),
    "site_state": ("clients",),
    "steps_per_round": ("neighbors", "ring", "servers"),
    "uses_mixing": ("neighbors",),
    "workers_update": ("servers",),
    "hierarchical": ("clients",),
    "sites": ("clients",),
    "modes": ("neighbors",),
    "tolerates_drops": ("neighbors",),
}
_INITIAL_VALUES = ("zeros", "weights", "buffers", "empty")
_INITIAL_NUMBERS: dict[type, Any] = {
    bool: wire.FlagOption,
    int: lambda value: wire.IntegerOption(value, None, None),
    float: lambda value: wire.RealOption(value, None, None),
}
_CHOICES = {
    "group": ("neighbors", "ring", "servers", "clients"),
    "order": ("exchange_within_update", "update_then_exchange"),
    "modes": ("sync", "async", "overlap"),
}


def load_protocol(entry_point: str) -> tuple[type, list[bytes]]:
    """Returns the class and the source code of its own modules."""
    source, _, name = entry_point.rpartition(":")
    if source.endswith(".py") and SOURCES.content(source) is None:
        raise TaskError(f"{source}: is not a regular file, expected a Python file")
    module, root = import_source(source)
    if not inspect.isclass(getattr(module, name, None)):
        raise TaskError(f"{source} has no class '{name}'")
    cls = getattr(module, name)
    if not hasattr(cls, "protocol_version") or not hasattr(cls, "_kind"):
        bases = " or ".join(f"caps_runtime.{base.__name__}" for base in _BASES.values())
        raise TaskError(f"{name} must derive from {bases}")
    check_version(cls.protocol_version, protocol.PeerProtocol.protocol_version)
    for method in _REQUIRED_METHODS.get(kind_of(cls), ()):
        if method not in own_attributes(cls):
            raise TaskError(f"{name} must define the method '{method}'")
    # Refuse members that the runtime would silently ignore.
    _check_spelling(cls)
    if cls._kind == "compressor" and "error_feedback" in own_attributes(cls):
        raise TaskError(f"{name}.error_feedback has no effect; it is a key of [protocol]")
    if cls._kind == "protocol":
        members = own_attributes(cls).keys()
        if cls.group == "servers" and not members & {"receive_push", "start_server"}:
            raise TaskError(
                f"{name} must define the method 'receive_push', or 'start_server' if its servers "
                "gather"
            )
        if "needs_whole_tensors" in members and cls.group != "servers" and cls.fragment_count == 1:
            raise TaskError(
                f'{name}.needs_whole_tensors has no effect with group = "{cls.group}" and one '
                "fragment"
            )
        for member in members:
            if cls.group not in _GROUPS_OF.get(member, (cls.group,)):
                raise TaskError(f'{name}.{member} has no effect with group = "{cls.group}"')
            if cls.group == "servers" and member in ("pull", "gradient", "recover", "finished"):
                raise TaskError(f"{name}.{member} has the name of a built-in message; rename it")
    return cls, source_code(module, root)


def kind_of(cls: type[Any]) -> str:
    """Returns "peer", "federated", "compressor", or the group of a `Protocol`."""
    return _trait("group", cls.group, "") if cls._kind == "protocol" else cls._kind


def handlers_of(cls: type[Any]) -> list[wire.Handler]:
    return describe_handlers(own_classes(cls)) if cls._kind == "protocol" else []


def own_classes(cls: type[Any]) -> list[type]:
    """Returns the class and its bases, except for those of this package."""
    base = next(parent for parent in reversed(cls.__mro__) if "_kind" in vars(parent))
    return [parent for parent in cls.__mro__ if parent not in base.__mro__]


def own_attributes(cls: type[Any]) -> dict[str, Any]:
    return {
        name: member for base in reversed(own_classes(cls)) for name, member in vars(base).items()
    }


def describe_options(cls: type[Any]) -> list[wire.Option]:
    result = []
    for name, member in own_attributes(cls).items():
        if _is_option(member):
            _check_option(name, member)
            result.append(wire.Option(name, member.doc, _domain(member)))
    return result


def _domain(
    option: Any,
) -> wire.FlagOption | wire.IntegerOption | wire.RealOption | wire.TextOption:
    if type(option.default) is bool:
        return wire.FlagOption(option.default)
    if type(option.default) is int:
        return wire.IntegerOption(option.default, option.min, option.max)
    if type(option.default) is float:
        return wire.RealOption(option.default, option.min, option.max)
    return wire.TextOption(option.default, list(option.choices), option.path)


def describe_instance(instance: Any) -> wire.InstanceDescription:
    """Returns the traits and the state, which may depend on the options."""
    base = _BASES[instance._kind]
    values = {name: getattr(instance, name) for name in _traits_of(base)}
    sizes = _field_sizes(values.pop("field_sizes"))
    result = _describe_protocol(type(instance), values) if base is protocol.Protocol else {}
    for name, value in values.items():
        is_state = name.endswith("state")
        result[name] = _state(name, value) if is_state else _trait(name, value, getattr(base, name))
    sizes += _implied_sizes(instance)
    if not 0 < (fraction := result.get("retained_fraction", 1)) <= 1:
        raise TaskError(f"'retained_fraction' must be above 0 and at most 1, not {fraction}")
    # Remove the entries that have fields of their own. The remaining ones are the traits.
    result.pop("protocol_version")
    capabilities = [result.pop(field.name, None) for field in dataclasses.fields(wire.Capabilities)]
    return wire.InstanceDescription(
        capabilities=wire.Capabilities(*capabilities),
        states={name: result.pop(name) for name in values if name.endswith("state")},
        modes=list(result.pop("modes", ())),
        field_sizes=[wire.FieldSize(name, rule) for name, rule in sizes],
        traits=_TRAITS[instance._kind](**result),
    )


def toml_lines(defaults: Any, prefix: str = "") -> Iterator[str]:
    """Yields the result of ``scenario_defaults`` as lines of TOML."""
    if not isinstance(defaults, Mapping):
        raise TaskError(f'it must return a dict such as {{"topology.kind": "full"}}: {defaults!r}')
    for key, value in defaults.items():
        if isinstance(value, Mapping):
            yield from toml_lines(value, f"{prefix}{key}.")
        else:
            # JSON and TOML write values alike, except for infinity.
            yield f"{prefix}{key} = {value if isinstance(value, float) else json.dumps(value)}"


def is_text_list(value: Any) -> bool:
    return isinstance(value, (list, tuple)) and all(isinstance(item, str) for item in value)


def _traits_of(base: type) -> list[str]:
    return [name for parent in reversed(base.__mro__[:-1]) for name in parent.__annotations__]


def _field_sizes(sizes: Any) -> list[tuple[str, str]]:
    if not isinstance(sizes, Mapping) or not all(
        isinstance(name, str) and (callable(size) or size in ("fixed", "proportional"))
        for name, size in sizes.items()
    ):
        raise TaskError(
            '\'field_sizes\' must map names to "fixed", "proportional" or a function of the '
            f"shapes, but is {sizes!r}"
        )
    return [(name, "function" if callable(size) else size) for name, size in sizes.items()]


def _implied_sizes(instance: Any) -> Iterator[tuple[str, str]]:
    """Yields the entries of ``field_sizes`` that the declared messages and state imply.

    Each says whether a value grows with the number of parameters. Call this only after the
    declarations have been checked.
    """
    known = _traits_of(_BASES[instance._kind])
    for kind, fields in instance.messages.items() if "messages" in known else ():
        for name, field in (fields or {}).items():
            if "P" not in field.shape:
                yield glob.escape(f"{kind}/{name}"), "fixed"
    for name, state in instance.state.items() if "state" in known else ():
        path = glob.escape(f"state/{name}")
        if type(state).__name__ == "Optimizer":
            yield f"{path}.*", "proportional"
        elif state.initial != "empty":
            yield path, "proportional" if state.initial in ("zeros", "weights") else "fixed"


def _describe_protocol(cls: type, values: dict[str, Any]) -> dict[str, Any]:
    """Describes what only a `Protocol` declares, and leaves the rest in `values`."""
    # Optimizers are declared among the state, but the runtime needs them separately.
    optimizers = []
    for attribute in ("state", "server_state", "site_state"):
        if not isinstance(fields := values[attribute], Mapping):
            continue  # `_state` reports it
        declared = {
            name: field for name, field in fields.items() if type(field).__name__ == "Optimizer"
        }
        optimizers += [_optimizer(attribute, *entry) for entry in declared.items()]
        values[attribute] = {name: field for name, field in fields.items() if name not in declared}
    _assign_keys(optimizers, [option.name for option in describe_options(cls)])
    if "async" in _trait("modes", values["modes"], ()) and "answer_neighbor" not in own_attributes(
        cls
    ):
        raise TaskError(
            'the mode "async" needs the values for a neighbor that asks; add '
            '`def answer_neighbor(self, node): return {"weights": node.weights}`'
        )
    # These two traits name the entries of the state that hold a second model.
    for key in ("reported_weights", "reported_buffers"):
        if (name := values[key]) != "" and not any(
            field.name == name and not field.per_neighbor
            for field in _state("state", values["state"])
        ):
            raise TaskError(f"'{key}' must name a per-node entry of 'state': {name!r}")
    reported = values["reported_weights"]
    if reported == "" and values["reported_buffers"] != "":
        raise TaskError("'reported_buffers' belongs to a second model; also set 'reported_weights'")
    if reported != "" and values["group"] == "servers":
        raise TaskError(
            "'reported_weights' has no effect in the group \"servers\", whose result is the "
            'servers\' parameters; remove it, or use the group "clients"'
        )
    messages = _messages(values.pop("messages"))
    compressed = values.pop("compressed_messages")
    kinds = [*messages, *(handler.name for handler in handlers_of(cls) if handler.is_remote)]
    if not isinstance(compressed, (list, tuple)) or any(kind not in kinds for kind in compressed):
        raise TaskError(f"'compressed_messages' must list some of {kinds}, not {compressed!r}")
    return {"optimizers": optimizers, "messages": messages, "compressed_messages": compressed}


def _optimizer(attribute: str, name: Any, declared: Any) -> wire.Optimizer:
    if not (is_name(name) and _is_finite(declared.lr) and _is_finite(declared.momentum)):
        raise TaskError(
            f"optimizer {name!r} needs a plain name and finite numbers, but is {declared!r}"
        )
    return wire.Optimizer(
        attribute, name, name, declared.lr, declared.momentum, bool(declared.nesterov)
    )


def _assign_keys(optimizers: list[wire.Optimizer], options: list[str]) -> None:
    """Gives each optimizer its key of [protocol], which is also the prefix of its options."""
    if len(optimizers) == 1:
        optimizers[0].key = "outer"
        return
    for optimizer in optimizers:
        key = optimizer.key
        for other in [*options, *(rival.name for rival in optimizers if rival is not optimizer)]:
            # For example, the optimizer "inner" owns the key "inner_lr", so no option may have that
            # name.
            if f"{other}_".startswith(f"{key}_"):
                raise TaskError(
                    f"the optimizer '{key}' of '{optimizer.attribute}' has the keys "
                    f"protocol.{key} and {key}_*, but another optimizer or an option is named "
                    f"'{other}'; rename one"
                )


def _messages(messages: Any) -> dict[str, list[wire.MessageField] | None]:
    if not isinstance(messages, Mapping):
        raise TaskError(f"'messages' must map kinds of messages to fields, but is {messages!r}")
    result: dict[str, list[wire.MessageField] | None] = {"post": None, "reply": None}
    for kind, fields in messages.items():
        is_valid = isinstance(fields, Mapping) and all(
            isinstance(name, str) and type(field).__name__ == "Field"
            for name, field in fields.items()
        )
        if not is_name(kind) or not (fields is None or is_valid):
            raise TaskError(
                f"messages[{kind!r}] needs a name of letters, digits and underscores, and None or "
                f'fields as in {{"delta": caps_runtime.Field()}}, but is {fields!r}'
            )
        result[kind] = (
            fields if fields is None else [_field(kind, *entry) for entry in fields.items()]
        )
    return result


def _field(kind: str, name: str, field: Any) -> wire.MessageField:
    _check_layout(f"field '{name}' of message '{kind}'", field, "P")
    shape = [None if extent == "P" else extent for extent in field.shape]
    return wire.MessageField(name, shape, field.dtype, bool(field.bounded), bool(field.optional))


def _check_layout(what: str, declared: Any, *symbols: str) -> None:
    """Checks the shape and dtype of a declaration."""
    if not isinstance(declared.shape, (list, tuple)) or not all(
        extent in symbols or (type(extent) is int and 0 <= extent < 2**48)
        for extent in declared.shape
    ):
        raise TaskError(f"{what}: the shape must be a tuple of extents, not {declared.shape!r}")
    if declared.dtype is not None and declared.dtype not in list(DTYPE_NAMES):
        raise TaskError(f"{what}: the dtype must be a real torch.dtype, not {declared.dtype!r}")


def _is_option(value: Any) -> bool:
    return type(value).__name__ == "_Option"


def _is_finite(value: Any) -> bool:
    return type(value) in (int, float) and math.isfinite(value)


def _check_spelling(cls: type[Any]) -> None:
    """Refuses an attribute that looks like a misspelled trait, which would be ignored."""
    known = _traits_of(_BASES[cls._kind])
    for name, value in own_attributes(cls).items():
        if name in known or name.startswith("_") or callable(value) or _is_option(value):
            continue
        if close := difflib.get_close_matches(name, known, 1, 0.85):
            raise TaskError(f"{cls.__name__}.{name} has no effect; did you mean '{close[0]}'?")


def _check_option(name: str, option: Any) -> None:
    is_number = _is_finite(option.default)
    bounds = [bound for bound in (option.min, option.max) if bound is not None]
    if not (name.isascii() and isinstance(option.doc, str)):
        problem = "its name must be ASCII and its description a string"
    elif not is_number and type(option.default) not in (bool, str):
        problem = f"the default must be a bool, finite number or string, not {option.default!r}"
    elif bounds and not (is_number and all(map(_is_finite, bounds))):
        problem = "min and max must be finite numbers, and apply only to numbers"
    elif type(option.default) is int and any(type(bound) is not int for bound in bounds):
        problem = f"an integer needs integer bounds; for a real number, write {option.default}.0"
    elif option.choices and (
        option.default not in option.choices or {*map(type, option.choices)} != {str}
    ):
        problem = "choices must be strings that include the default"
    elif option.path and (option.default != "" or option.choices):
        problem = 'a path must have the default "" and no choices'
    elif (option.min is not None and option.default < option.min) or (
        option.max is not None and option.default > option.max
    ):
        problem = "the default is out of range"
    else:
        return
    raise TaskError(f"option '{name}': {problem}")


def _trait(name: str, value: Any, default: Any) -> Any:
    """Returns `value` if it is valid for this trait. `default` determines the expected type."""
    choices = _CHOICES.get(name, ())
    if isinstance(default, tuple):
        expected = f"a list of one or more of {choices}"
        is_valid = (
            isinstance(value, (list, tuple)) and value and all(item in choices for item in value)
        )
    elif choices:
        expected, is_valid = f"one of {choices}", value in choices
    elif name == "changeable_options":
        expected, is_valid = "a list of option names", value is None or is_text_list(value)
    elif name == "non_iid_bias":
        expected, is_valid = "a text", value is None or type(value) is str
    elif default is None:
        expected, is_valid = "a bool", value is None or type(value) is bool
    elif name == "sites":
        expected = "an integer from 0 to 10000"
        is_valid = type(value) is int and 0 <= value <= 10_000
    elif type(default) is int:
        expected, is_valid = "a positive integer", type(value) is int and 0 < value <= 10**9
    elif isinstance(default, float):
        expected, is_valid = "a number", _is_finite(value)
    else:
        expected, is_valid = f"a {type(default).__name__}", type(value) is type(default)
    if not is_valid:
        raise TaskError(f"the trait '{name}' must be {expected}, not {value!r}")
    return value


def _state(attribute: str, fields: Any) -> list[wire.StateField]:
    if not hasattr(fields, "items") or not all(
        isinstance(name, str) and type(field).__name__ == "State" for name, field in fields.items()
    ):
        raise TaskError(
            f"'{attribute}' must map names to declarations, as in "
            f'{{"momentum": caps_runtime.State("zeros")}}, but is {fields!r}'
        )
    result = []
    for name, declared in fields.items():
        is_named = isinstance(declared.initial, str) and declared.initial in _INITIAL_VALUES
        number = 0.0 if is_named else as_number(name, declared.initial)
        if number is None or not math.isfinite(number):
            raise TaskError(
                f'state \'{name}\' must start as "zeros", "weights", "buffers", "empty" or a '
                f"finite number, not {declared.initial!r}"
            )
        _check_layout(f"state '{name}'", declared)
        if is_named and declared.shape:
            raise TaskError(f"state '{name}' has a shape, so it must start as a number, such as 0")
        if not is_named and declared.dtype and not declared.shape:
            raise TaskError(f"state '{name}' is a number, which has no dtype; give it a shape")
        result.append(
            wire.StateField(
                name=name,
                initial=declared.initial if is_named else "",
                value=_INITIAL_NUMBERS[type(number)](number),
                per_neighbor=bool(declared.per_neighbor),
                reset_on_view_change=bool(declared.reset_on_view_change),
                copied_on_join=declared.copied_on_join,
                shape=list(declared.shape),
                dtype=declared.dtype,
            )
        )
    return result
