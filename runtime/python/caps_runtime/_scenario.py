"""Converts Python values to scenario files and `--set` arguments."""

from __future__ import annotations

import json
import os
import re
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

#: The start of the name of each `temporary_file`.
TEMPORARY_PREFIX = ".scenario-"


def assignments(settings: Mapping[str, Any]) -> list[str]:
    """Return one TOML `key=value` per setting. Top-level keys may be dotted."""
    result = []
    for key, value in settings.items():
        if isinstance(value, Mapping) and value:
            result += assignments(
                {f"{key}.{_toml_key(name)}": item for name, item in value.items()}
            )
        else:
            result.append(f"{key}={toml_value(value, key)}")
    return result


@contextmanager
def temporary_file(
    scenario: Mapping[str, Any], near: str | os.PathLike[str] = "."
) -> Iterator[str]:
    """Yield the path of a TOML file that holds `scenario`, if possible in the directory `near`."""
    # The runtime resolves relative paths against the directory of the file.
    directory = near if os.access(near, os.W_OK) else None
    with tempfile.NamedTemporaryFile(
        prefix=TEMPORARY_PREFIX, suffix=".toml", dir=directory
    ) as file:
        file.write("\n".join(assignments(scenario)).encode())
        file.flush()
        yield os.path.relpath(file.name)


def _toml_key(key: Any) -> str:
    name = str(key)
    return name if re.fullmatch(r"[\w-]+", name, re.ASCII) else toml_value(name, name)


def toml_value(value: Any, key: str) -> str:
    """Return `value` in TOML syntax, or raise a TypeError that names `key`."""
    if hasattr(value, "tolist"):  # NumPy and PyTorch scalars and arrays
        value = value.tolist()
    if isinstance(value, os.PathLike):
        value = os.path.abspath(value)
    if isinstance(value, float):
        return repr(value)
    if isinstance(value, (str, int)):
        return json.dumps(value, ensure_ascii=False)
    if isinstance(value, Sequence) and not isinstance(value, (bytes, bytearray)):
        return "[" + ", ".join(toml_value(item, key) for item in value) + "]"
    if isinstance(value, Mapping):
        items = (
            f"{_toml_key(name)}={toml_value(item, f'{key}.{name}')}" for name, item in value.items()
        )
        return "{" + ", ".join(items) + "}"
    raise TypeError(f"{key}: expected a number, bool, string, path, list or dict, found {value!r}")
