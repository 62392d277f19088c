"""Reads the keys of a study file, and reports mistakes with file and line.

It also normalizes the `key=value` overrides of a study, so that they can be compared.
"""

from __future__ import annotations

import difflib
import math
import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

from .._errors import InputError
from .._scenario import assignments

_SIZE_MAX = 1 << 20
_TYPE_NAMES = {str: "a string", int: "an integer", float: "a number", bool: "a boolean"}


@dataclass(frozen=True)
class Document:
    """TOML text, and the file it came from; None if it was generated from a dict."""

    text: str
    file: Path | None = None

    @staticmethod
    def of(keys: dict[str, Any]) -> Document:
        """Convert a dict, so that it takes the same parser as a file."""
        return Document("\n".join(assignments(keys)))

    @staticmethod
    def read(file: Path) -> Document:
        try:
            with file.open("rb") as stream:
                content = stream.read(_SIZE_MAX + 1)
            if len(content) > _SIZE_MAX:
                raise InputError(f"{file}: is larger than 1 MiB, expected a study file (TOML)")
            return Document(content.decode("utf-8-sig"), file)
        except OSError as error:
            raise InputError(f"{file}: cannot read the study: {error.strerror}") from None
        except UnicodeDecodeError:
            raise InputError(f"{file}: is not UTF-8 text, expected a study file (TOML)") from None

    @property
    def directory(self) -> Path:
        """The directory to which the paths of `base` and `inputs` are relative."""
        return self.file.parent if self.file else Path()

    def root(self) -> Entry:
        try:
            return Entry(self, (), tomllib.loads(self.text))
        except RecursionError:
            raise InputError(f"{self.where(())}: values are nested too deeply") from None
        except ValueError as error:
            if found := re.fullmatch(r"(.*) \(at line (\d+), column (\d+)\)", str(error)):
                raise InputError(f"{self.where(())}:{found[2]}:{found[3]}: {found[1]}") from None
            raise InputError(f"{self.where(())}: {error}") from None

    def where(self, path: tuple[str | int, ...]) -> str:
        """Return "file:line" of an entry, or "study['methods']['ours']" in a dict."""
        if self.file is None:
            return "study" + "".join(f"[{key!r}]" for key in path)
        return f"{self.file}:{self._line_of(path)}" if path else str(self.file)

    def _line_of(self, path: tuple[str | int, ...]) -> int:
        # tomllib keeps no positions, so search for the first statement after which `path` exists.
        # A statement may span several lines. It ends where the lines since its start first parse.
        lines = self.text.split("\n")
        boundaries = [0]
        for end in range(1, len(lines) + 1):
            if _parse(lines[boundaries[-1] : end]) is not None:
                boundaries.append(end)
        # Once `path` exists, it also exists in every longer prefix of the file, so bisect.
        low, high = 0, len(boundaries) - 1
        while high - low > 1:
            middle = (low + high) // 2
            if _contains(_parse(lines[: boundaries[middle]]), path):
                high = middle
            else:
                low = middle
        return boundaries[low] + 1


@dataclass(frozen=True)
class Entry:
    """A value in a document. The methods raise InputError if it has another type."""

    document: Document
    path: tuple[str | int, ...]
    value: Any

    def fail(self, problem: str) -> NoReturn:
        raise InputError(f"{self.document.where(self.path)}: {problem}")

    def expected(self, what: str) -> NoReturn:
        key = next(key for key in reversed(self.path) if isinstance(key, str))
        self.fail(f"{key}: expected {what}")

    def child(self, key: str | int) -> Entry:
        return Entry(self.document, (*self.path, key), self.value[key])

    def scalar(self, kind: type) -> Any:
        """Return a str, int, float or bool. An integer also serves as a float."""
        if kind is float and type(self.value) is int and self.value.bit_length() < 64:
            return float(self.value)
        if type(self.value) is not kind:
            self.expected(_TYPE_NAMES[kind])
        if isinstance(self.value, str) and "\0" in self.value:
            self.expected("a string without null characters")
        return self.value

    def finite(self) -> float:
        number = self.scalar(float)
        if not math.isfinite(number):
            self.expected("a finite number")
        return number

    def items(self, what: str) -> list[Entry]:
        """Return the elements of an array, which `what` describes."""
        if not isinstance(self.value, list):
            self.expected(what)
        return [self.child(index) for index in range(len(self.value))]


class Keys:
    """Reads the keys of a TOML table. `finish` rejects as unknown those that no call asked for."""

    def __init__(self, table: Entry) -> None:
        if not isinstance(table.value, dict):
            table.expected("a table of keys")
        self.table = table
        self._known: dict[str, None] = {}

    def find(self, key: str) -> Entry | None:
        self._known[key] = None
        return self.table.child(key) if key in self.table.value else None

    def require(self, key: str) -> Entry:
        return self.find(key) or self.table.fail(f"{key} is missing")

    def get(self, key: str, default: Any) -> Any:
        """Return a value of the type of `default`."""
        entry = self.find(key)
        return entry.scalar(type(default)) if entry else default

    def finite(self, key: str, default: float) -> float:
        entry = self.find(key)
        return entry.finite() if entry else default

    def entries(self) -> dict[str, Entry]:
        """Return all entries, in alphabetical order."""
        return {key: self.require(key) for key in sorted(self.table.value)}

    def other_entries(self) -> dict[str, Entry]:
        """Return the innermost values of `other_settings`, by dotted key."""
        entries: dict[str, Entry] = {}
        for key in self.table.value:
            if key not in self._known:
                entry = self.table.child(key)
                inner = Keys(entry).other_entries() if isinstance(entry.value, dict) else {}
                entries |= {f"{key}.{name}": own for name, own in inner.items()} or {key: entry}
        return entries

    def other_settings(self) -> tuple[str, ...]:
        """Return the entries that no call has asked for, as `key=value` overrides of a scenario."""
        others = {key: value for key, value in self.table.value.items() if key not in self._known}
        try:
            return tuple(assignments(others))
        except TypeError as error:  # a date
            self.table.fail(str(error))

    def finish(self) -> None:
        for key in self.table.value:
            if key not in self._known:
                close = difflib.get_close_matches(key, self._known, n=1)
                hint = f"valid keys: {', '.join(self._known)}"
                self.table.child(key).fail(
                    f"unknown key '{key}'; " + (f"did you mean '{close[0]}'?" if close else hint)
                )


def assigned_values(settings: tuple[str, ...]) -> dict[str, str]:
    """Return the dotted keys that `key=value` settings assign, each with its last value's `repr`.

    This normalizes the settings, so that different spellings of the same assignment compare equal.
    """
    result: dict[str, str] = {}

    def add(table: dict[str, Any], prefix: str) -> None:
        for key, value in table.items():
            if isinstance(value, dict):
                add(value, f"{prefix}{key}.")
            else:
                result[prefix + key] = repr(value)

    for setting in settings:
        add(parse_setting(setting), "")
    return result


def parse_setting(setting: str) -> dict[str, Any]:
    """Return the tables that `key=value` assigns; none if malformed. Strings need no quotes."""
    key, _, value = setting.partition("=")
    return _parse([setting]) or _parse([f'{key}="{value}"']) or {}


def _parse(lines: list[str]) -> dict[str, Any] | None:
    try:
        return tomllib.loads("\n".join([*lines, ""]))
    except (ValueError, RecursionError):
        return None


def _contains(value: Any, path: tuple[str | int, ...]) -> bool:
    try:
        for key in path:
            value = value[key]
    except (LookupError, TypeError):
        return False
    return True
